// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.config;

import dev.sluice.app.config.ConfigIssue.Severity;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;

/** Collects the issues of one document with their source positions. */
public final class ConfigIssues {

  /** A 1-based line and column. */
  record Position(int line, int column) {
    static final Position START = new Position(1, 1);
  }

  /**
   * Shorter environment values, such as ports and flags, are not redacted because they would match
   * unrelated parts of a message.
   */
  private static final int MIN_REDACTED_LENGTH = 6;

  private final Map<String, Position> positions;
  private final List<ConfigIssue> issues = new ArrayList<>();
  private final Set<String> errorPaths = new HashSet<>();

  /** Maps environment values to their placeholders, longest value first. */
  private final Map<String, String> redactions =
      new TreeMap<>(Comparator.comparingInt(String::length).reversed().thenComparing(text -> text));

  /**
   * Creates an empty collection.
   *
   * @param positions a live map from value path to position
   */
  ConfigIssues(Map<String, Position> positions) {
    this.positions = positions;
  }

  public void error(String path, String message) {
    error(path, positionOf(path), message);
  }

  void error(String path, Position position, String message) {
    errorPaths.add(path);
    add(Severity.ERROR, path, position, message, OptionalInt.empty());
  }

  void conflict(String path, String message, int otherLine) {
    errorPaths.add(path);
    add(Severity.ERROR, path, positionOf(path), message, OptionalInt.of(otherLine));
  }

  void warning(String path, String message) {
    add(Severity.WARNING, path, positionOf(path), message, OptionalInt.empty());
  }

  /**
   * Replaces an environment value, which may be a secret, with its placeholder in all later
   * messages.
   */
  void redact(String value, String placeholder) {
    if (value.length() >= MIN_REDACTED_LENGTH) {
      redactions.putIfAbsent(value, placeholder);
    }
  }

  int lineOf(String path) {
    return positionOf(path).line();
  }

  boolean hasErrorAt(String path) {
    return errorPaths.contains(path);
  }

  public boolean hasErrors() {
    return !errorPaths.isEmpty();
  }

  /** Returns the distinct issues in document order. */
  public List<ConfigIssue> sorted() {
    return issues.stream()
        .distinct()
        .sorted(Comparator.comparingInt(ConfigIssue::line).thenComparingInt(ConfigIssue::column))
        .toList();
  }

  private Position positionOf(String path) {
    return positions.getOrDefault(path, Position.START);
  }

  private void add(
      Severity severity, String path, Position position, String message, OptionalInt otherLine) {
    var redacted = message;
    for (var redaction : redactions.entrySet()) {
      redacted = redacted.replace(redaction.getKey(), redaction.getValue());
    }
    issues.add(
        new ConfigIssue(severity, path, position.line(), position.column(), redacted, otherLine));
  }
}
