package dev.sluice.planner.observe;

import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The observations of one node that only a change to it needs.
 *
 * @param listeners may be as old as the node's process
 * @param canaries one for each canary client; empty for a dedicated controller
 * @param hook the latest result of the operator's verify hook; empty if there is no such hook
 * @param storage may be as old as the node's process, unless the node is about to be changed or is
 *     being verified
 * @param shutdown how the process that the pending restart stopped has ended, if that was seen
 * @param lag empty unless the node is being verified and replicas are out of sync
 * @param coordinatorsLoaded whether the broker's group and transaction coordinators have loaded
 */
public record NodeChecks(
    Observed<ListenerReport> listeners,
    List<CanaryStatus> canaries,
    Optional<Observed<HookResult>> hook,
    Observed<StorageReport> storage,
    Optional<ShutdownReport> shutdown,
    Optional<ReplicaLag> lag,
    Observed<Boolean> coordinatorsLoaded) {

  /** For an observation that precedes no change, and so needs no checks. */
  public static final NodeChecks NONE =
      new NodeChecks(
          Observed.known(ListenerReport.EMPTY, Instant.EPOCH),
          List.of(),
          Optional.empty(),
          Observed.known(StorageReport.EMPTY, Instant.EPOCH),
          Optional.empty(),
          Optional.empty(),
          Observed.known(true, Instant.EPOCH));

  public NodeChecks {
    canaries = List.copyOf(canaries);
  }

  /**
   * One run of the verify hook.
   *
   * @param failure empty if the hook exited with status 0
   */
  public record HookResult(Optional<String> failure) {}

  /** Returns why the latest run of the verify hook failed, if it did. */
  public Optional<String> hookFailure() {
    return hook.flatMap(Observed::toOptional).flatMap(HookResult::failure);
  }

  /** Returns the round trips of each canary so far, by the canary's name. */
  public SortedMap<String, CanaryStatus.Counts> canaryCounts() {
    SortedMap<String, CanaryStatus.Counts> counts = new TreeMap<>();
    canaries.forEach(canary -> counts.put(canary.name(), canary.counts()));
    return Collections.unmodifiableSortedMap(counts);
  }
}
