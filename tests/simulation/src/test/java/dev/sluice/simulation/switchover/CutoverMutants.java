package dev.sluice.simulation.switchover;

import dev.sluice.simulation.Mutant;
import dev.sluice.switchover.protocol.CancelState;
import dev.sluice.switchover.protocol.ControlLog;
import dev.sluice.switchover.protocol.CutoverState;
import dev.sluice.switchover.protocol.CutoverState.Result;
import dev.sluice.switchover.protocol.CutoverState.Step;
import dev.sluice.switchover.protocol.FenceLog;
import dev.sluice.switchover.protocol.InstanceState;
import dev.sluice.switchover.protocol.map.ProducerTable;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.IntStream;

/** Faulty variants of a switchover's decisions that the simulation must detect. */
final class CutoverMutants {

  private static final Result SUCCEEDED = new Result.Succeeded();

  private CutoverMutants() {}

  static List<Mutant<CutoverUnderTest>> all() {
    var unsafe = Set.of(CutoverInvariant.ONE_WRITABLE_CLUSTER, CutoverInvariant.EXACTLY_ONCE);
    return List.of(
        new Mutant<>("does not fence", unsafe, skipping(Step.FENCE)),
        new Mutant<>("ignores a failed fence", unsafe, ignoringFailureOf(Step.FENCE)),
        new Mutant<>(
            "does not verify behind the fence",
            CutoverInvariant.EXACTLY_ONCE,
            ignoringFailureOf(Step.VERIFY)),
        new Mutant<>(
            "does not trim the target", CutoverInvariant.NO_DELETED_RECORD, skipping(Step.VERIFY)),
        new Mutant<>(
            "does not stop the mirror", CutoverInvariant.EXACTLY_ONCE, skipping(Step.STOP_MIRROR)),
        new Mutant<>("starts without the quiet period", unsafe, skipping(Step.WAIT)),
        new Mutant<>(
            "does not wait for a late fence",
            CutoverInvariant.NO_FATAL_ERROR,
            skipping(Step.SETTLE)),
        new Mutant<>("does not unfence", CutoverInvariant.FINISHES, skipping(Step.UNFENCE)),
        new Mutant<>(
            "does not start the mirror", CutoverInvariant.FINISHES, skipping(Step.START_MIRROR)),
        new Mutant<>(
            "commits without the claim",
            unsafe,
            replacing(
                Step.CLAIM,
                (state, result) ->
                    new Result.OnSource(
                        new FenceLog(
                            "",
                            0,
                            FenceLog.State.CLAIMED,
                            Set.of(),
                            "",
                            state.attempt().id(),
                            "")))),
        new Mutant<>(
            "reopens the source although its abort may have lost",
            unsafe,
            replacing(
                Step.ABORT,
                (state, result) ->
                    result instanceof Result.Failed
                        ? new Result.OnTarget(log(ControlLog.State.ABORTED, state))
                        : result)),
        new Mutant<>(
            "takes an unknown outcome for a commit",
            CutoverInvariant.TRUE_REPORT,
            replacing(
                Step.COMMIT,
                (state, _) -> new Result.OnTarget(log(ControlLog.State.COMMITTED, state)))),
        new Mutant<>(
            "needs the target to reopen the source",
            CutoverInvariant.REOPENS_WITHOUT_TARGET,
            replacing(
                Step.READ,
                (_, result) ->
                    result instanceof Result.TargetUnreadable
                        ? new Result.Failed("down")
                        : result)),
        new Mutant<CutoverUnderTest>(
            "fences late",
            CutoverInvariant.NO_LATE_FENCE,
            (state, result, interrupted, now) ->
                state.next(
                    result,
                    interrupted,
                    state.step() == Step.ANNOUNCE_FENCE ? state.since() : now)),
        new Mutant<CutoverUnderTest>(
            "unfences after a suspension",
            unsafe,
            (state, result, interrupted, now) -> {
              var next = state.next(result, interrupted, now);
              return next.step() == Step.UNFENCE
                  ? new CutoverState(
                      next.step(),
                      now,
                      now.plus(CutoverState.LEASE),
                      next.attempt(),
                      next.progress())
                  : next;
            }),
        new Mutant<CutoverUnderTest>(
            "deletes the copy after a suspension",
            CutoverInvariant.CANCELS_ONLY_UNCOMMITTED_MOVE,
            new Real() {
              @Override
              public CancelState next(
                  CancelState state, CancelState.Result result, String move, Instant now) {
                var next = state.next(result, move, now);
                return next.step() == CancelState.Step.DELETE_COPIES
                    ? new CancelState(
                        next.step(),
                        now,
                        now.plus(CutoverState.LEASE),
                        next.control(),
                        next.target(),
                        next.problem())
                    : next;
              }
            }),
        new Mutant<CutoverUnderTest>(
            "deletes the copy without checking the lease",
            CutoverInvariant.CANCELS_ONLY_UNCOMMITTED_MOVE,
            new Real() {
              @Override
              public CancelState next(
                  CancelState state, CancelState.Result result, String move, Instant now) {
                var open = FenceLog.empty("").apply(FenceLog.prepared("", "").format());
                return state.next(
                    result instanceof CancelState.Result.Leased
                        ? new CancelState.Result.Leased(state.control(), open)
                        : result,
                    move,
                    now);
              }
            }),
        new Mutant<CutoverUnderTest>(
            "does not invalidate a late release of the target",
            CutoverInvariant.CANCELS_ONLY_UNCOMMITTED_MOVE,
            new Real() {
              @Override
              public boolean announcesAttempt() {
                return false;
              }
            }),
        new Mutant<CutoverUnderTest>(
            "expects the fence only during the pause",
            CutoverInvariant.NO_FATAL_ERROR,
            new Real() {
              @Override
              public boolean mayBeFenced(InstanceState state, Instant now) {
                return now.isBefore(state.pauseEnd().plusSeconds(2));
              }
            }),
        new Mutant<CutoverUnderTest>(
            "forgets the previous move's producers",
            Set.of(CutoverInvariant.EXACTLY_ONCE, CutoverInvariant.NO_FATAL_ERROR),
            new Real() {
              @Override
              public ProducerTable inherit(ProducerTable own, ProducerTable previous) {
                return own;
              }
            }),
        new Mutant<CutoverUnderTest>(
            "asks only whether the cluster has been left",
            CutoverInvariant.NO_OUTDATED_MAP,
            new Real() {
              @Override
              public boolean refuses(FenceLog log, String map) {
                return log.isUnfinished();
              }
            }),
        new Mutant<CutoverUnderTest>(
            "forwards every retry",
            CutoverInvariant.EXACTLY_ONCE,
            new Real() {
              @Override
              public boolean isRetry(ProducerTable table, SimLog.Batch batch, Instant now) {
                return false;
              }

              @Override
              public boolean isOvertaken(ProducerTable table, SimLog.Batch batch, Instant now) {
                return false;
              }
            }),
        new Mutant<CutoverUnderTest>(
            "matches a batch of a later epoch",
            CutoverInvariant.EXACTLY_ONCE,
            new Real() {
              @Override
              public boolean isRetry(ProducerTable table, SimLog.Batch batch, Instant now) {
                return IntStream.rangeClosed(0, batch.epoch())
                    .anyMatch(
                        epoch ->
                            table
                                .findOriginal(batch.key(), epoch, batch.first(), batch.last(), now)
                                .isPresent());
              }
            }));
  }

  private static class Real implements CutoverUnderTest {

    @Override
    public CutoverState next(CutoverState state, Result result, boolean interrupted, Instant now) {
      return state.next(result, interrupted, now);
    }
  }

  private static ControlLog log(ControlLog.State state, CutoverState command) {
    return new ControlLog("", 0, state, "", command.attempt().id(), "", "");
  }

  private static CutoverUnderTest skipping(Step step) {
    return (state, result, interrupted, now) -> {
      var next = state.next(result, interrupted, now);
      return next.step() == step ? next.next(SUCCEEDED, interrupted, now) : next;
    };
  }

  private static CutoverUnderTest ignoringFailureOf(Step step) {
    return replacing(step, (_, _) -> SUCCEEDED);
  }

  private static CutoverUnderTest replacing(
      Step step, BiFunction<CutoverState, Result, Result> replacement) {
    return (state, result, interrupted, now) ->
        state.next(
            state.step() == step ? replacement.apply(state, result) : result, interrupted, now);
  }
}
