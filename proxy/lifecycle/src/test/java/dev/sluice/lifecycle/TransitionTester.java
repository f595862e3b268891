package dev.sluice.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.lifecycle.VirtualClusterState.Setup.AfterDrain;
import java.time.Instant;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/** Applies events to sample states and records the transitions covered. */
final class TransitionTester {

  private final NavigableSet<TransitionEdge> coveredEdges = new TreeSet<>();

  ResultAssert when(String stateName, LifecycleEvent event) {
    var before = LifecycleSamples.state(stateName);
    var result = LifecycleStateMachine.handle(before, event);
    TransitionEdge.of(before, result).ifPresent(coveredEdges::add);
    return new ResultAssert(result);
  }

  NavigableSet<TransitionEdge> coveredEdges() {
    return coveredEdges;
  }

  record ResultAssert(TransitionResult result) {

    ResultAssert assertState(VirtualClusterState expected) {
      assertThat(result)
          .isInstanceOfSatisfying(
              TransitionResult.Transitioned.class,
              transitioned -> assertThat(transitioned.state()).isEqualTo(expected));
      return this;
    }

    /** Asserts the expected state with a different hold deadline. */
    ResultAssert assertState(VirtualClusterState expected, Instant holdUntil) {
      var initializing = (Initializing) expected;
      var setup = (AfterDrain) initializing.setup();
      return assertState(
          new Initializing(
              initializing.generation(),
              initializing.attempt(),
              new AfterDrain(setup.retainedGeneration(), setup.fallback(), holdUntil),
              initializing.barrier()));
    }

    void assertActions(LifecycleAction... actions) {
      assertThat(result.actions()).isEqualTo(List.of(actions));
    }
  }
}
