// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.coordination;

import static java.util.Objects.requireNonNull;

import dev.sluice.roller.kubernetes.client.KubernetesApiException;
import dev.sluice.roller.kubernetes.client.NamespacedApi;
import dev.sluice.roller.kubernetes.model.Annotations;
import dev.sluice.roller.kubernetes.model.ResourceNames;
import dev.sluice.roller.planner.journal.JournalEntry;
import dev.sluice.roller.planner.journal.JournalReplay;
import dev.sluice.roller.planner.journal.ManagedConfigs;
import dev.sluice.roller.planner.journal.NodeHistory;
import dev.sluice.roller.planner.journal.Resolution;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.journal.UnfinishedRoll;
import dev.sluice.roller.planner.pod.RevisionHistory;
import dev.sluice.roller.planner.snapshot.Pause;
import dev.sluice.roller.runtime.RollJournal;
import dev.sluice.roller.runtime.journal.JournalCodec;
import dev.sluice.roller.runtime.journal.JournalReader;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the journal of the latest roll in a ConfigMap, so that the next lease holder can resume
 * it.
 *
 * <p>Writes are conditional on the resource version. If two rollers both assume that they hold the
 * lease, one of them fails here before it acts. An operator who pauses the roll also changes the
 * resource version, so a write is repeated if the ConfigMap's data is unchanged.
 *
 * <p>Not thread-safe; use only while holding the lease.
 */
public final class ConfigMapJournal implements RollJournal {

  /** The API server's limit for all values of a ConfigMap together (ValidateConfigMap). */
  static final int MAX_BYTES = 1 << 20;

  /** Older entries can be dropped because the latest checkpoint holds the complete history. */
  static final int MAX_ENTRIES = 300;

  static final String LABEL = "app.kubernetes.io/managed-by";

  private static final String JOURNAL_KEY = "journal.jsonl";
  private static final Logger LOG = LoggerFactory.getLogger(ConfigMapJournal.class);

  private final JournalReplay replay = new JournalReplay();
  private final List<JournalEntry> entries = new ArrayList<>();
  private final NamespacedApi api;
  private final String name;
  private @Nullable ConfigMap configMap;
  private ManagedConfigs managedConfigs;
  private RevisionHistory revisions;
  private Pause lastPause;

  private ConfigMapJournal(NamespacedApi api, String clusterId) throws IOException {
    this.api = api;
    this.name = ResourceNames.forCluster(clusterId);
    this.configMap = api.get(ConfigMap.class, name).orElse(null);
    this.lastPause = pauseOf(configMap);
    Map<String, String> data = dataOf(configMap);
    JournalReader.read(
        data.getOrDefault(JOURNAL_KEY, "").lines(),
        entries::add,
        "remove the key %s from ConfigMap %s/%s".formatted(JOURNAL_KEY, api.namespace(), name));
    entries.forEach(replay);
    String configs = data.get(JournalCodec.MANAGED_CONFIGS_FILE);
    this.managedConfigs =
        configs == null ? ManagedConfigs.NONE : JournalCodec.decodeManagedConfigs(configs);
    String storedRevisions = data.get(RevisionsCodec.KEY);
    this.revisions =
        storedRevisions == null
            ? RevisionHistory.NONE
            : RevisionsCodec.decode(storedRevisions, name);
  }

  /**
   * Reads a cluster's journal for writing. The caller must hold the Lease.
   *
   * @throws IOException if the API server fails or refuses the request, or the unfinished roll is
   *     damaged or newer
   */
  public static ConfigMapJournal open(NamespacedApi api, String clusterId) throws IOException {
    return new ConfigMapJournal(api, clusterId);
  }

  /** Returns all entries, oldest first. */
  public List<JournalEntry> entries() {
    return List.copyOf(entries);
  }

  @Override
  public JournalReplay replay() {
    return replay;
  }

  @Override
  public ManagedConfigs managedConfigs() {
    return managedConfigs;
  }

  @Override
  public void saveManagedConfigs(ManagedConfigs configs) {
    save(JournalCodec.MANAGED_CONFIGS_FILE, JournalCodec.encode(configs));
    managedConfigs = configs;
  }

  @Override
  public RevisionHistory revisions() {
    return revisions;
  }

