package dev.sluice.planner.change;

import dev.sluice.planner.observe.NodeStatus;
import dev.sluice.planner.observe.ShutdownReport;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * A restart or dynamic config update of one node, toward the desired or the original state.
 *
 * @param restart empty for an update
 * @param since results from before this time describe the node without the change
 * @param shutdown how the old process ended, once that is known
 * @param failure how the node failed the last time that it was checked with this change
 * @param retried whether the operator has asked to try again since, which allows a repair
 * @param waived the checks whose failure the operator has accepted for this change
 */
public record Change(
    Optional<Restart> restart,
    Instant since,
    Baseline baseline,
    Target target,
    Optional<ShutdownReport> shutdown,
    Optional<Failure> failure,
    boolean retried,
    Set<Check> waived) {

  public static Change of(Optional<Restart> restart, Instant since, Baseline baseline) {
    return new Change(
        restart,
        since,
        baseline,
        Target.UNKNOWN,
        Optional.empty(),
        Optional.empty(),
        false,
        Set.of());
  }

  /** Returns all steps from the stop on; empty for an update. */
  public List<MaintenanceStep> steps() {
    return restart.map(Restart::steps).orElse(List.of());
  }

  public boolean isUpdate() {
    return restart.isEmpty();
  }

  public Change withSince(Instant time) {
    return new Change(restart, time, baseline, target, shutdown, failure, retried, waived);
  }

  /** Returns whether the desired state has changed since this change applied it. */
  public boolean isSuperseded() {
    return target.superseded();
  }

  /**
   * Returns whether the roll may restart the node if it is broken. Without a correction or a retry,
   * a restart would only repeat the change.
   */
  public boolean allowsRepair() {
    return retried || isSuperseded();
  }

  /** Compares the desired state that an observation shows with the one that was applied. */
  public Change withDesiredStateOf(NodeStatus node) {
    return new Change(
        restart, since, baseline, target.after(node, this), shutdown, failure, retried, waived);
  }

  /** Adds evidence of how the old process ended. A kill wins, whenever it becomes known. */
  public Change withShutdown(Optional<ShutdownReport> report) {
    return new Change(
        restart,
        since,
        baseline,
        target,
        ShutdownReport.combine(shutdown, report),
        failure,
        retried,
        waived);
  }

  /**
   * Remembers a loss of storage until Kafka restarts on the node, because catching up hides the
   * loss.
   */
  public Change withFailure(Failure latest) {
    return hasLostStorage() && failure.orElseThrow().process().equals(latest.process())
        ? this
        : new Change(
            restart, since, baseline, target, shutdown, Optional.of(latest), retried, waived);
  }

  /** Forgets the commands up to the start, because another roll may have different ones. */
  Change withoutCommands() {
    return new Change(
        restart.map(Restart::withoutCommands),
        since,
        baseline,
        target,
        shutdown,
        failure,
        retried,
        waived);
  }

  Change withRetry() {
    return new Change(restart, since, baseline, target, shutdown, failure, true, waived);
  }

  /**
   * Returns the ID by which a waiver names the failure. The ID stays the same while the same
   * process fails the same check, and differs after any restart.
   */
  public String failureId(int nodeId) {
    Failure current = failure.orElseThrow();
    int hash = (startedAt() + " " + current.process()).hashCode() & 0xffffff;
    return "%s-%d-%06x".formatted(current.check().label(), nodeId, hash);
  }

  /**
   * After a loss of storage, only the lost data is given up: the check still finds other faults.
   */
  Change withFailureWaived() {
    Set<Check> checks = new TreeSet<>(waived);
    if (!hasLostStorage()) {
      checks.add(failure.orElseThrow().check());
    }
    Baseline rest = hasLostStorage() ? baseline.withoutStorage() : baseline;
    return new Change(restart, since, rest, target, shutdown, Optional.empty(), true, checks);
  }

  public boolean hasLostStorage() {
    return failure.isPresent() && failure.get().type() == Failure.Type.STORAGE_LOST;
  }

  /** Returns when the restart began, or when the update took effect. */
  public Instant startedAt() {
    return restart.map(Restart::startedAt).orElse(since);
  }
}
