package dev.sluice.proxy.upstream;

import dev.sluice.proxy.config.VirtualClusterConfig;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/**
 * Remembers which Kafka cluster each virtual cluster of the process belongs to, and which tenants
 * share a Kafka cluster.
 *
 * <p>An ID outlives generations, and also the removal of its virtual cluster, because clients do.
 * They know a virtual cluster only by its address, so one that reuses a gateway's bootstrap address
 * under a new name inherits the ID too.
 *
 * <p>Thread-safe.
 */
public final class ClusterIdRegistry {
  private static final int MAX_REMEMBERED = 100_000;

  /**
   * By virtual cluster name, by a gateway's {@code host:port}, and by {@link #targetKey}. The keys
   * are part of the take-over protocol.
   */
  private final SequencedMap<String, String> clusterIds = new LinkedHashMap<>();

  /** The identities of the unreleased generations, oldest first. */
  private final Set<ClusterIdentity> open = new LinkedHashSet<>();

  /** The cluster IDs in which generations have been allowed to serve their tenants. */
  private final Map<ClusterIdentity, String> claims = new HashMap<>();

  /**
   * The drained virtual clusters by name. Their data is still there, so they keep their tenants.
   */
  private final Map<String, VirtualClusterConfig> drained = new HashMap<>();

  /** Returns what a process that takes over must {@link #inherit}. The keys are opaque. */
  public synchronized Map<String, String> snapshot() {
    return new LinkedHashMap<>(clusterIds);
  }

  /** Adopts the {@link #snapshot} of a previous process. */
  public synchronized void inherit(Map<String, String> previous) {
    clusterIds.putAll(previous);
  }

  /** Returns the ID of the Kafka cluster that the clients of this virtual cluster have used. */
  public synchronized Optional<String> find(VirtualClusterConfig config) {
    return keys(config).stream().map(clusterIds::get).filter(Objects::nonNull).findFirst();
  }

  /** Returns a warning if the configuration gives clients another Kafka cluster. */
  public synchronized Optional<String> findClusterChangeWarning(VirtualClusterConfig config) {
    return config
        .clusterId()
        .flatMap(
            next ->
                find(config)
                    .filter(current -> !current.equals(next))
                    .map(
                        current ->
                            "The new clusterId moves virtual cluster %s from Kafka cluster %s to %s. Once that is applied, restart its clients: their producer IDs and offsets are not valid there, so they can lose or skip records."
                                .formatted(config.name(), current, next)));
  }

  /** Creates the identity of a new generation, which the caller must close. */
  public synchronized ClusterIdentity open(VirtualClusterConfig config) {
    var identity = new ClusterIdentity(config, this);
    open.add(identity);
    return identity;
  }

  synchronized void close(ClusterIdentity identity) {
    open.remove(identity);
    claims.remove(identity);
  }

  /** Returns whether the virtual cluster has served this ID with the same bootstrap servers. */
  synchronized boolean hasServed(VirtualClusterConfig config, String clusterId) {
    return clusterId.equals(clusterIds.get(targetKey(config)));
  }

  synchronized void remember(VirtualClusterConfig config, String clusterId) {
    clusterIds.putLast(targetKey(config), clusterId);
    keys(config).forEach(key -> clusterIds.putLast(key, clusterId));
    while (clusterIds.size() > MAX_REMEMBERED) {
      clusterIds.pollFirstEntry();
    }
  }

  private static List<String> keys(VirtualClusterConfig config) {
    return Stream.concat(
            Stream.of(config.name()),
            config.gateways().stream().map(gateway -> gateway.bootstrapAddress().toString()))
        .toList();
  }

  private static String targetKey(VirtualClusterConfig config) {
    return config.name() + " " + config.bootstrapServers();
  }

  /**
   * Returns a stage that completes when the earlier generations whose tenants could overlap with
   * this one's have been initialized, so that the order of the configuration decides between them.
   */
  public synchronized CompletionStage<Void> afterEarlierTenants(ClusterIdentity identity) {
    if (identity.config().filters().isEmpty()) {
      return CompletableFuture.allOf();
    }
    return CompletableFuture.allOf(
        open.stream()
            .takeWhile(other -> !other.equals(identity))
            .filter(
                other ->
                    identity.config().findFilterConflict(other.config(), _ -> true).isPresent())
            .map(ClusterIdentity::initialized)
            .toArray(CompletableFuture<?>[]::new));
  }

  /** Describes how a generation's tenant would overlap with another in a Kafka cluster. */
  synchronized Optional<String> findOverlap(
      VirtualClusterConfig config, String clusterId, Set<String> ignored) {
    if (config.filters().isEmpty()) {
      return Optional.empty();
    }
    var neighbors =
        Stream.concat(
                claims.entrySet().stream()
                    .filter(claim -> claim.getValue().equals(clusterId))
                    .map(claim -> claim.getKey().config()),
                drained.values().stream()
                    .filter(other -> find(other).equals(Optional.of(clusterId))))
            .filter(other -> !ignored.contains(other.name()))
            .toList();
    // A filter that is already in use exposes nothing new, even if a reload renames it.
    var inUse =
        neighbors.stream()
            .filter(other -> other.name().equals(config.name()))
            .flatMap(other -> other.filters().stream())
            .toList();
    return neighbors.stream()
        .flatMap(
            other ->
                config
                    .findFilterConflict(
                        other, filter -> inUse.stream().noneMatch(filter::isEquivalent))
                    .stream())
        .findFirst();
  }

  /** Keeps a virtual cluster's tenant for it while it has no generation. */
  public synchronized void reserveTenant(VirtualClusterConfig config) {
    drained.put(config.name(), config);
  }

  /** Ends {@link #reserveTenant}, if it applies. */
  public synchronized void releaseTenant(String virtualCluster) {
    drained.remove(virtualCluster);
  }

  /** Lets a generation serve its tenant in a Kafka cluster, or returns why it must not. */
  synchronized Optional<String> claim(ClusterIdentity identity, String clusterId) {
    if (clusterId.equals(claims.get(identity))) {
      return Optional.empty();
    }
    var overlap = findOverlap(identity.config(), clusterId, Set.of());
    if (overlap.isEmpty() && open.contains(identity)) {
      claims.put(identity, clusterId);
    }
    return overlap;
  }
}
