package dev.sluice.simulation.switchover;

import dev.sluice.lifecycle.switchover.CutoverState;
import dev.sluice.lifecycle.switchover.CutoverState.Phase;
import dev.sluice.lifecycle.switchover.CutoverState.Result;
import dev.sluice.lifecycle.switchover.CutoverState.Step;
import dev.sluice.simulation.Mutant;
import java.util.List;
import java.util.Set;

/** Faulty variants of {@link CutoverState} that the simulation must detect. */
final class CutoverMutants {

  private static final Result SUCCEEDED = new Result.Succeeded();

  private CutoverMutants() {}

  static List<Mutant<CutoverUnderTest>> all() {
    var unsafe = Set.of(CutoverInvariant.ONE_WRITABLE_CLUSTER, CutoverInvariant.NO_LOST_RECORD);
    return List.of(
        new Mutant<>("does not fence", unsafe, skipping(Step.FENCE)),
        new Mutant<>("ignores a failed fence", unsafe, ignoringFailureOf(Step.FENCE)),
        new Mutant<>(
            "does not verify behind the fence",
            CutoverInvariant.NO_LOST_RECORD,
            skipping(Step.VERIFY)),
        new Mutant<>(
            "does not stop the mirror",
            CutoverInvariant.MIRROR_STOPPED,
            skipping(Step.STOP_MIRROR)),
        new Mutant<>("unfences without an abort marker", unsafe, skipping(Step.ABORT)),
        new Mutant<>(
            "unfences although the abort marker may have lost",
            unsafe,
            ignoringFailureOf(Step.ABORT)),
        new Mutant<>(
            "takes an unknown outcome for a commit",
            CutoverInvariant.TRUE_REPORT,
            ignoringFailureOf(Step.COMMIT)),
        new Mutant<>("starts without the quiet period", unsafe, skipping(Step.WAIT)),
        new Mutant<>("does not unfence", CutoverInvariant.FINISHES, skipping(Step.UNFENCE)),
        new Mutant<>(
            "does not start the mirror", CutoverInvariant.FINISHES, skipping(Step.START_MIRROR)),
        new Mutant<CutoverUnderTest>(
            "ignores what an aborted attempt has left",
            CutoverInvariant.FINISHES,
            (state, result, interrupted, now) ->
                state.next(
                    result instanceof Result.Read read
                        ? new Result.Read(read.attempt(), false)
                        : result,
                    interrupted,
                    now)),
        new Mutant<CutoverUnderTest>(
            "fences late",
            CutoverInvariant.NO_LATE_FENCE,
            (state, result, interrupted, now) ->
                state.next(
                    result, interrupted, state.step() == Step.STOP_MIRROR ? state.since() : now)),
        new Mutant<CutoverUnderTest>(
            "unfences long after its abort marker",
            unsafe,
            (state, result, interrupted, now) -> {
              var next = state.next(result, interrupted, now);
              return state.step() == Step.ABORT && result instanceof Result.Succeeded
                  ? new CutoverState(
                      Step.UNFENCE,
                      state.moving(),
                      state.attempt(),
                      now,
                      state.aborts(),
                      Phase.ABORTING,
                      state.problem())
                  : next;
            }));
  }

  private static CutoverUnderTest skipping(Step step) {
    return (state, result, interrupted, now) -> {
      var next = state.next(result, interrupted, now);
      return next.step() == step ? next.next(SUCCEEDED, interrupted, now) : next;
    };
  }

  private static CutoverUnderTest ignoringFailureOf(Step step) {
    return (state, result, interrupted, now) ->
        state.next(state.step() == step ? SUCCEEDED : result, interrupted, now);
  }
}
