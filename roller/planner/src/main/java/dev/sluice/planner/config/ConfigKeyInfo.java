package dev.sluice.planner.config;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The definition of a broker config.
 *
 * @param updateMode the level at which the config can be updated dynamically
 * @param defaultValue the default, or null if there is none
 * @param forControllers whether a dedicated controller uses the config
 * @param forBrokers whether a dedicated broker uses the config
 */
public record ConfigKeyInfo(
    ConfigUpdateMode updateMode,
    ValueType valueType,
    @Nullable String defaultValue,
    boolean forControllers,
    boolean forBrokers) {

  public ConfigKeyInfo {
    Objects.requireNonNull(updateMode, "updateMode");
    Objects.requireNonNull(valueType, "valueType");
  }

  /** Determines how values are parsed for comparison. */
  public enum ValueType {
    BOOLEAN,
    NUMBER,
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
        case NUMBER -> numbersEqual(left, right);
        case LIST -> withoutSpaces(left).equals(withoutSpaces(right));
        case TEXT, SECRET -> false;
      };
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
