package dev.sluice.simulation.quiesce;

import dev.sluice.lifecycle.quiesce.QuiesceEvent;
import dev.sluice.lifecycle.quiesce.QuiesceResult;
import dev.sluice.lifecycle.quiesce.QuiesceState;
import dev.sluice.lifecycle.quiesce.QuiesceStateMachine;
import java.util.function.Supplier;

/** The real decision. A mutant overrides it, wrongly. */
public interface QuiesceDecisions {

  /** As it is. */
  Supplier<QuiesceDecisions> REAL = () -> new QuiesceDecisions() {};

  /** {@link QuiesceStateMachine#on}. */
  default QuiesceResult on(QuiesceState state, QuiesceEvent event) {
    return QuiesceStateMachine.on(state, event);
  }
}
