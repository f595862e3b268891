// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.observe;

import static java.util.Objects.requireNonNullElse;

import dev.sluice.roller.kubernetes.client.NamespacedApi;
import dev.sluice.roller.kubernetes.model.PodInfo;
import dev.sluice.roller.kubernetes.model.PodRollSettings;
import dev.sluice.roller.kubernetes.model.PodRollSettings.ConfigLocation;
import dev.sluice.roller.kubernetes.model.PodSetSnapshot;
import dev.sluice.roller.planner.config.DesiredConfig;
import dev.sluice.roller.runtime.client.PropertiesFile;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.observe.DesiredConfigSource;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ManagedFieldsEntry;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.Secret;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Reads desired node configs from ConfigMaps or Secrets.
 *
 * <p>The configs of a node without a location are not compared. Thread-safe.
 */
public final class KubernetesDesiredConfigSource implements DesiredConfigSource {

  /** Lets all nodes in one observation share a single read. */
  private static final Duration CACHE_TTL = Duration.ofSeconds(1);

  private static final int MAX_CACHE_SIZE = 2_000;

  private final NamespacedApi api;
  private final PodSnapshotReader reader;
  private final PodRollSettings settings;
  private final Set<String> ignoredKeys;
  private final Map<CacheKey, CacheEntry> cache = new ConcurrentHashMap<>();

  public KubernetesDesiredConfigSource(
      NamespacedApi api,
      PodSnapshotReader reader,
      PodRollSettings settings,
      Set<String> ignoredKeys) {
    this.api = api;
    this.reader = reader;
    this.settings = settings;
    this.ignoredKeys = Set.copyOf(ignoredKeys);
  }

  /** The epoch keeps out what was read before {@link PodSnapshotReader#invalidate}. */
  private record CacheKey(boolean secret, String name, long epoch) {}

  private record CacheEntry(
      Map<String, byte[]> data, Optional<Instant> modifiedAt, long fetchedAtNanos) {}

  @Override
  public Optional<DesiredConfig> load(RollNode node) throws IOException {
    Optional<ConfigLocation> source = ConfigLocator.find(node, readSnapshot(), settings);
    return source.isEmpty() ? Optional.empty() : Optional.of(read(source.get()));
  }

  /**
   * Assumes that a Strimzi pod has loaded its current ConfigMap. Strimzi also rewrites that
   * ConfigMap for dynamic configs and log levels, so a newer ConfigMap is no reason for a restart.
   * If a change needs a restart, Strimzi rolls it out itself.
   */
  @Override
  public Optional<Map<String, String>> loadedValues(RollNode node) throws IOException {
    PodSetSnapshot snapshot = readSnapshot();
    Optional<PodInfo> pod = snapshot.podOf(node.id());
    if (pod.isEmpty() || !pod.get().isOwnedByStrimzi()) {
      return Optional.empty();
    }
    Optional<ConfigLocation> source = ConfigLocator.find(node, snapshot, settings);
    ConfigLocation strimziConfigMap = ConfigLocator.expand(ConfigLocation.STRIMZI, node, snapshot);
    if (!source.equals(Optional.of(strimziConfigMap))) {
      return Optional.empty();
    }
    return load(node).map(DesiredConfig::values);
  }

  private PodSetSnapshot readSnapshot() throws IOException {
    try {
      return reader.read();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }

  private DesiredConfig read(ConfigLocation source) throws IOException {
    CacheEntry resource = fetch(new CacheKey(source.secret(), source.name(), reader.cacheEpoch()));
    Map<String, byte[]> data = resource.data();
    byte[] content = data.get(source.key());
    String location =
        "%s %s/%s"
            .formatted(source.secret() ? "Secret" : "ConfigMap", api.namespace(), source.name());
    if (content == null) {
      throw new IOException(
          "Key %s not found in %s; available keys: %s"
              .formatted(source.key(), location, data.keySet()));
    }
    var values = PropertiesFile.parse(content, "Key " + source.key() + " in " + location);
    return new DesiredConfig(values, ignoredKeys, resource.modifiedAt());
  }

  private CacheEntry fetch(CacheKey source) throws IOException {
    CacheEntry cached = cache.get(source);
    if (cached != null && System.nanoTime() - cached.fetchedAtNanos() < CACHE_TTL.toNanos()) {
      return cached;
    }
    cache.keySet().removeIf(key -> key.epoch() < source.epoch());
    if (cache.size() >= MAX_CACHE_SIZE) {
      cache.clear();
    }
    CacheEntry entry = source.secret() ? readSecret(source.name()) : readConfigMap(source.name());
    cache.put(source, entry);
    return entry;
  }

  /**
   * Holds the bytes that a pod finds in a volume of the resource. Kubernetes records modification
   * times only in the managed fields, which a client can remove.
   */
  private static CacheEntry toEntry(
      Map<String, String> texts, Map<String, String> base64, ObjectMeta metadata) {
    Map<String, byte[]> data = new TreeMap<>();
    texts.forEach((key, text) -> data.put(key, text.getBytes(StandardCharsets.UTF_8)));
    base64.forEach((key, encoded) -> data.put(key, Base64.getDecoder().decode(encoded)));
    Optional<Instant> modifiedAt =
        metadata.getManagedFields().stream()
            .map(ManagedFieldsEntry::getTime)
            .filter(Objects::nonNull)
            .map(Instant::parse)
            .max(Comparator.naturalOrder());
    return new CacheEntry(data, modifiedAt, System.nanoTime());
  }

  private CacheEntry readConfigMap(String name) throws IOException {
    ConfigMap configMap =
        api.get(ConfigMap.class, name).orElseThrow(() -> notFound("ConfigMap", name));
    return toEntry(
        requireNonNullElse(configMap.getData(), Map.of()),
        requireNonNullElse(configMap.getBinaryData(), Map.of()),
        configMap.getMetadata());
  }

  private CacheEntry readSecret(String name) throws IOException {
    Secret secret = api.get(Secret.class, name).orElseThrow(() -> notFound("Secret", name));
    return toEntry(Map.of(), requireNonNullElse(secret.getData(), Map.of()), secret.getMetadata());
  }

  private IOException notFound(String kind, String name) {
    return new IOException(
        "%s %s/%s with the desired configuration does not exist"
            .formatted(kind, api.namespace(), name));
  }
}
