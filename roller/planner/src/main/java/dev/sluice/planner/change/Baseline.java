package dev.sluice.planner.change;

import dev.sluice.planner.observe.CanaryStatus;
import dev.sluice.planner.observe.ListenerProperty;
import dev.sluice.planner.observe.ListenerReport;
import dev.sluice.planner.observe.NodeChecks;
import dev.sluice.planner.observe.StorageReport;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What a node had just before its first change, and must have again.
 *
 * @param listeners the listener properties that held
 * @param replicationEndpoint see {@link ListenerReport#replicationEndpoint}
 * @param canaries the round trips of each canary through the node, by the canary's name
 * @param hasHook whether the run had a verify hook
 * @param security see {@link ListenerReport#security}
 * @param voter whether it was a voter of the metadata quorum
 */
public record Baseline(
    List<ListenerProperty> listeners,
    Optional<String> replicationEndpoint,
    StorageReport storage,
    SortedMap<String, CanaryStatus.Counts> canaries,
    boolean hasHook,
    Map<String, String> security,
    boolean voter) {

  /** The baseline of a node that did not run. */
  public static final Baseline NONE = of(NodeChecks.NONE, false);

  public static Baseline of(NodeChecks checks, boolean voter) {
    ListenerReport listeners = checks.listeners().toOptional().orElse(ListenerReport.EMPTY);
    SortedMap<String, CanaryStatus.Counts> canaries = new TreeMap<>();
    checks.canaries().forEach(canary -> canaries.put(canary.name(), canary.counts()));
    return new Baseline(
        listeners.confirmed(),
        listeners.replicationEndpoint(),
        checks.storage().toOptional().orElse(StorageReport.EMPTY),
        Collections.unmodifiableSortedMap(canaries),
        checks.hook().isPresent(),
        listeners.security(),
        voter);
  }

  /**
   * Adds the logs whose only copy the node has come to hold since, which a repair must keep too.
   */
  public Baseline withOnlyCopiesOf(Baseline later) {
    Map<String, StorageReport.Log> logs = new LinkedHashMap<>();
    storage.logs().forEach(log -> logs.put(log.name(), log));
    for (StorageReport.Log log : later.storage.logs()) {
      if (log.onlyCopy()) {
        logs.merge(
            log.name(),
            log,
            (old, _) ->
                old.topicId().equals(log.topicId())
                        && (old.onlyCopy() || old.endOffset() > log.endOffset())
                    ? old
                    : log);
      }
    }
    var merged =
        storage.directories().isEmpty()
            ? later.storage
            : new StorageReport(
                storage.directories(),
                List.copyOf(logs.values()),
                storage.omittedLogs(),
                storage.retention());
    return new Baseline(listeners, replicationEndpoint, merged, canaries, hasHook, security, voter);
  }

  Baseline withoutStorage() {
    return new Baseline(
        listeners, replicationEndpoint, StorageReport.EMPTY, canaries, hasHook, security, voter);
  }
}
