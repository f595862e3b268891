// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.config;

import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The definition of a broker config.
 *
 * @param defaultValue the default, or null if there is none
 */
public record ConfigKeyInfo(ValueType valueType, @Nullable String defaultValue) {

  public ConfigKeyInfo {
    Objects.requireNonNull(valueType, "valueType");
  }

  ConfigKeyInfo withDefault(@Nullable String value) {
    return new ConfigKeyInfo(valueType, value);
  }

  /** Determines how values are parsed for comparison. */
  public enum ValueType {
    BOOLEAN,
    SHORT,
    INT,
    LONG,
    DOUBLE,
    LIST,
    TEXT,
    /** A sensitive value. Kafka does not return it, and it is never printed. */
    SECRET;

    /**
     * Returns whether two strings denote the same value, such as {@code 1.024E8} and {@code
     * 102400000}.
     */
    boolean isEquivalent(String first, String second) {
      String left = first.strip();
      String right = second.strip();
      if (left.equals(right)) {
        return true;
      }
      return switch (this) {
        case BOOLEAN -> left.equalsIgnoreCase(right);
        case SHORT, INT, LONG, DOUBLE -> numbersEqual(left, right);
        case LIST -> withoutSpaces(left).equals(withoutSpaces(right));
        case TEXT, SECRET -> false;
      };
    }

    /**
     * Returns what Kafka expects instead of the value, or empty if Kafka can parse the value
     * (ConfigDef.parseType).
     */
    Optional<String> findUnmetExpectation(String value) {
      return switch (this) {
        case BOOLEAN -> findBooleanError(value);
        case SHORT -> findNumberError(value, Short::valueOf, "a 16-bit integer");
        case INT -> findNumberError(value, Integer::valueOf, "a 32-bit integer");
        case LONG -> findNumberError(value, Long::valueOf, "a 64-bit integer");
        case DOUBLE -> findNumberError(value, Double::valueOf, "a number");
        case LIST, TEXT, SECRET -> Optional.empty();
      };
    }

    private static Optional<String> findBooleanError(String value) {
      boolean valid = value.equalsIgnoreCase("true") || value.equalsIgnoreCase("false");
      return valid ? Optional.empty() : Optional.of("true or false");
    }

    private static Optional<String> findNumberError(
        String value, Function<String, Number> parser, String type) {
      try {
        var _ = parser.apply(value);
        return Optional.empty();
      } catch (NumberFormatException _) {
        return Optional.of(type + " without a unit");
      }
    }

    private static boolean numbersEqual(String left, String right) {
      try {
        boolean integers = isInteger(left) && isInteger(right);
        return integers
            ? Long.parseLong(left) == Long.parseLong(right)
            : Double.compare(Double.parseDouble(left), Double.parseDouble(right)) == 0;
      } catch (NumberFormatException _) {
        return false; // The strings differ and are not both numbers.
      }
    }

    private static boolean isInteger(String text) {
      return text.chars().allMatch(c -> c == '-' || c == '+' || (c >= '0' && c <= '9'));
    }

    private static String withoutSpaces(String list) {
      return list.replaceAll("\\s*,\\s*", ",");
    }
  }
}
