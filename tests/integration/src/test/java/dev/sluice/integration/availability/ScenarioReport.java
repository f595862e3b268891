package dev.sluice.integration.availability;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Writes the results of a scenario as {@code report.md} and {@code report.json}. */
final class ScenarioReport {

  private ScenarioReport() {}

  /** Writes both files and returns the Markdown. */
  static String write(Path directory, ScenarioResult result, List<String> violations)
      throws IOException {
    new ObjectMapper()
        .writerWithDefaultPrettyPrinter()
        .writeValue(
            directory.resolve("report.json").toFile(),
            new TreeMap<>(Map.of("result", result, "violations", violations)));
    var lines = new ArrayList<String>();
    lines.add("## %s: %d events%n".formatted(directory.getFileName(), result.events()));
    if (result.scenario() == ScenarioType.FIRST_CONNECTION) {
      addFirstResponses(lines, result);
    } else {
      addClients(lines, result);
      addConnections(lines, result);
    }
    result.skipped().forEach(client -> lines.add("* Skipped: " + client));
    violations.forEach(violation -> lines.add("* Violated: " + violation));
    var markdown = String.join("\n", lines) + "\n";
    Files.writeString(directory.resolve("report.md"), markdown);
    return markdown;
  }

  private static void addFirstResponses(List<String> lines, ScenarioResult result) {
    addHeader(lines, "First response (ms)", "Limit (ms)");
    for (long ms : result.firstResponsesMs()) {
      lines.add(row(ms, verdict(ms, AcceptanceCriteria.MAX_FIRST_RESPONSE_MS)));
    }
    lines.add("");
  }

  private static void addClients(List<String> lines, ScenarioResult result) {
    addHeader(
        lines,
        "Client",
        "Records",
        "Lost",
        "Duplicated",
        "Reordered",
        "Rebalances",
        "Application errors",
        "Canceled requests",
        "Longest pause (ms)",
        "Baseline (ms)",
        "Limit (ms)");
    for (var client : result.clients()) {
      lines.add(
          row(
              client.title(),
              client.records(),
              client.lost(),
              client.duplicated(),
              client.reordered(),
              client.rebalances(),
              counts(client.errors()),
              client.usesJava() ? counts(client.canceledRequests()) : "-",
              client.longestPauseMs(),
              client.baselinePauseMs(),
              AcceptanceCriteria.maxPauseMs(result.scenario(), client)
                  .map(limit -> verdict(client.longestPauseMs(), limit))
                  .orElse("-")));
    }
    lines.add("");
  }

  private static void addConnections(List<String> lines, ScenarioResult result) {
    addHeader(
        lines,
        "Probe connections",
        "Refused",
        "Unanswered",
        "Forced",
        "Late",
        "Longest drain (ms)",
        "Limit (ms)");
    boolean drained = !result.drains().isEmpty();
    lines.add(
        row(
            result.connections().probes(),
            result.connections().refused(),
            result.connections().unanswered(),
            drained ? result.forcedConnections() : "-",
            drained ? result.lateConnections() : "-",
            drained ? result.longestDrainMs() : "-",
            drained ? verdict(result.longestDrainMs(), AcceptanceCriteria.MAX_DRAIN_MS) : "-"));
    lines.add("");
  }

  private static String verdict(long value, long limit) {
    return limit + (value <= limit ? ", met" : ", **missed**");
  }

  private static String counts(Map<String, Long> counts) {
    return counts.isEmpty()
        ? "0"
        : counts.entrySet().stream()
            .map(entry -> entry.getValue() + " × " + entry.getKey().replace("|", "\\|"))
            .collect(Collectors.joining("; "));
  }

  private static void addHeader(List<String> lines, String... titles) {
    lines.add(row((Object[]) titles));
    lines.add("|" + " --- |".repeat(titles.length));
  }

  private static String row(Object... cells) {
    return Stream.of(cells).map(String::valueOf).collect(Collectors.joining(" | ", "| ", " |"));
  }
}
