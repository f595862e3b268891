// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.lifecycle;

import dev.sluice.proxy.lifecycle.LifecycleEvent;
import dev.sluice.proxy.lifecycle.LifecycleStateMachine;
import dev.sluice.proxy.lifecycle.RetryDecision;
import dev.sluice.proxy.lifecycle.StartupBarrier;
import dev.sluice.proxy.lifecycle.TransitionResult;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.lifecycle.VirtualClusterState;
import java.time.Instant;
import java.util.Collection;
import java.util.function.Supplier;

/** Delegates to the production lifecycle logic. Mutants override a method to inject a bug. */
public interface LifecycleUnderTest {

  Supplier<LifecycleUnderTest> REAL = () -> new LifecycleUnderTest() {};

  /** Calls {@link LifecycleStateMachine#handle}. The cluster name is only used by mutants. */
  default TransitionResult handle(String cluster, VirtualClusterState state, LifecycleEvent event) {
    return LifecycleStateMachine.handle(state, event);
  }

  default RetryDecision decideRetry(
      VirtualClusterFailurePolicy policy, int attempt, Instant at, double jitter) {
    return policy.decideRetry(attempt, at, jitter);
  }

  default boolean requiresShutdown(VirtualClusterFailurePolicy policy, VirtualClusterState state) {
    return policy.requiresShutdown(state);
  }

  default boolean canOpenBarrier(Collection<VirtualClusterState> states) {
    return StartupBarrier.canOpen(states);
  }
}
