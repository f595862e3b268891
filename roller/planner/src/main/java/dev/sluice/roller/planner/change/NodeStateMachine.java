// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.change;

import dev.sluice.roller.planner.change.NodeChange.Accepted;
import dev.sluice.roller.planner.change.NodeChange.Applying;
import dev.sluice.roller.planner.change.NodeChange.AwaitingRepair;
import dev.sluice.roller.planner.change.NodeChange.Failed;
import dev.sluice.roller.planner.change.NodeChange.Finishing;
import dev.sluice.roller.planner.change.NodeChange.Preparing;
import dev.sluice.roller.planner.change.NodeChange.Untouched;
import dev.sluice.roller.planner.change.NodeChange.Verifying;
import dev.sluice.roller.planner.change.NodeEvent.AccessLost;
import dev.sluice.roller.planner.change.NodeEvent.CheckFailed;
import dev.sluice.roller.planner.change.NodeEvent.FoundRunning;
import dev.sluice.roller.planner.change.NodeEvent.HookBegan;
import dev.sluice.roller.planner.change.NodeEvent.HostHooksEnded;
import dev.sluice.roller.planner.change.NodeEvent.HostRebooted;
import dev.sluice.roller.planner.change.NodeEvent.NeverBegan;
import dev.sluice.roller.planner.change.NodeEvent.Passed;
import dev.sluice.roller.planner.change.NodeEvent.RebootBegan;
import dev.sluice.roller.planner.change.NodeEvent.RepairDue;
import dev.sluice.roller.planner.change.NodeEvent.RestartBegan;
import dev.sluice.roller.planner.change.NodeEvent.Retried;
import dev.sluice.roller.planner.change.NodeEvent.RollReplaced;
import dev.sluice.roller.planner.change.NodeEvent.RollbackBegan;
import dev.sluice.roller.planner.change.NodeEvent.StartedDuringHook;
import dev.sluice.roller.planner.change.NodeEvent.StepEnded;
import dev.sluice.roller.planner.change.NodeEvent.StepStarted;
import dev.sluice.roller.planner.change.NodeEvent.StopDelayed;
import dev.sluice.roller.planner.change.NodeEvent.Unfinished;
import dev.sluice.roller.planner.change.NodeEvent.UpdateBegan;
import dev.sluice.roller.planner.change.NodeEvent.Waived;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Makes every transition of {@link NodeChange}. The first row that fits applies, and an event
 * without a row changes nothing.
 *
 * <pre>
 * State           Event              Next state
 * AwaitingRepair  HookBegan          AwaitingRepair
 * any             HookBegan          Preparing
 * any             RestartBegan       Applying
 * AwaitingRepair  UpdateBegan        AwaitingRepair, if its steps have begun
 * any             UpdateBegan        Verifying if a restart is pending, or else Applying
 * any             RollbackBegan      AwaitingRepair
 *
 * Preparing       StepStarted        Applying: the node is already down
 * Preparing       StepEnded          Applying, if the node has already restarted
 * Applying        StopDelayed        Applying, with its stop waiting
 * Applying        RebootBegan        Applying, with the boot ID noted
 * Applying        HostHooksEnded     Applying, at the next step
 * Applying        HostRebooted       Applying, with only its start left
 * Applying        StepEnded          Preparing or AwaitingRepair, if the stop command did not succeed
 * Applying        FoundRunning       Preparing or AwaitingRepair
 * Applying        StartedDuringHook  Preparing or AwaitingRepair, without the hook
 * Finishing       StepEnded          Accepted if the hook succeeded, Verifying if it was interrupted
 * any             StepStarted, StepEnded: the same state, with its steps moved on
 *
 * any             Unfinished         Verifying if the change is in effect, or else Applying
 * any             Passed             Finishing if there is an afterReady hook, or else Accepted
 * any             NeverBegan         AwaitingRepair for a repair, a failed step for a command, or Untouched
 * any             RepairDue          AwaitingRepair
 * any             CheckFailed        Failed
 *
 * any             AccessLost         the same state, with a failure noted if it has none
 * Failed          Retried            Verifying
 * Finishing       Retried            Verifying, if the hook has failed
 * any             Retried            the same state, with a failed step pending again
 * Failed          Waived             Verifying, if the waiver is for the first failing check
 * AwaitingRepair  Waived             the same as for Failed, unless its steps have begun
 * any             Waived             the same state, with the waiver applied
 * any             RollReplaced       Untouched, unless the node has yet to pass a change
 * </pre>
 */
public final class NodeStateMachine {

  private NodeStateMachine() {}

