// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.journal;

import dev.sluice.roller.planner.change.Change;
import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.RestartReason;
import dev.sluice.roller.planner.change.Steps;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.model.RequiredAction;
import dev.sluice.roller.planner.model.RollDecision;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Chooses the commands and hooks of a node's restart. The steps that affect the whole host come
 * from the restart's {@link RestartReason.HostRestart}.
 *
 * @param configured the steps that the platform has
 */
public record RestartSteps(List<MaintenanceStep> configured, RollDirection direction) {

  /**
   * How long the work of a beforeStop hook lasts. A silence of alerts expires, and patch-host uses
   * its downloads only for an hour.
   */
  public static final Duration HOOK_VALIDITY = Duration.ofMinutes(45);

  /** Returns the steps with which the given action restarts the node, in order. */
  List<MaintenanceStep> of(NodeAssessment node, RequiredAction action) {
    Optional<RestartReason.HostRestart> host = action.hostRestart();
    Steps begun = node.change().steps();
    SortedSet<MaintenanceStep> steps = new TreeSet<>();
    if (begun.awaitsBatch()) {
      steps.addAll(begun.remaining());
    } else if (host.isEmpty() && needsOnlyAnotherStart(node)) {
      steps.add(MaintenanceStep.START);
    } else if (direction.rollsBack(node.nodeId())) {
      steps.addAll(afterRollbackHook());
    } else {
      steps.addAll(configured);
      steps.remove(MaintenanceStep.ROLLBACK);
    }
    steps.removeIf(MaintenanceStep::affectsHost);
    host.ifPresent(restart -> steps.addAll(restart.steps()));
    return List.copyOf(steps);
  }

  /**
   * Returns whether the batch must repeat its beforeStop hooks, as after a week's pause. That is so
   * only if even the latest hook is too old. Otherwise, the result of one slow hook could expire
   * while another hook is repeated, and the batch would never start.
   */
  boolean hasStaleHooks(RollDecision.Execute batch) {
    Instant oldestValid = batch.time().minus(HOOK_VALIDITY);
    return configured.contains(MaintenanceStep.BEFORE_STOP)
        && batch.nodes().stream()
            .filter(node -> batch.targets().containsKey(node.nodeId()) && hasRunHook(node))
            .allMatch(node -> node.change().steps().since().isBefore(oldestValid));
  }

  /** Returns whether the node's beforeStop hook has succeeded, and nothing has followed it. */
  static boolean hasRunHook(NodeAssessment node) {
    return node.change().isOnlyPrepared()
        && !node.change().steps().remaining().contains(MaintenanceStep.BEFORE_STOP);
  }

  /**
   * Returns the steps that restart a node after its rollback hook. They include no other hook,
   * because such a hook could apply the bad change again.
   */
  public List<MaintenanceStep> afterRollbackHook() {
    return configured.stream().filter(step -> !step.isHook() && !step.affectsHost()).toList();
  }

  /**
   * Returns whether a restart of the node calls for the whileStopped hook. In a roll that reboots
   * hosts, no restart does, because the hook belongs to the reboot.
   */
  public boolean needsHook(NodeAssessment node) {
    if (!configured.contains(MaintenanceStep.WHILE_STOPPED)
        || configured.contains(MaintenanceStep.REBOOT)
        || !direction.isForward()) {
      return false;
    }
    if (node.change().steps().awaitsBatch()) {
      return !node.change().startedDuringHook();
    }
    return !needsOnlyAnotherStart(node);
  }

  /** Returns whether the action leaves the node's hook to a later restart of its host. */
  boolean postponesHook(NodeAssessment node, RequiredAction action) {
    return needsHook(node) && action.hostRestart().isEmpty();
  }

  /**
   * A broker hands over its partitions through the quorum (BrokerServer.shutdown), so a controller
   * on the same host keeps running until the broker is down.
   */
  static boolean stopsAfterBrokers(NodeAssessment node, RollDecision.Execute batch) {
    Optional<RestartReason.HostRestart> host = batch.actionFor(node.nodeId()).hostRestart();
    if (host.isEmpty() || !node.isController()) {
      return false;
    }
    List<Integer> hostIds = host.get().nodeIds();
    return batch.nodes().stream()
        .anyMatch(other -> !other.isController() && hostIds.contains(other.nodeId()));
  }

  /**
   * Returns whether the node exited after its start command, so that its hooks have already run.
   * After a correction the hooks run again, because they may be what deploys the correction.
   */
  private static boolean needsOnlyAnotherStart(NodeAssessment node) {
    Optional<Change> pending = node.change().pending();
    if (pending.isEmpty() || !(node.state() instanceof NodeState.NotRunning)) {
      return false;
    }
    return pending.get().hasStartCommand() && !pending.get().isSuperseded();
  }
}