  @Override
  public void saveRevisions(RevisionHistory newRevisions) {
    save(RevisionsCodec.KEY, RevisionsCodec.encode(newRevisions));
    revisions = newRevisions;
  }

  /**
   * Writes the status if it has changed.
   *
   * @throws UncheckedIOException if the API server fails or refuses the request
   */
  public void saveStatus(ServeStatus status) {
    String json = status.encode();
    if (!json.equals(dataOf(configMap).get(ServeStatus.KEY))) {
      save(ServeStatus.KEY, json);
    }
  }

  static Map<String, String> dataOf(@Nullable ConfigMap configMap) {
    return configMap == null || configMap.getData() == null ? Map.of() : configMap.getData();
  }

  private void save(String key, String text) {
    try {
      configMap = write(Map.of(key, text));
    } catch (IOException e) {
      throw new UncheckedIOException(
          "Failed to update ConfigMap %s/%s: %s".formatted(api.namespace(), name, e.getMessage()),
          e);
    }
  }

  /** Returns whether the ConfigMap existed when it was last read or written. */
  public boolean exists() {
    return configMap != null;
  }

  /**
   * Returns what the operator has asked for by annotating the ConfigMap. The next write of the
   * roll's state removes the annotations, so that each answers one halt.
   */
  public Resolution resolution() {
    return resolutionOf(configMap);
  }

  static Resolution resolutionOf(@Nullable ConfigMap configMap) {
    Map<String, String> annotations =
        configMap == null ? Map.of() : configMap.getMetadata().getAnnotations();
    Set<String> waivers = new HashSet<>();
    for (String id : annotations.getOrDefault(Annotations.WAIVE, "").split(",", -1)) {
      if (!id.isBlank()) {
        waivers.add(id.strip());
      }
    }
    boolean retry =
        annotations.containsKey(Annotations.RETRY) || annotations.containsKey(Annotations.WAIVE);
    return new Resolution(retry, waivers);
  }

  /**
   * Creates the ConfigMap, so that the operator can annotate it before the first roll.
   *
   * @throws IOException if the API server fails or refuses the request
   */
  public void createIfAbsent() throws IOException {
    if (configMap == null) {
      configMap = write(Map.of(JOURNAL_KEY, ""));
    }
  }

  @Override
  public Pause readPause() {
    try {
      lastPause = pauseOf(api.get(ConfigMap.class, name).orElse(null));
    } catch (KubernetesApiException e) {
      LOG.debug("Cannot read whether the roll is paused: {}", e.getMessage());
      if (lastPause instanceof Pause.None) {
        return new Pause.Unknown();
      }
    }
    return lastPause;
  }

  /** Every value but "false" pauses, so that a typo such as "ture" does not let the roll go on. */
  private Pause pauseOf(@Nullable ConfigMap current) {
    if (current == null) {
      return Pause.NONE;
    }
    String value = current.getMetadata().getAnnotations().get(Annotations.PAUSE);
    if (value == null || value.equals("false")) {
      return Pause.NONE;
    }
    return new Pause.Requested(
        "To resume it, run 'kubectl annotate configmap %s -n %s %s-'."
            .formatted(name, api.namespace(), Annotations.PAUSE));
  }

  /**
   * Merges the changes and all earlier checkpoints into one, because a ConfigMap's size is limited.
   */
  @Override
  public void checkpoint(RollHistory history, Instant time) {
    RollHistory journaled = unfinishedRoll().map(UnfinishedRoll::history).orElse(RollHistory.EMPTY);
    var change = JournalEntry.Checkpoint.between(journaled, history, time).orElse(null);
    if (change == null) {
      return;
    }
    Map<Integer, NodeHistory> nodes = new TreeMap<>();
    for (JournalEntry entry : entries) {
      if (entry instanceof JournalEntry.Checkpoint earlier) {
        for (int nodeId : earlier.nodes().keySet()) {
          nodes.put(nodeId, history.forNode(nodeId).withoutProgress());
        }
      }
    }
    nodes.putAll(change.nodes());
    var baseline = change.baseline().or(journaled.health()::baseline);
    entries.removeIf(JournalEntry.Checkpoint.class::isInstance);
    append(
        new JournalEntry.Checkpoint(
            time,
            nodes,
            change.lastActionAt(),
            baseline,
            change.incidents(),
            change.direction(),
            change.actionFailures(),
            change.waivers(),
            change.markId(),
            change.rolledBackIds()));
  }

