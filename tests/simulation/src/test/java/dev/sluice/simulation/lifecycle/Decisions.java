package dev.sluice.simulation.lifecycle;

import dev.sluice.lifecycle.FailurePolicy;
import dev.sluice.lifecycle.LifecycleEvent;
import dev.sluice.lifecycle.LifecycleStateMachine;
import dev.sluice.lifecycle.RetryDecision;
import dev.sluice.lifecycle.StartupBarrier;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterState;
import java.time.Instant;
import java.util.Collection;
import java.util.function.Supplier;

/** The real decisions. A mutant overrides one of them, wrongly. */
public interface Decisions {

  /** As they are. */
  Supplier<Decisions> REAL = () -> new Decisions() {};

  /** {@link LifecycleStateMachine#on}; the name is for mutants that mix clusters up. */
  default TransitionResult on(String cluster, VirtualClusterState state, LifecycleEvent event) {
    return LifecycleStateMachine.on(state, event);
  }

  /** {@link FailurePolicy#recoveryAfter}. */
  default RetryDecision recoveryAfter(
      FailurePolicy policy, int attempt, Instant at, double chance) {
    return policy.recoveryAfter(attempt, at, chance);
  }

  /** {@link FailurePolicy#after}. */
  default FailurePolicy.Aftermath after(FailurePolicy policy, TransitionResult step) {
    return policy.after(step);
  }

  /** {@link StartupBarrier#opensBarrier}. */
  default boolean opensBarrier(Collection<VirtualClusterState> states) {
    return StartupBarrier.opensBarrier(states);
  }
}
