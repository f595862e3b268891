package dev.sluice.lifecycle.quiesce;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Checks every state and event combination and verifies {@code docs/reference/quiescing.md}. Run
 * with {@code -Dgenerate=true} to regenerate the page.
 */
class QuiesceMatrixTest {

  private static final Path PAGE = Path.of("../..", "docs/reference/quiescing.md");
  private static final String COMMAND =
      "mvn -Pquick -pl proxy/lifecycle test -Dtest='QuiesceMatrix*' -Dgenerate=true";

  @Test
  void shouldMatchGeneratedPage() throws IOException {
    var text = renderPage();
    if (Boolean.getBoolean("generate")) {
      Files.writeString(PAGE, text);
    }
    assertThat(Files.exists(PAGE) ? Files.readString(PAGE) : "")
        .as("docs/reference/quiescing.md differs from the code; to write it anew:%n  %s%n", COMMAND)
        .isEqualTo(text);
  }

  @Test
  void shouldHaveSampleOfEveryPhaseAndEvent() {
    assertThat(QuiesceSamples.states().values().stream().map(QuiesceState::phase))
        .contains(QuiescePhase.values());
    assertThat(QuiesceSamples.events().stream().<Class<?>>map(QuiesceEvent::getClass))
        .containsAll(Stream.<Class<?>>of(QuiesceEvent.class.getPermittedSubclasses()).toList());
  }

  @Test
  void shouldBeDeterministic() {
    forEachPair(
        (state, event, result) ->
            assertThat(QuiesceStateMachine.handle(state, event)).isEqualTo(result));
  }

  @Test
  void shouldRouteRequestInFirstAction() {
    forEachPair(
        (_, event, result) -> {
          if (event instanceof QuiesceEvent.RequestRead
              || event instanceof QuiesceEvent.AcksZeroRead) {
            assertThat(result.actions().getFirst())
                .isInstanceOfAny(
                    QuiesceAction.Forward.class,
                    QuiesceAction.Hold.class,
                    QuiesceAction.Defer.class,
                    QuiesceAction.Discard.class);
          }
        });
  }

  @Test
  void shouldRouteResponseInFirstAction() {
    forEachPair(
        (_, event, result) -> {
          if (event instanceof QuiesceEvent.ResponseReceived) {
            assertThat(actionsExceptStopReading(result).getFirst())
                .isInstanceOfAny(
                    QuiesceAction.ForwardResponse.class,
                    QuiesceAction.ThrottleResponse.class,
                    QuiesceAction.DropResponse.class);
          }
        });
  }

  @Test
  void shouldNeverLeaveClosedState() {
    forEachPair(
        (state, _, result) -> {
          if (state.phase() == QuiescePhase.CLOSED) {
            assertThat(result.state()).isEqualTo(state);
          }
        });
  }

  @Test
  void shouldEndEveryReasonMessageWithPeriod() {
    assertThat(QuiesceReason.values()).allMatch(reason -> reason.message().endsWith("."));
  }

  private interface PairVisitor {
    void visit(QuiesceState state, QuiesceEvent event, QuiesceResult result);
  }

  private static void forEachPair(PairVisitor visitor) {
    for (var state : QuiesceSamples.states().values()) {
      for (var event : QuiesceSamples.events()) {
        visitor.visit(state, event, QuiesceStateMachine.handle(state, event));
      }
    }
  }

  private static List<QuiesceAction> actionsExceptStopReading(QuiesceResult result) {
    return result.actions().stream()
        .filter(action -> !(action instanceof QuiesceAction.StopReading))
        .toList();
  }

  private static String renderPage() {
    return String.join(
            "\n",
            "# How a connection goes quiet",
            "",
            "Written by `QuiesceMatrixTest` from `QuiesceStateMachine.handle`: do not edit. What it is for is in"
                + " the documentation of the package `dev.sluice.lifecycle.quiesce`.",
            "",
            "## Diagram",
            "",
            "```mermaid",
            diagram(),
            "```",
            "",
            "## Every event in every phase",
            "",
            "What the shell is told to do; rings are left out. Several answers: they depend on the"
                + " facts of the state.",
            "",
            table(),
            "## Reasons",
            "",
            "| reason | |",
            "| --- | --- |",
            Stream.of(QuiesceReason.values())
                .map(reason -> "| `" + reason.label() + "` | " + reason.message() + " |")
                .collect(Collectors.joining("\n")))
        + "\n";
  }

  private static String diagram() {
    SortedMap<String, SortedSet<String>> edges = new TreeMap<>();
    forEachPair(
        (state, _, result) -> {
          if (state.phase() != result.state().phase()) {
            edges
                .computeIfAbsent(
                    id(state.phase()) + " --> " + id(result.state().phase()), _ -> new TreeSet<>())
                .add(result.reason().label());
          }
        });
    var lines = new ArrayList<>(List.of("stateDiagram-v2", "    [*] --> open"));
    edges.forEach(
        (edge, reasons) -> lines.add("    " + edge + ": " + String.join("<br>", reasons)));
    lines.add("    closed --> [*]");
    return String.join("\n", lines);
  }

  private static String table() {
    var results =
        new EnumMap<QuiescePhase, SortedMap<String, SortedSet<String>>>(QuiescePhase.class);
    forEachPair(
        (state, event, result) ->
            results
                .computeIfAbsent(state.phase(), _ -> new TreeMap<>())
                .computeIfAbsent(displayName(event), _ -> new TreeSet<>())
                .add(describeResult(state, result)));
    var text = new StringBuilder();
    results.forEach(
        (phase, rows) -> {
          text.append("### ")
              .append(phase.label())
              .append("\n\n| event | answers |\n| --- | --- |\n");
          rows.forEach((event, cell) -> text.append(row(event, cell)));
          text.append('\n');
        });
    return text.toString();
  }

  private static String row(String event, SortedSet<String> cell) {
    return "| " + event + " | " + String.join(" *or* ", cell) + " |\n";
  }

  private static String describeResult(QuiesceState before, QuiesceResult result) {
    var parts = new ArrayList<String>();
    result.actions().stream()
        .filter(action -> !(action instanceof QuiesceAction.ScheduleTimer))
        .forEach(action -> parts.add(displayName(action)));
    if (before.phase() != result.state().phase()) {
      parts.add("**" + result.state().phase().label() + "**");
    }
    return parts.isEmpty() ? "noted" : String.join(", ", parts);
  }

  private static String id(QuiescePhase phase) {
    return phase.label().replace(' ', '_');
  }

  private static String displayName(Object value) {
    return value
        .getClass()
        .getSimpleName()
        .replaceAll("(?<=[a-z])(?=[A-Z])", " ")
        .toLowerCase(Locale.ROOT);
  }
}
