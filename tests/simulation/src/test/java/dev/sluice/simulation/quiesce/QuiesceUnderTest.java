package dev.sluice.simulation.quiesce;

import dev.sluice.lifecycle.quiesce.QuiesceEvent;
import dev.sluice.lifecycle.quiesce.QuiesceResult;
import dev.sluice.lifecycle.quiesce.QuiesceState;
import dev.sluice.lifecycle.quiesce.QuiesceStateMachine;
import java.util.function.Supplier;

/** Delegates to the production quiesce state machine. Mutants override it to inject a bug. */
public interface QuiesceUnderTest {

  Supplier<QuiesceUnderTest> REAL = () -> new QuiesceUnderTest() {};

  default QuiesceResult handle(QuiesceState state, QuiesceEvent event) {
    return QuiesceStateMachine.handle(state, event);
  }
}