  /** Returns the state after an event. A pure function. */
  public static NodeChange next(NodeChange state, NodeEvent event) {
    return switch (event) {
      case HookBegan hook -> onHookBegan(state, hook);
      case RestartBegan(var restart, var current) -> onRestartBegan(state, restart, current);
      case UpdateBegan(var time, var current) -> onUpdateBegan(state, time, current);
      case RollbackBegan rollback -> onRollbackBegan(state, rollback);
      case StepStarted(var time) -> onStepStarted(state, time);
      case StopDelayed _ -> withSteps(state, state.steps().waiting());
      case RebootBegan(var time, var bootId) -> onRebootBegan(state, time, bootId);
      case HostHooksEnded(var time) -> withSteps(state, state.steps().withoutCurrent(time));
      case StartedDuringHook(var time, var process) -> onStartedDuringHook(state, time, process);
      case HostRebooted(var time) -> withSteps(state, state.steps().withoutCurrent(time));
      case StepEnded(var time, var result) -> onStepEnded(state, time, result);
      case FoundRunning(var time, var result) -> onFoundRunning(state, time, result);
      case Unfinished unfinished -> onUnfinished(state, unfinished);
      case Passed(var change, var verdict) -> onPassed(change, verdict);
      case NeverBegan(var change, var progress) -> onNeverBegan(state, change, progress);
      case RepairDue repair ->
          new AwaitingRepair(repair.change(), state.steps(), repair.progress());
      case CheckFailed(var change, var failure) -> new Failed(change.withFailure(failure));
      case AccessLost(var failure) -> onAccessLost(state, failure);
      case Retried _ -> onRetried(state);
      case Waived(var waiver) -> onWaived(state, waiver);
      case RollReplaced _ -> onRollReplaced(state);
    };
  }

  private static NodeChange onHookBegan(NodeChange state, HookBegan hook) {
    Steps steps = Steps.running(hook.steps(), hook.time());
    if (state instanceof AwaitingRepair) {
      return withSteps(state, steps);
    }
    return new Preparing(steps, state.unaccepted());
  }

  private static NodeChange onRestartBegan(NodeChange state, Restart planned, Baseline current) {
    // If an earlier restart never got to its afterReady hook, this restart runs the hook.
    boolean owesHook = state.owedSteps().contains(MaintenanceStep.AFTER_READY);
    Restart restart = owesHook ? planned.withAfterReadyHook() : planned;
    Instant time = restart.startedAt();
    Change change = nextChange(state, Optional.of(restart), time, current);
    Steps steps = Steps.running(upToStart(restart.steps()), time);
    return new Applying(change, steps, Progress.since(time));
  }

  /**
   * A config update replaces a pending update. It does not replace a pending restart or a repair
   * that has begun: the node must still pass that change, with results from after the update.
   */
  private static NodeChange onUpdateBegan(NodeChange state, Instant time, Baseline current) {
    if (state instanceof AwaitingRepair(var change, var steps, var progress) && !steps.isEmpty()) {
      return new AwaitingRepair(change.withSince(time), steps, progress);
    }
    Optional<Change> pending = state.pending();
    if (pending.isPresent() && !pending.get().isUpdate()) {
      return new Verifying(pending.get().withSince(time), state.progress());
    }
    Change update = nextChange(state, Optional.empty(), time, current);
    return new Applying(update, Steps.NONE, Progress.NONE);
  }

  private static NodeChange onRollbackBegan(NodeChange state, RollbackBegan rollback) {
    // A node that has passed, or was never changed, is rolled back along with its host.
    Change change =
        state.unaccepted().orElse(Change.of(Optional.empty(), rollback.time(), rollback.current()));
    if (state instanceof Finishing finishing) {
      change = finishing.change(); // It still owes its afterReady hook.
    }
    Steps steps = Steps.pending(rollback.steps(), rollback.time());
    if (rollback.steps().contains(MaintenanceStep.ROLLBACK)) {
      steps = Steps.running(rollback.steps(), rollback.time());
    }
    return new AwaitingRepair(change, steps, Progress.NONE);
  }

  private static NodeChange onStartedDuringHook(NodeChange state, Instant time, Instant process) {
    Change change = state.pending().orElseThrow();
    Restart rest = change.restart().orElseThrow().ofProcessStartedDuringHook(process);
    return continueRestart(
        change.withRestart(Optional.of(rest)), Steps.pending(rest.steps(), time));
  }

  private static NodeChange onStepStarted(NodeChange state, Instant time) {
    List<MaintenanceStep> remaining = state.steps().remaining();
    if (state instanceof Preparing(_, var attempt)) {
      // The stop command reported a failure earlier, but the node is down now. Continue that
      // restart instead of beginning another.
      return applying(attempt.orElseThrow(), Steps.running(upToStart(remaining), time));
    }
    return withSteps(state, Steps.running(remaining, time));
  }

