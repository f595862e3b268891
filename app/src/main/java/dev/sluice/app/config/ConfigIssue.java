package dev.sluice.app.config;

/**
 * An error or warning in a configuration.
 *
 * @param path the path of the value, such as {@code virtualClusters[0].name}; empty for the whole
 *     document
 * @param line the 1-based line
 * @param column the 1-based column
 * @param message the description, which must not contain secrets
 */
public record ConfigIssue(Severity severity, String path, int line, int column, String message) {

  /** The severity of an issue. A configuration with an error is rejected. */
  public enum Severity {
    ERROR,
    WARNING
  }

  /** Formats the issue as {@code file:line:column: message}, which editors can link to. */
  public String format(String file) {
    var severityPrefix = severity == Severity.WARNING ? "warning: " : "";
    var pathPrefix = path.isEmpty() ? "" : path + ": ";
    return file + ":" + line + ":" + column + ": " + severityPrefix + pathPrefix + message;
  }
}
