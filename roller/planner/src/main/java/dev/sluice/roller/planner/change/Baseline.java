// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.change;

import dev.sluice.roller.planner.config.LoadedConfig;
import dev.sluice.roller.planner.snapshot.CanaryStatus;
import dev.sluice.roller.planner.snapshot.ListenerProperty;
import dev.sluice.roller.planner.snapshot.ListenerReport;
import dev.sluice.roller.planner.snapshot.NodeChecks;
import dev.sluice.roller.planner.snapshot.RemoteRead;
import dev.sluice.roller.planner.snapshot.StorageReport;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;

/**
 * A node's listeners, storage and other properties just before the roll first changes it. The node
 * passes its checks only if it is no worse afterward.
 *
 * @param listeners the listener properties that held
 * @param replicationEndpoint see {@link ListenerReport#replicationEndpoint}
 * @param canaries the round trips of each canary through the node, by the canary's name
 * @param hasHook whether the run had a verify hook
 * @param security see {@link ListenerReport#security}
 * @param voter whether it was a voter of the metadata quorum
 * @param remotePartitions the names of a few tiered partitions whose remote records could be read
 * @param config what every start is compared with, so that an undo needs no approval
 */
public record Baseline(
    List<ListenerProperty> listeners,
    Optional<String> replicationEndpoint,
    StorageReport storage,
    SortedMap<String, CanaryStatus.Counts> canaries,
    boolean hasHook,
    Map<String, String> security,
    boolean voter,
    List<String> remotePartitions,
    Optional<LoadedConfig> config) {

  /** The baseline of a node that did not run. */
  public static final Baseline NONE = of(NodeChecks.NONE, false);

  /**
   * The checks that stay active after the operator has waived their failure. The waiver changes the
   * baseline instead, so that the check can still find a later difference.
   */
  static final Set<Check> COMPARED_CHECKS = Set.of(Check.LISTENERS, Check.SECURITY, Check.STORAGE);

  public static Baseline of(NodeChecks checks, boolean voter) {
    ListenerReport listeners = checks.listeners().toOptional().orElse(ListenerReport.EMPTY);
    List<String> remotePartitions = new ArrayList<>();
    for (RemoteRead read : checks.remoteReads().toOptional().orElse(List.of())) {
      if (read.outcome() == RemoteRead.Outcome.SUCCEEDED) {
        remotePartitions.add(read.partition());
      }
    }
    return new Baseline(
        listeners.confirmed(),
        listeners.replicationEndpoint(),
        checks.storage().toOptional().orElse(StorageReport.EMPTY),
        checks.canaryCounts(),
        checks.hook().isPresent(),
        listeners.security(),
        voter,
        remotePartitions,
        checks.config().loaded());
  }

  /**
   * Adds the logs for which a later baseline shows this node as the only in-sync replica. A failed
   * node can take writes that no other replica has, and its repair must not lose those records.
   */
  public Baseline withOnlyCopiesOf(Baseline later) {
    if (storage.directories().isEmpty()) {
      return withStorage(later.storage);
    }
    Map<String, StorageReport.Log> logsByName = new LinkedHashMap<>();
    storage.logs().forEach(log -> logsByName.put(log.name(), log));
    for (StorageReport.Log log : later.storage.logs()) {
      if (log.onlyCopy()) {
        logsByName.merge(log.name(), log, Baseline::logToKeep);
      }
    }
    List<StorageReport.Log> logs = List.copyOf(logsByName.values());
    return withStorage(
        new StorageReport(storage.directories(), logs, storage.omittedLogs(), storage.retention()));
  }

  /**
   * Chooses which of two readings of a log the restarted node is compared with. The earlier reading
   * wins if the log has shrunk or had no other in-sync replica, because records may have been lost
   * in between.
   */
  private static StorageReport.Log logToKeep(StorageReport.Log earlier, StorageReport.Log later) {
    boolean topicWasRecreated = !earlier.topicId().equals(later.topicId());
    if (topicWasRecreated) {
      return later;
    }
    boolean logHasShrunk = earlier.endOffset() > later.endOffset();
    return earlier.onlyCopy() || logHasShrunk ? earlier : later;
  }

  /** Returns a copy that no longer expects what the waiver gives up. */
  Baseline without(Failure.Waiver waiver) {
    List<ListenerProperty> kept = new ArrayList<>(listeners);
    if (waiver.check() == Check.LISTENERS) {
      kept.retainAll(waiver.listeners());
    }
    StorageReport data = waiver.check() == Check.STORAGE ? StorageReport.EMPTY : storage;
    Map<String, String> settings = waiver.check() == Check.SECURITY ? waiver.security() : security;
    return withListeners(kept, settings).withStorage(data);
  }

  /** Returns a copy that expects other listener properties and security settings. */
  public Baseline withListeners(List<ListenerProperty> properties, Map<String, String> settings) {
    return new Baseline(
        properties,
        replicationEndpoint,
        storage,
        canaries,
        hasHook,
        settings,
        voter,
        remotePartitions,
        config);
  }

  private Baseline withStorage(StorageReport data) {
    return new Baseline(
        listeners,
        replicationEndpoint,
        data,
        canaries,
        hasHook,
        security,
        voter,
        remotePartitions,
        config);
  }

  /**
   * Returns a copy with the dynamic configs of a later baseline, because the node will next start
   * with the dynamic configs that Kafka stores now.
   */
  Baseline withOverridesOf(Baseline later) {
    if (config.isEmpty() || later.config.isEmpty()) {
      return this;
    }
    Optional<LoadedConfig> merged = Optional.of(config.get().withOverridesOf(later.config.get()));
    return new Baseline(
        listeners,
        replicationEndpoint,
        storage,
        canaries,
        hasHook,
        security,
        voter,
        remotePartitions,
        merged);
  }
}
