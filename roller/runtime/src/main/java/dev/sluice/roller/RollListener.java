package dev.sluice.roller;

import dev.sluice.planner.BlockedNode;
import dev.sluice.planner.RollDecision;
import dev.sluice.planner.RollPlan;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

/** Receives the events of a roll synchronously on the roll thread. */
public interface RollListener {

  /** Called after each observation with its duration. */
  default void looked(Duration took) {}

  /**
   * Called before each decision with the plan for the rest of the roll.
   *
   * @param ahead computes the plan on every call; may be called from any thread
   */
  default void foresaw(Supplier<RollPlan> ahead) {}

  /** Called when the planner has made a decision. */
  default void decided(Observation look, RollDecision plan) {}

  /** Called when a batch fails the safety recheck. */
  default void dropped(RollDecision.Act act, List<BlockedNode> objections) {}

  /** Called after a batch is journaled and before it is executed. */
  default void acting(RollDecision.Act act) {}

  /** Called after a batch is executed. Its nodes may not be ready yet. */
  default void acted(RollDecision.Act act, List<Actuator.Performed> performed) {}

  /** Called when the roll has finished, halted or stopped. */
  default void ended(RollOutcome outcome) {}
}
