package dev.sluice.architecture;

import dev.sluice.lifecycle.LifecycleAction;
import dev.sluice.lifecycle.LifecycleEvent;
import dev.sluice.lifecycle.LifecycleSamples;
import dev.sluice.lifecycle.LifecycleStateMachine;
import dev.sluice.lifecycle.TransitionEdge;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterState;
import dev.sluice.lifecycle.VirtualClusterState.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Renders {@code docs/reference/lifecycle.md} by applying every sample event to every sample state.
 */
final class LifecyclePageGenerator {

  private LifecyclePageGenerator() {}

  static String render() {
    return String.join(
            "\n",
            "# The transitions of a virtual cluster",
            "",
            "Written by `GeneratedDocsTest` from `LifecycleStateMachine.handle`: do not edit.",
            "",
            "## Diagram",
            "",
            "```mermaid",
            diagram(),
            "```",
            "",
            "## Transitions",
            "",
            "Each is an entry in the history. The actions are obeyed in this order.",
            "",
            "| from | event | to | reason | actions |",
            "| --- | --- | --- | --- | --- |",
            transitions(),
            "",
            "## Every event in every state",
            "",
            "*updated*: a fact within the state changes, no entry in the history. *ignored*: a benign"
                + " race, nothing changes. *rejected*: not possible now (409), nothing changes."
                + " Several answers: they depend on the facts of the state.",
            "",
            header(),
            "|" + " --- |".repeat(Kind.values().length + 1),
            matrix())
        + "\n";
  }

  private static String diagram() {
    var labels = new TreeMap<String, SortedSet<String>>();
    for (var edge : TransitionEdge.all()) {
      labels
          .computeIfAbsent(kind(edge.from()) + " --> " + kind(edge.to()), _ -> new TreeSet<>())
          .add(edge.code().label());
    }
    var lines = new ArrayList<>(List.of("stateDiagram-v2", "    [*] --> initializing"));
    labels.forEach((edge, codes) -> lines.add("    " + edge + ": " + String.join("<br>", codes)));
    lines.add("    stopped --> [*]");
    return String.join("\n", lines);
  }

  private static String transitions() {
    SortedMap<TransitionEdge, SortedMap<String, SortedSet<String>>> rows = new TreeMap<>();
    forEachPair(
        (state, event, result) ->
            TransitionEdge.of(state, result)
                .ifPresent(
                    edge ->
                        rows.computeIfAbsent(edge, _ -> new TreeMap<>())
                            .computeIfAbsent(name(event), _ -> new TreeSet<>())
                            .add(actions(result))));
    return rows.entrySet().stream()
        .flatMap(row -> row.getValue().entrySet().stream().map(event -> line(row.getKey(), event)))
        .collect(Collectors.joining("\n"));
  }

  private static String line(TransitionEdge edge, Map.Entry<String, SortedSet<String>> event) {
    return "| %s | %s | %s | `%s` | %s |"
        .formatted(
            edge.from(),
            event.getKey(),
            edge.to(),
            edge.code().label(),
            String.join(" *or* ", event.getValue()));
  }

  private static String header() {
    var cells = new ArrayList<>(List.of("event"));
    for (var kind : Kind.values()) {
      cells.add(kind.label());
    }
    return "| " + String.join(" | ", cells) + " |";
  }

  private static String matrix() {
    SortedMap<String, SortedMap<Kind, SortedSet<String>>> results = new TreeMap<>();
    forEachPair(
        (state, event, result) ->
            results
                .computeIfAbsent(name(event), _ -> new TreeMap<>())
                .computeIfAbsent(state.kind(), _ -> new TreeSet<>())
                .add(describeResult(result)));
    return results.entrySet().stream()
        .map(
            row ->
                "| "
                    + row.getKey()
                    + " | "
                    + row.getValue().values().stream()
                        .map(cell -> String.join(", ", cell))
                        .collect(Collectors.joining(" | "))
                    + " |")
        .collect(Collectors.joining("\n"));
  }

  private interface PairVisitor {
    void visit(VirtualClusterState state, LifecycleEvent event, TransitionResult result);
  }

  private static void forEachPair(PairVisitor visitor) {
    for (var state : LifecycleSamples.states().values()) {
      for (var event : LifecycleSamples.events().values()) {
        visitor.visit(state, event, LifecycleStateMachine.handle(state, event));
      }
    }
  }

  private static String describeResult(TransitionResult result) {
    return switch (result) {
      case TransitionResult.Transitioned transitioned ->
          "**" + transitioned.state().kind().label() + "**";
      case TransitionResult.Updated _ -> "updated";
      case TransitionResult.Ignored _ -> "ignored";
      case TransitionResult.Rejected _ -> "rejected";
    };
  }

  private static String actions(TransitionResult result) {
    return result.actions().isEmpty()
        ? "none"
        : result.actions().stream()
            .map(LifecyclePageGenerator::name)
            .collect(Collectors.joining(", "));
  }

  private static String name(LifecycleEvent event) {
    return splitCamelCase(event.getClass().getSimpleName());
  }

  private static String name(LifecycleAction action) {
    return splitCamelCase(action.getClass().getSimpleName());
  }

  private static String splitCamelCase(String camelCase) {
    return camelCase.replaceAll("(?<=[a-z])(?=[A-Z])", " ").toLowerCase(Locale.ROOT);
  }

  private static String kind(String label) {
    return label.replaceAll(" .*", "");
  }
}
