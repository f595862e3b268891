package dev.sluice.app.configuration;

import dev.sluice.app.configuration.ConfigIssue.Severity;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Collects the issues of one document with their source positions. */
final class ConfigIssues {

  /** A 1-based line and column. */
  record Position(int line, int column) {
    static final Position START = new Position(1, 1);
  }

  /**
   * Shorter environment values, such as ports and flags, are not redacted because they would match
   * unrelated parts of a message.
   */
  private static final int SHORTEST_CONCEALED = 6;

  private final Map<String, Position> positions;
  private final List<ConfigIssue> found = new ArrayList<>();

  /** Maps environment values to their placeholders, longest value first. */
  private final Map<String, String> concealed =
      new TreeMap<>(Comparator.comparingInt(String::length).reversed().thenComparing(text -> text));

  /**
   * Creates an empty collection.
   *
   * @param positions a live map from value path to position
   */
  ConfigIssues(Map<String, Position> positions) {
    this.positions = positions;
  }

  void error(String path, String message) {
    add(Severity.ERROR, path, at(path), message);
  }

  void error(String path, Position position, String message) {
    add(Severity.ERROR, path, position, message);
  }

  void warning(String path, String message) {
    add(Severity.WARNING, path, at(path), message);
  }

  /**
   * Replaces an environment value, which may be a secret, with its placeholder in all later
   * messages.
   */
  void conceal(String value, String written) {
    if (value.length() >= SHORTEST_CONCEALED) {
      concealed.putIfAbsent(value, written);
    }
  }

  int lineOf(String path) {
    return at(path).line();
  }

  boolean anyErrorAt(String path) {
    return found.stream().anyMatch(f -> f.severity() == Severity.ERROR && f.path().equals(path));
  }

  boolean anyError() {
    return found.stream().anyMatch(f -> f.severity() == Severity.ERROR);
  }

  /** Returns the distinct issues in document order. */
  List<ConfigIssue> inOrder() {
    return found.stream()
        .distinct()
        .sorted(Comparator.comparingInt(ConfigIssue::line).thenComparingInt(ConfigIssue::column))
        .toList();
  }

  private Position at(String path) {
    return positions.getOrDefault(path, Position.START);
  }

  private void add(Severity severity, String path, Position position, String message) {
    var shown = message;
    for (var one : concealed.entrySet()) {
      shown = shown.replace(one.getKey(), one.getValue());
    }
    found.add(new ConfigIssue(severity, path, position.line(), position.column(), shown));
  }
}
