package dev.sluice.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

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

    void assertActions(LifecycleAction... actions) {
      assertThat(result.actions()).isEqualTo(List.of(actions));
    }
  }
}
