package dev.sluice.planner.change;

import dev.sluice.planner.change.NodeChange.Accepted;
import dev.sluice.planner.change.NodeChange.Applying;
import dev.sluice.planner.change.NodeChange.AwaitingRepair;
import dev.sluice.planner.change.NodeChange.Failed;
import dev.sluice.planner.change.NodeChange.Finishing;
import dev.sluice.planner.change.NodeChange.Preparing;
import dev.sluice.planner.change.NodeChange.Untouched;
import dev.sluice.planner.change.NodeChange.Verifying;
import dev.sluice.planner.change.NodeEvent.AccessLost;
import dev.sluice.planner.change.NodeEvent.CheckFailed;
import dev.sluice.planner.change.NodeEvent.FoundRunning;
import dev.sluice.planner.change.NodeEvent.HookBegan;
import dev.sluice.planner.change.NodeEvent.NeverBegan;
import dev.sluice.planner.change.NodeEvent.Passed;
import dev.sluice.planner.change.NodeEvent.RepairDue;
import dev.sluice.planner.change.NodeEvent.RestartBegan;
import dev.sluice.planner.change.NodeEvent.Retried;
import dev.sluice.planner.change.NodeEvent.RollReplaced;
import dev.sluice.planner.change.NodeEvent.RollbackBegan;
import dev.sluice.planner.change.NodeEvent.StepEnded;
import dev.sluice.planner.change.NodeEvent.StepStarted;
import dev.sluice.planner.change.NodeEvent.Unfinished;
import dev.sluice.planner.change.NodeEvent.UpdateBegan;
import dev.sluice.planner.change.NodeEvent.Waived;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Makes every transition of {@link NodeChange}. The first row that fits applies, and an event
 * without a row changes nothing.
 *
 * <pre>
 * State           Event          Next state
 * AwaitingRepair  HookBegan      AwaitingRepair
 * any             HookBegan      Preparing
 * any             RestartBegan   Applying
 * AwaitingRepair  UpdateBegan    AwaitingRepair, if its steps have begun
 * any             UpdateBegan    Verifying if a restart is pending, or else Applying
 * any             RollbackBegan  AwaitingRepair
 *
 * Preparing       StepStarted    Applying: the node is already down
 * Preparing       StepEnded      Applying, if the node has already restarted
 * Applying        StepEnded      Preparing or AwaitingRepair, if the stop command did not succeed
 * Applying        FoundRunning   Preparing or AwaitingRepair
 * Finishing       StepEnded      Accepted if the hook succeeded, Verifying if it was interrupted
 * any             StepStarted, StepEnded: the same state, with its steps moved on
 *
 * any             Unfinished     Verifying if the change is in effect, or else Applying
 * any             Passed         Finishing if there is an afterReady hook, or else Accepted
 * any             NeverBegan     AwaitingRepair for a repair, a failed step for a command, or Untouched
 * any             RepairDue      AwaitingRepair
 * any             CheckFailed    Failed
 *
 * any             AccessLost     the same state, with a failure noted if it has none
 * Failed          Retried        Verifying
 * Finishing       Retried        Verifying, if the hook has failed
 * any             Retried        the same state, with a failed step pending again
 * Failed          Waived         Verifying
 * any             Waived         the same state, without the failure
 * any             RollReplaced     Untouched, unless the node has yet to pass a change
 * </pre>
 */
public final class NodeStateMachine {

  private record Row(NodeChange state, NodeEvent event) {}

  private NodeStateMachine() {}

