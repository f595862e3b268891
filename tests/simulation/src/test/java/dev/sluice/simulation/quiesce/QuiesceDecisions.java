package dev.sluice.simulation.quiesce;

import dev.sluice.lifecycle.quiesce.QuiesceEvent;
import dev.sluice.lifecycle.quiesce.QuiesceResult;
import dev.sluice.lifecycle.quiesce.QuiesceState;
import dev.sluice.lifecycle.quiesce.QuiesceStateMachine;
import java.util.function.Supplier;

/** Delegates to the production quiesce state machine. Mutants override it to inject a bug. */
public interface QuiesceDecisions {

  Supplier<QuiesceDecisions> REAL = () -> new QuiesceDecisions() {};

  default QuiesceResult on(QuiesceState state, QuiesceEvent event) {
    return QuiesceStateMachine.on(state, event);
  }
}
