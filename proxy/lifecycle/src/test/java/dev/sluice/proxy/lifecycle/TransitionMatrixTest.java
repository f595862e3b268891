// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Compares the result of every state and event combination with a golden file. */
class TransitionMatrixTest {

  private static final Path EXPECTED =
      Path.of("src/test/resources/dev/sluice/proxy/lifecycle/expected-transitions.txt");

  @Test
  void shouldMatchExpectedResultForEveryStateAndEvent() throws IOException {
    if (Boolean.getBoolean("generate")) {
      Files.write(EXPECTED, actualResults());
    }
    assertThat(actualResults()).containsExactlyElementsOf(Files.readAllLines(EXPECTED));
  }

  @Test
  void shouldHaveSampleOfEveryStateAndEvent() {
    assertThat(LifecycleSamples.states().values().stream().<Class<?>>map(Object::getClass))
        .containsAll(subtypesOf(VirtualClusterState.class));
    assertThat(LifecycleSamples.events().values().stream().<Class<?>>map(Object::getClass))
        .containsAll(subtypesOf(LifecycleEvent.class));
  }

  @Test
  void shouldBeDeterministic() {
    forEachPair(
        (state, event) ->
            assertThat(LifecycleStateMachine.handle(state, event))
                .isEqualTo(LifecycleStateMachine.handle(state, event)));
  }

  @Test
  void shouldEndEveryReasonMessageWithPeriod() {
    forEachPair(
        (state, event) ->
            assertThat(LifecycleStateMachine.handle(state, event).reason().message())
                .endsWith("."));
  }

  /** {@code docs/proxy/lifecycle.md} lists those that lead to another state. */
  @Test
  void shouldOnlyMakeDocumentedTransitions() {
    assertThat(
            TransitionEdge.all().stream().map(edge -> kind(edge.from()) + " -> " + kind(edge.to())))
        .containsOnly(
            "initializing -> serving",
            "initializing -> failed",
            "initializing -> initializing",
            "initializing -> stopped",
            "serving -> serving",
            "serving -> draining",
            "draining -> initializing",
            "draining -> stopped",
            "draining -> draining",
            "failed -> initializing",
            "failed -> stopped");
  }

  @Test
  void shouldNeverStopDuringReload() {
    assertThat(TransitionEdge.all())
        .noneMatch(edge -> edge.from().equals("draining (reload)") && edge.to().equals("stopped"));
  }

  private interface PairAssertion {
    void check(VirtualClusterState state, LifecycleEvent event);
  }

  private static void forEachPair(PairAssertion assertion) {
    for (var state : LifecycleSamples.states().values()) {
      for (var event : LifecycleSamples.events().values()) {
        assertion.check(state, event);
      }
    }
  }

  private static List<String> actualResults() {
    var lines = new ArrayList<String>();
    LifecycleSamples.states()
        .forEach(
            (name, state) -> {
              lines.add(name);
              LifecycleSamples.events()
                  .forEach(
                      (event, value) ->
                          lines.add("  " + event + ": " + describeResult(state, value)));
            });
    return lines;
  }

  private static String describeResult(VirtualClusterState state, LifecycleEvent event) {
    var result = LifecycleStateMachine.handle(state, event);
    String label =
        switch (result) {
          case TransitionResult.Transitioned transitioned ->
              "-> " + TransitionEdge.label(transitioned.state());
          case TransitionResult.Updated _ -> "updated";
          case TransitionResult.Ignored _ -> "ignored";
          case TransitionResult.Rejected _ -> "rejected";
        };
    var actions =
        result.actions().stream().map(action -> action.getClass().getSimpleName()).toList();
    return label + " " + result.reason().code().label() + (actions.isEmpty() ? "" : " " + actions);
  }

  private static String kind(String label) {
    return label.replaceAll(" .*", "");
  }

  private static List<Class<?>> subtypesOf(Class<?> sealedType) {
    return Stream.of(sealedType.getPermittedSubclasses()).<Class<?>>map(kind -> kind).toList();
  }
}
