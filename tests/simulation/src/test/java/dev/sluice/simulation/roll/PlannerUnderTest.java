// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import dev.sluice.roller.planner.Planner;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.Remedy;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.StepDecision;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.OtherRoll;
import java.util.List;
import java.util.Optional;

/** The real planner, or a mutant of it that alters the input of every call. */
@FunctionalInterface
public interface PlannerUnderTest {

  PlannerUnderTest REAL = input -> input;

  /** The arguments that all methods of the planner take. */
  record Input(ClusterSnapshot snapshot, RollHistory history, RollPolicy policy) {}

  Input mutate(Input input);

  default RollHistory track(Input actual) {
    Input input = mutate(actual);
    return actual
        .history()
        .withHealth(Planner.track(input.snapshot(), input.history(), input.policy()).health());
  }

  default RollDecision decide(Input actual) {
    Input input = mutate(actual);
    return Planner.decide(input.snapshot(), input.history(), input.policy());
  }

  default Optional<StepDecision> nextStep(Input actual) {
    Input input = mutate(actual);
    return Planner.nextStep(input.snapshot(), input.history(), input.policy());
  }

  default List<Remedy> remedies(RollDecision.Halt halt) {
    return halt.remedies();
  }

  /** Returns the history that a run continues with. */
  default RollHistory recover(RollHistory journaled) {
    return journaled;
  }

  /** Returns what {@code roll check} makes of the lock and the marks. */
  default List<OtherRoll> otherRolls(List<OtherRoll> actual) {
    return actual;
  }

  /** Returns the history with which a run goes on once it has waived another journal's mark. */
  default RollHistory afterForeignMark(RollHistory withMark) {
    return withMark;
  }

  /** Returns whether the batch is still safe. */
  default boolean recheck(RollDecision.Execute batch, Input actual) {
    Input input = mutate(actual);
    return Planner.recheck(batch, input.snapshot(), input.history(), input.policy()).isEmpty();
  }
}
