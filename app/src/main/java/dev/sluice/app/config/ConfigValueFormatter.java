package dev.sluice.app.config;

import com.fasterxml.jackson.databind.JsonNode;

/** Formats configuration values for error messages. */
final class ConfigValueFormatter {

  private static final int MAX_LENGTH = 60;

  private ConfigValueFormatter() {}

  static String format(JsonNode value) {
    return switch (value.getNodeType()) {
      case OBJECT -> "a mapping";
      case ARRAY -> value.isEmpty() ? "an empty list" : "a list";
      case NULL, MISSING -> "empty";
      case STRING -> "'" + abbreviate(value.asText()) + "'";
      default -> abbreviate(value.asText());
    };
  }

  private static String abbreviate(String text) {
    var line = text.replaceAll("\\s+", " ");
    return line.length() <= MAX_LENGTH ? line : line.substring(0, MAX_LENGTH) + "...";
  }
}