  private static NodeChange onRebootBegan(NodeChange state, Instant time, String bootId) {
    Change change =
        state.pending().orElseThrow().withRebootRequest(new Restart.RebootRequest(time, bootId));
    return applying(change, Steps.running(state.steps().remaining(), time));
  }

  private static NodeChange onStepEnded(NodeChange state, Instant time, StepResult result) {
    Steps steps = state.steps();
    if (state instanceof Preparing(_, var attempt) && result instanceof StepResult.NotNeeded) {
      // The command reported a failure earlier, but the node now runs a new process. Verify that
      // process instead of restarting the node again.
      return applying(attempt.orElseThrow(), steps.after(result, time));
    }
    if (state instanceof Applying applying) {
      if (steps.current() == MaintenanceStep.REPLACE_POD) {
        return onPodRequestEnded(applying, time, result);
      }
      return continueRestart(applying.change(), steps.after(result, time));
    }
    if (state instanceof Finishing finishing) {
      if (result instanceof StepResult.Succeeded) {
        return finishing.verdict();
      }
      if (result instanceof StepResult.Lost) {
        // The node may have fallen out of sync, so it is checked before the hook runs again.
        return new Verifying(finishing.change(), Progress.NONE);
      }
    }
    return withSteps(state, steps.after(result, time));
  }

  /**
   * Moves on after the request to evict or delete a pod, whatever its result. A request to
   * Kubernetes can take effect although it failed, so only observations show what happened.
   */
  private static NodeChange onPodRequestEnded(Applying state, Instant time, StepResult result) {
    Change change = state.change();
    boolean requestSucceeded = result instanceof StepResult.Succeeded;
    if (change.isRepair() && !requestSucceeded) {
      // The broken pod may not have been deleted. If it is in a crash loop, its next container
      // start would be mistaken for this restart. Allow another attempt, so that the pod is still
      // replaced.
      change = change.withRetry();
    }
    return applying(change, state.steps().withoutCurrent(time));
  }

  /** The node runs although it should be down, so its restart goes back to a failed stop step. */
  private static NodeChange onFoundRunning(NodeChange state, Instant time, StepResult result) {
    if (!(state instanceof Applying(Change change, Steps steps, _))) {
      return state;
    }
    Steps fromStop = steps.with(upToStart(change.steps()));
    return continueRestart(change, fromStop.after(result, time));
  }

  private static NodeChange onUnfinished(NodeChange state, Unfinished event) {
    if (event.inEffect()) {
      return new Verifying(event.change(), event.progress());
    }
    return new Applying(event.change(), state.steps(), event.progress());
  }

  private static NodeChange onPassed(Change change, Accepted verdict) {
    if (change.steps().contains(MaintenanceStep.AFTER_READY)) {
      return new Finishing(change, Steps.NONE.with(List.of(MaintenanceStep.AFTER_READY)), verdict);
    }
    return verdict;
  }

  /** Handles a restart whose steps have ended without replacing the node's process. */
  private static NodeChange onNeverBegan(NodeChange state, Change change, Progress progress) {
    if (change.isRepair()) {
      // The node is still broken, so keep it first in line for another restart.
      return new AwaitingRepair(change, Steps.NONE, progress);
    }
    if (change.hasStartCommand()) {
      MaintenanceStep startCommand = upToStart(change.steps()).getLast();
      Steps steps = state.steps().with(List.of(startCommand));
      var result = new StepResult.Failed("exited with status 0, but no new process started");
      return continueRestart(change, steps.after(result, steps.since()));
    }
    // The pod was not replaced. The planner will pick the node again.
    return new Untouched();
  }

  private static NodeChange onAccessLost(NodeChange state, Failure failure) {
    if (hasFailure(state)) {
      return state.withoutProgress(); // Keep the earlier failure, which is more specific.
    }
    return withChange(state, change -> change.withFailure(failure));
  }

