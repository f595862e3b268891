// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.change;

import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.ShutdownReport;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * A restart or dynamic config update of one node, toward the desired or the original state.
 *
 * <p>If the node fails the change, the roll may <em>repair</em> the node by restarting it again.
 * The change is <em>superseded</em> once the operator has edited the desired state that it applied.
 *
 * @param restart empty for an update
 * @param since check results from before this time describe the node without the change
 * @param shutdown how the old process ended, once that is known
 * @param failure how the node failed the last time that it was checked with this change
 * @param retried whether another try was requested after a failure, which allows a repair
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

  /** Returns whether this change restarts a node that has failed an earlier change. */
  boolean isRepair() {
    return restart.isPresent() && restart.get().isRepair();
  }

  /** Returns whether this change is a restart that stopped a serving process. */
  public boolean stoppedServingProcess() {
    return restart.isPresent() && restart.get().wasActive();
  }

  /** Returns whether the node served before this change, or before the change that it repairs. */
  public boolean nodeServedBefore() {
    return isUpdate() || restart.get().interruptedService();
  }

  /** Returns whether an operator's command starts the node, as opposed to Kubernetes. */
  public boolean hasStartCommand() {
    return steps().stream().anyMatch(MaintenanceStep::isStartCommand);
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

  /**
   * Returns a copy that records whether the operator has edited the node's desired state since this
   * change was applied.
   */
  public Change withDesiredStateOf(NodeStatus node) {
    return new Change(
        restart, since, baseline, target.after(node, this), shutdown, failure, retried, waived);
  }

  /**
   * Adds evidence of how the old process ended. Evidence of a kill overrules all other evidence.
   */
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
   * Records the latest failure. A loss of storage stays recorded for as long as the same process
   * runs, because the loss can no longer be observed once the replicas have caught up.
   */
  public Change withFailure(Failure latest) {
    if (hasLostStorage() && failure.orElseThrow().process().equals(latest.process())) {
      return this;
    }
    return new Change(
        restart, since, baseline, target, shutdown, Optional.of(latest), retried, waived);
  }

  /** Drops the restart's commands, for a new roll that may be configured with other commands. */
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

  Change withRebootRequest(Restart.RebootRequest request) {
    Restart rebooting = restart.orElseThrow().withRebootRequest(request);
    return new Change(
        Optional.of(rebooting), since, baseline, target, shutdown, failure, retried, waived);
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

  /** Clears the failure that the operator has accepted, and keeps it from being found again. */
  Change withFailureWaived() {
    Set<Check> waivedChecks = new TreeSet<>(waived);
    Baseline newBaseline = baseline;
    if (hasLostStorage()) {
      // Give up only the lost data, so that the storage check still finds an offline directory.
      newBaseline = baseline.withoutStorage();
    } else {
      waivedChecks.add(failure.orElseThrow().check());
    }
    return new Change(
        restart, since, newBaseline, target, shutdown, Optional.empty(), true, waivedChecks);
  }

  public boolean hasFailure(Failure.Type type) {
    return failure.isPresent() && failure.get().type() == type;
  }

  public boolean hasLostStorage() {
    return hasFailure(Failure.Type.STORAGE_LOST);
  }

  /** Returns when the restart began, or when the update took effect. */
  public Instant startedAt() {
    return restart.map(Restart::startedAt).orElse(since);
  }
}
