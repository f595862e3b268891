package dev.sluice.planner.config;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The definition of a broker config.
 *
 * @param scope the level at which the config can be updated dynamically
 * @param defaultValue the default, or null if there is none
 * @param forControllers whether a dedicated controller uses the config
 * @param forBrokers whether a dedicated broker uses the config
 */
public record ConfigKeyInfo(
    ConfigUpdateMode scope,
    Form form,
    @Nullable String defaultValue,
    boolean forControllers,
    boolean forBrokers) {

  public ConfigKeyInfo {
    Objects.requireNonNull(scope, "scope");
    Objects.requireNonNull(form, "form");
  }

  /** Determines how values are parsed for comparison. */
  public enum Form {
    BOOLEAN,
    NUMBER,
    LIST,
    TEXT,
    /** A sensitive value. Kafka does not return it, and it is never compared or printed. */
    SECRET;

    /**
     * Returns whether two strings denote the same value, such as {@code 1.024E8} and {@code
     * 102400000}.
     */
    boolean same(String one, String other) {
      String left = one.strip();
      String right = other.strip();
      if (left.equals(right)) {
        return true;
      }
      return switch (this) {
        case BOOLEAN -> left.equalsIgnoreCase(right);
        case NUMBER -> sameNumber(left, right);
        case LIST -> withoutSpaces(left).equals(withoutSpaces(right));
        case TEXT, SECRET -> false;
      };
    }

    private static boolean sameNumber(String left, String right) {
      try {
        boolean whole = isWhole(left) && isWhole(right);
        return whole
            ? Long.parseLong(left) == Long.parseLong(right)
            : Double.compare(Double.parseDouble(left), Double.parseDouble(right)) == 0;
      } catch (NumberFormatException _) {
        return false; // The strings differ and are not both numbers.
      }
    }

    private static boolean isWhole(String text) {
      return text.chars().allMatch(c -> c == '-' || c == '+' || (c >= '0' && c <= '9'));
    }

    private static String withoutSpaces(String list) {
      return list.replaceAll("\\s*,\\s*", ",");
    }
  }
}