  /** Checks a failed node again, repeats a failed step, and allows the repair of a broken node. */
  private static NodeChange onRetried(NodeChange state) {
    if (state instanceof Failed(Change change)) {
      // Restarting the node cannot help if the run lacks an option such as --canary, if the
      // controller is no longer a voter, or if a dynamic config is at fault.
      boolean restartCannotHelp =
          change.hasFailure(Failure.Type.CHECK_MISSING)
              || change.hasFailure(Failure.Type.NOT_A_VOTER)
              || change.hasFailure(Failure.Type.OVERRIDDEN);
      return new Verifying(restartCannotHelp ? change : change.withRetry(), Progress.NONE);
    }
    NodeChange next = state;
    Steps steps = state.steps();
    if (steps.isFailed()) {
      if (state instanceof Finishing finishing) {
        return new Verifying(finishing.change(), Progress.NONE);
      }
      next = withSteps(state, Steps.pending(steps.remaining(), steps.since()));
    }
    if (hasFailure(state) || state instanceof AwaitingRepair) {
      return withChange(next, Change::withRetry);
    }
    // This node has not failed, and may have been catching up when the roll halted. Reset its
    // timers, but do not allow another restart.
    return next.withoutProgress();
  }

  private static NodeChange onWaived(NodeChange state, Failure.Waiver waiver) {
    NodeChange next = withChange(state, change -> change.withWaiver(waiver));
    boolean onlyWaits =
        state instanceof Failed || (state instanceof AwaitingRepair && state.steps().isEmpty());
    if (onlyWaits && !hasFailure(next)) {
      return new Verifying(next.pending().orElseThrow(), Progress.NONE);
    }
    return next;
  }

  /** A new roll must still verify the old roll's change, but does not run its commands. */
  private static NodeChange onRollReplaced(NodeChange state) {
    Optional<Change> unaccepted = state.unaccepted();
    if (unaccepted.isPresent() && !state.steps().isEmpty()) {
      // Dropping the remaining steps may leave the node down, so allow a repair to start it.
      Change inherited = unaccepted.get().withoutCommands().withRetry();
      if (state.startedDuringHook()) {
        // A process started while the whileStopped hook ran. The new roll drops the commands that
        // would have replaced that process, so verify it as the result of the restart.
        inherited = inherited.withRestart(inherited.restart().map(Restart::withUnknownProcess));
      }
      return new Applying(inherited, Steps.NONE, Progress.NONE);
    }
    if (state.pending().isPresent()) {
      return withChange(state, Change::withoutCommands);
    }
    return new Untouched();
  }

  /** Returns an {@link Applying} state whose timeouts count from the latest step. */
  private static NodeChange applying(Change change, Steps steps) {
    return new Applying(change, steps, Progress.since(steps.since()));
  }

  /**
   * Returns the state of a restart that has the given steps left. If they include the stop, the
   * node goes back to waiting for a batch, because every stop must pass the safety checks.
   */
  private static NodeChange continueRestart(Change change, Steps steps) {
    if (!steps.awaitsBatch()) {
      return applying(change, steps);
    }
    Steps fromStop = steps.with(change.steps());
    if (change.isRepair()) {
      return new AwaitingRepair(change, fromStop, Progress.NONE);
    }
    return new Preparing(fromStop, Optional.of(change));
  }

  private static boolean hasFailure(NodeChange state) {
    Optional<Change> pending = state.pending();
    return pending.isPresent() && pending.get().failure().isPresent();
  }

  /** Leaves out the afterReady hook, which runs only when the node has passed its checks. */
  private static List<MaintenanceStep> upToStart(List<MaintenanceStep> steps) {
    return steps.stream().filter(step -> step != MaintenanceStep.AFTER_READY).toList();
  }

  private static Change nextChange(
      NodeChange state, Optional<Restart> restart, Instant time, Baseline current) {
    if (state.unaccepted().isEmpty()) {
      return Change.of(restart, time, current);
    }
    return state.unaccepted().get().followedBy(restart, time, current);
  }

  private static NodeChange withSteps(NodeChange state, Steps steps) {
    return switch (state) {
      case Preparing(_, var attempt) -> new Preparing(steps, attempt);
      case Applying(var change, _, _) -> applying(change, steps);
      case AwaitingRepair(var change, _, var progress) ->
          new AwaitingRepair(change, steps, progress);
      case Finishing(var change, _, var verdict) -> new Finishing(change, steps, verdict);
      case Untouched _, Verifying _, Failed _, Accepted _ ->
          throw new IllegalStateException("The state has no steps: " + state);
    };
  }

  /** Edits the pending change, if there is one, and resets the node's timers. */
  private static NodeChange withChange(NodeChange state, UnaryOperator<Change> update) {
    return switch (state) {
      case Applying(var change, var steps, _) ->
          new Applying(update.apply(change), steps, Progress.NONE);
      case Verifying(var change, _) -> new Verifying(update.apply(change), Progress.NONE);
      case AwaitingRepair(var change, var steps, _) ->
          new AwaitingRepair(update.apply(change), steps, Progress.NONE);
      case Failed(var change) -> new Failed(update.apply(change));
      case Untouched _, Preparing _, Finishing _, Accepted _ -> state;
    };
  }
}
