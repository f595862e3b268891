// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.config;

import java.util.OptionalInt;

/**
 * An error or warning in a configuration.
 *
 * @param path the path of the value, such as {@code virtualClusters[0].name}; empty for the whole
 *     document
 * @param line the 1-based line
 * @param column the 1-based column
 * @param problem the description, which must not contain secrets
 * @param otherLine the line of another value that the description ends by naming, if any
 */
public record ConfigIssue(
    Severity severity, String path, int line, int column, String problem, OptionalInt otherLine) {

  public ConfigIssue(Severity severity, String path, int line, int column, String problem) {
    this(severity, path, line, column, problem, OptionalInt.empty());
  }

  /** The severity of an issue. A configuration with an error is rejected. */
  public enum Severity {
    ERROR,
    WARNING
  }

  /** Returns the description for a reader who has the file, and can look up a line in it. */
  public String message() {
    return otherLine.isPresent() ? problem + " on line " + otherLine.getAsInt() : problem;
  }

  /** Formats the issue as {@code file:line:column: message}, which editors can link to. */
  public String format(String file) {
    var severityPrefix = severity == Severity.WARNING ? "warning: " : "";
    var pathPrefix = path.isEmpty() ? "" : path + ": ";
    return file + ":" + line + ":" + column + ": " + severityPrefix + pathPrefix + message();
  }
}
