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
import dev.sluice.roller.planner.policy.RollTimeouts;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;

/**
 * Decides whether a node that has not passed its change may restart again. {@link ChangeVerifier}
 * decides whether the node passes, and the safety checks decide whether it can stop now.
 *
 * <p>Such a restart is a <em>repair</em>. It is allowed only after the operator has corrected the
 * change or asked for a retry. Otherwise, the restart would fail in the same way.
 */
public final class RepairRules {

  /** If a repair is allowed, it is due once the node has made no progress for this long. */
  public static final Duration REPAIR_DELAY = Duration.ofSeconds(30);

  private final Change change;
  private final boolean rollsForward;
  private final boolean wasAlreadyDue;
  private final Instant now;
  private final Duration delay;

  RepairRules(RollHistory history, int nodeId, Change change, Instant now, RollTimeouts timeouts) {
    this.change = change;
    this.rollsForward = history.direction().isForward();
    this.wasAlreadyDue = history.forNode(nodeId).change() instanceof NodeChange.AwaitingRepair;
    this.now = now;
    // With a longer delay than the timeout, every retry would halt before its repair.
    this.delay = Collections.min(List.of(REPAIR_DELAY, timeouts.restartProgressTimeout()));
  }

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
    if (change.isUpdate() && !rollsForward) {
      return false;
    }
    return change.allowsRepair();
  }

  /** Returns whether the node was started with a change that the operator has since corrected. */
  boolean runsSupersededChange() {
    return change.isSuperseded() && !change.isUpdate();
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
    boolean stalled = progress.stalledFor(now).compareTo(delay) >= 0;
    return down || stalled;
  }
}
