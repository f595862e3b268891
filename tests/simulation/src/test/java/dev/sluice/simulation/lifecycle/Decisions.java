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

/** Delegates to the production lifecycle logic. Mutants override a method to inject a bug. */
public interface Decisions {

  Supplier<Decisions> REAL = () -> new Decisions() {};

  /** Calls {@link LifecycleStateMachine#on}. The cluster name is only used by mutants. */
  default TransitionResult on(String cluster, VirtualClusterState state, LifecycleEvent event) {
    return LifecycleStateMachine.on(state, event);
  }

  default RetryDecision recoveryAfter(
      FailurePolicy policy, int attempt, Instant at, double chance) {
    return policy.recoveryAfter(attempt, at, chance);
  }

  default FailurePolicy.Aftermath after(FailurePolicy policy, TransitionResult step) {
    return policy.after(step);
  }

  default boolean opensBarrier(Collection<VirtualClusterState> states) {
    return StartupBarrier.opensBarrier(states);
  }
}