  /** Returns the state after an event. A pure function. */
  public static NodeChange next(NodeChange state, NodeEvent event) {
    Steps steps = state.steps();
    return switch (new Row(state, event)) {
      case Row(AwaitingRepair _, HookBegan hook) ->
          withSteps(state, Steps.running(hook.steps(), hook.time()));
      case Row(_, HookBegan hook) ->
          new Preparing(Steps.running(hook.steps(), hook.time()), state.unaccepted());
      case Row(_, RestartBegan(Restart restart, Baseline current)) ->
          new Applying(
              Change.of(
                  Optional.of(restart.owing(state.owedSteps())),
                  restart.startedAt(),
                  baseline(state, current)),
              Steps.running(upToStart(restart.steps()), restart.startedAt()),
              Progress.since(restart.startedAt()));
      case Row(AwaitingRepair repair, UpdateBegan update) when !steps.isEmpty() ->
          new AwaitingRepair(repair.change().withSince(update.time()), steps, repair.progress());
      // An update replaces an earlier update, but leaves a failed restart to be repaired.
      case Row(_, UpdateBegan update) when state.pending().flatMap(Change::restart).isPresent() ->
          new Verifying(state.pending().orElseThrow().withSince(update.time()), state.progress());
      case Row(_, UpdateBegan(Instant time, Baseline current)) ->
          new Applying(
              Change.of(Optional.empty(), time, baseline(state, current)),
              Steps.NONE,
              Progress.NONE);
      case Row(_, RollbackBegan(Instant time, var rollback, _)) ->
          new AwaitingRepair(
              state.unaccepted().orElseThrow(), Steps.running(rollback, time), Progress.NONE);

      case Row(Preparing(_, var attempt), StepStarted(Instant time)) ->
          applying(attempt.orElseThrow(), Steps.running(upToStart(steps.remaining()), time));
      case Row(Preparing(_, var attempt), StepEnded(Instant time, StepResult.NotNeeded result)) ->
          applying(attempt.orElseThrow(), steps.after(result, time));
      // A request to Kubernetes may take effect although it failed, so only the checks can tell.
      // If it was a repair, the next start of a crash loop must not use up that repair.
      case Row(Applying(Change change, _, _), StepEnded(Instant time, StepResult result))
          when steps.current() == MaintenanceStep.REPLACE_POD ->
          applying(
              isRepair(change) && !(result instanceof StepResult.Succeeded)
                  ? change.withRetry()
                  : change,
              steps.after(new StepResult.Succeeded(), time));
      case Row(Applying applying, StepEnded(Instant time, StepResult result)) ->
          applyingOrBeforeStop(applying.change(), steps.after(result, time));
      case Row(
              Applying(Change change, _, _),
              FoundRunning(Instant time, StepResult.Failed result)) ->
          applyingOrBeforeStop(change, steps.with(upToStart(change.steps())).after(result, time));
      case Row(Finishing(_, _, Accepted verdict), StepEnded(_, StepResult.Succeeded _)) -> verdict;
      // The node may have fallen out of sync since it passed.
      case Row(Finishing(Change change, _, _), StepEnded(_, StepResult.Lost _)) ->
          new Verifying(change, Progress.NONE);
      case Row(_, StepStarted(Instant time)) ->
          withSteps(state, Steps.running(steps.remaining(), time));
      case Row(_, StepEnded(Instant time, StepResult result)) ->
          withSteps(state, steps.after(result, time));

      case Row(_, Unfinished(Change change, Progress progress, boolean inEffect)) ->
          inEffect ? new Verifying(change, progress) : new Applying(change, steps, progress);
      case Row(_, Passed(Change change, Accepted verdict))
          when change.steps().contains(MaintenanceStep.AFTER_READY) ->
          new Finishing(change, Steps.NONE.with(List.of(MaintenanceStep.AFTER_READY)), verdict);
      case Row(_, Passed(_, Accepted verdict)) -> verdict;
      // Forgetting a repair that never began would let the broken node pass for a healthy one.
      case Row(_, NeverBegan(Change change, Progress progress)) when isRepair(change) ->
          new AwaitingRepair(change, Steps.NONE, progress);
      case Row(_, NeverBegan(Change change, _))
          when change.steps().stream().anyMatch(MaintenanceStep::isStartCommand) ->
          applyingOrBeforeStop(
              change,
              steps
                  .with(List.of(upToStart(change.steps()).getLast()))
                  .after(
                      new StepResult.Failed("exited with status 0, but no new process started"),
                      steps.since()));
      case Row(_, NeverBegan _) -> new Untouched();
      case Row(_, RepairDue(Change change, Progress progress)) ->
          new AwaitingRepair(change, steps, progress);
      case Row(_, CheckFailed(Change change, Failure failure)) ->
          new Failed(change.withFailure(failure));

      case Row(_, AccessLost(Failure failure)) ->
          withChange(
              state, change -> change.failure().isPresent() ? change : change.withFailure(failure));
      // A restart can neither supply a check that the run lacks, nor give a node its vote.
      case Row(Failed failed, Retried _) ->
          new Verifying(
              failed.failure().type() == Failure.Type.CHECK_MISSING
                      || failed.failure().type() == Failure.Type.NOT_A_VOTER
                  ? failed.change()
                  : failed.change().withRetry(),
              Progress.NONE);
      case Row(Finishing(Change change, _, _), Retried _) when steps.isFailed() ->
          new Verifying(change, Progress.NONE);
      // A node that was merely catching up when something else failed needs no repair.
      case Row(_, Retried _) ->
          withChange(
              steps.isFailed()
                  ? withSteps(state, Steps.pending(steps.remaining(), steps.since()))
                  : state,
              change ->
                  change.failure().isPresent() || state instanceof AwaitingRepair
                      ? change.withRetry()
                      : change);
      case Row(Failed(Change change), Waived _) ->
          new Verifying(change.withFailureWaived(), Progress.NONE);
      case Row(_, Waived _) -> withChange(state, Change::withFailureWaived);
      // Steps that are cut short may leave the node down, and only a repair would start it.
      case Row(_, RollReplaced _) when !steps.isEmpty() && state.unaccepted().isPresent() ->
          new Applying(
              state.unaccepted().get().withoutCommands().withRetry(), Steps.NONE, Progress.NONE);
      case Row(_, RollReplaced _) ->
          state.pending().isPresent()
              ? withChange(state, Change::withoutCommands)
              : new Untouched();
      default -> state;
    };
  }

  /** Restart timeouts count from the latest step. */
  private static NodeChange applying(Change change, Steps steps) {
    return new Applying(change, steps, Progress.since(steps.since()));
  }

  /** A stop command that is due again has to pass the safety checks again. */
  private static NodeChange applyingOrBeforeStop(Change change, Steps steps) {
    if (!steps.awaitsBatch()) {
      return applying(change, steps);
    }
    Steps all = steps.with(change.steps());
    return isRepair(change)
        ? new AwaitingRepair(change, all, Progress.NONE)
        : new Preparing(all, Optional.of(change));
  }

  private static boolean isRepair(Change change) {
    return change.restart().filter(Restart::isRepair).isPresent();
  }

  private static List<MaintenanceStep> upToStart(List<MaintenanceStep> steps) {
    return steps.stream().filter(step -> step != MaintenanceStep.AFTER_READY).toList();
  }

  private static Baseline baseline(NodeChange state, Baseline current) {
    return state
        .unaccepted()
        .map(earlier -> earlier.baseline().withOnlyCopiesOf(current))
        .orElse(current);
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
