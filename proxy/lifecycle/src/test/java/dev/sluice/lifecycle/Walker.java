package dev.sluice.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.lifecycle.VirtualClusterState.SetUp.AfterDrain;
import java.time.Instant;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/** Applies events to sample states and records the transitions covered. */
final class Walker {

  private final NavigableSet<Edge> walked = new TreeSet<>();

  Taken when(String specimen, LifecycleEvent event) {
    var before = Specimens.state(specimen);
    var step = LifecycleStateMachine.on(before, event);
    Edge.of(before, step).ifPresent(walked::add);
    return new Taken(step);
  }

  NavigableSet<Edge> walked() {
    return walked;
  }

  record Taken(TransitionResult step) {

    Taken becomes(VirtualClusterState expected) {
      assertThat(step)
          .isInstanceOfSatisfying(
              TransitionResult.Moved.class, moved -> assertThat(moved.state()).isEqualTo(expected));
      return this;
    }

    /** Asserts the expected state with a different hold deadline. */
    Taken becomes(VirtualClusterState expected, Instant until) {
      var other = (Initializing) expected;
      var setUp = (AfterDrain) other.setUp();
      return becomes(
          new Initializing(
              other.generation(),
              other.attempt(),
              new AfterDrain(setUp.retained(), setUp.fallback(), until),
              other.barrier()));
    }

    void by(LifecycleAction... actions) {
      assertThat(step.actions()).isEqualTo(List.of(actions));
    }
  }
}
