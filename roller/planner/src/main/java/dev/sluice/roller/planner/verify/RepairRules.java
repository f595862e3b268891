// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.verify;

import dev.sluice.roller.planner.change.Change;
import dev.sluice.roller.planner.change.Check;
import dev.sluice.roller.planner.change.Failure;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.NodeEvent;
import dev.sluice.roller.planner.change.Progress;
import dev.sluice.roller.planner.change.Target;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.snapshot.NodeStatus;

/**
 * Decides whether a node that has not passed its change may restart again. {@link ChangeVerifier}
 * decides whether the node passes, and the safety checks decide whether it can stop now.
 *
 * <p>Such a restart is a <em>repair</em>. It is allowed only after the operator has corrected the
 * change or asked for a retry. Otherwise, the restart would fail in the same way.
 */
record RepairRules(ChangedNode node) {

  /**
   * Each correction of the desired state counts as one request to retry a node that has failed.
   * Lost storage is the exception, because no edit brings the data back.
   */
  static RollHistory retryIfCorrected(RollHistory history, NodeStatus node) {
    Target target = history.pendingChange(node).orElseThrow().target();
    if (history.forNode(node.id()).change() instanceof NodeChange.Failed(Change failed)
        && !failed.hasLostStorage()
        && target.isCorrectedSince(failed.target())) {
      return history.after(node.id(), new NodeEvent.Retried());
    }
    return history;
  }

  /** Returns whether the roll is allowed to restart the node if the node is broken. */
  boolean isAllowed() {
    // During a rollback, a restart would load the bad config from the node's properties file.
    if (node.change().isUpdate() && !node.history().direction().isForward()) {
      return false;
    }
    return node.change().allowsRepair();
  }

  /** Returns whether the node was started with a change that the operator has since corrected. */
  boolean runsSupersededChange() {
    return node.change().isSuperseded() && !node.change().isUpdate();
  }

  /** Returns whether to restart a node that fails a check now, instead of halting. */
  boolean isDueAfter(Failure failure) {
    return isAllowed() && failure.type() == Failure.Type.DEFECT;
  }

  /**
   * Returns whether to restart a node that has neither passed nor failed, instead of waiting.
   *
   * @param progressObservable false if the node may be making progress that the roller cannot see
   */
  boolean isDueWithoutVerdict(NodeState state, Progress progress, boolean progressObservable) {
    if (!isAllowed()) {
      return false;
    }
    // A healthy node that is only being watched needs no repair. But a repair that is due stays due
    // until the node gets further than before. Otherwise, a node that looks healthy at every other
    // observation would never be repaired.
    boolean wasAlreadyDue = node.previous() instanceof NodeChange.AwaitingRepair;
    boolean onlyWatched =
        state instanceof NodeState.CatchingUp(Check check, _, _)
            && check.compareTo(Check.READY_TIME) >= 0;
    if (onlyWatched && !wasAlreadyDue) {
      return false;
    }
    // If the node's progress cannot be observed, keep the previous decision. The node may be
    // catching up, so missing data alone must not cause a restart. The exception is a process that
    // started with a change that has since been corrected. That change may be why the node cannot
    // be observed, and only a restart removes the change.
    if (!progressObservable && !wasAlreadyDue && !runsSupersededChange()) {
      return false;
    }
    boolean down = state instanceof NodeState.NotRunning || state instanceof NodeState.NotReady;
    boolean stalled =
        progress.stalledFor(node.now()).compareTo(node.policy().timeouts().repairDelay()) >= 0;
    return down || stalled;
  }
}