  @Override
  public void append(JournalEntry entry) {
    if (entry instanceof JournalEntry.Request) {
      entries.clear();
    } else if (entry instanceof JournalEntry.Forecast) {
      entries.removeIf(JournalEntry.Forecast.class::isInstance); // Only the latest is shown.
    }

    entries.add(entry);
    if (entries.size() > MAX_ENTRIES) {
      boolean _ = dropOldestDetail();
    }
    try {
      configMap = write(Map.of(JOURNAL_KEY, serialize()));
    } catch (IOException e) {
      throw new UncheckedIOException(
          "Failed to write the journal to ConfigMap %s/%s (%s); the roll cannot continue without it"
              .formatted(api.namespace(), name, e.getMessage()),
          e);
    }
    replay.accept(entry);
  }

  private String serialize() {
    StringBuilder text = new StringBuilder();
    for (JournalEntry entry : entries) {
      text.append(JournalCodec.encode(entry)).append('\n');
    }
    return text.toString();
  }

  /**
   * Drops an entry that is only there for the operator to read. The request and the checkpoint are
   * the state of the roll, and the last outcome and the last batch tell whether it has halted.
   *
   * @return false if there is no such entry
   */
  private boolean dropOldestDetail() {
    for (int i = 0; i < entries.size(); i++) {
      JournalEntry entry = entries.get(i);
      boolean superseded =
          entries.subList(i + 1, entries.size()).stream().anyMatch(entry.getClass()::isInstance);
      if (entry instanceof JournalEntry.Event
          || (superseded && !(entry instanceof JournalEntry.Checkpoint))) {
        entries.remove(i);
        return true;
      }
    }
    return false;
  }

  /** Replaces some keys, and shortens the journal if all keys together would not fit otherwise. */
  private ConfigMap write(Map<String, String> changes) throws IOException {
    Map<String, String> data = new TreeMap<>(dataOf(configMap));
    data.putAll(changes);
    while (data.values().stream()
            .mapToLong(text -> text.getBytes(StandardCharsets.UTF_8).length)
            .sum()
        > MAX_BYTES) {
      if (!dropOldestDetail()) {
        throw new IOException(
            "the state of the roll exceeds the 1 MiB that a ConfigMap holds; lower policy.maxParallel");
      }
      data.put(JOURNAL_KEY, serialize());
    }
    if (configMap == null) {
      ConfigMap initial =
          new ConfigMapBuilder()
              .withNewMetadata()
              .withName(name)
              .withNamespace(api.namespace())
              .addToLabels(LABEL, "sluice")
              .endMetadata()
              .withData(data)
              .build();
      return api.create(initial);
    }
    ConfigMap known = requireNonNull(configMap);
    boolean answersHalt = !changes.containsKey(ServeStatus.KEY);
    try {
      return update(known, data, answersHalt);
    } catch (KubernetesApiException e) {
      if (e.statusCode() != KubernetesApiException.CONFLICT) {
        throw e;
      }
      Optional<ConfigMap> current = api.get(ConfigMap.class, name);
      if (current.isEmpty() || !hasSameContents(known, current.get())) {
        throw e;
      }
      return update(current.get(), data, answersHalt);
    }
  }

  /**
   * A new retry or waiver counts as a difference, because a write would remove it unread. The
   * status does not count, because a roll goes on after a write of the status has timed out.
   */
  private static boolean hasSameContents(ConfigMap known, ConfigMap current) {
    return withoutStatus(known).equals(withoutStatus(current))
        && resolutionOf(known).equals(resolutionOf(current));
  }

  private static Map<String, String> withoutStatus(ConfigMap configMap) {
    Map<String, String> data = new TreeMap<>(dataOf(configMap));
    data.remove(ServeStatus.KEY);
    return data;
  }

  private ConfigMap update(ConfigMap base, Map<String, String> data, boolean answersHalt)
      throws KubernetesApiException {
    var updated = new ConfigMapBuilder(base).withData(data);
    if (answersHalt) {
      updated
          .editMetadata()
          .removeFromAnnotations(Annotations.RETRY)
          .removeFromAnnotations(Annotations.WAIVE)
          .endMetadata();
    }
    return api.update(updated.build());
  }

  @Override
  public void close() {
    // No resources are held between requests.
  }
}
