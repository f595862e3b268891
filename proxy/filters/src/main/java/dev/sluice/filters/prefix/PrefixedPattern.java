package dev.sluice.filters.prefix;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import java.util.ArrayDeque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Rewrites a tenant's regular expression so that it matches the same names under the prefix and no
 * others. Brokers match patterns against entire names.
 *
 * <p>The pattern is first compiled on its own with RE2/J, which brokers also use. This prevents it
 * from closing the enclosing group and matching other tenants' names.
 */
final class PrefixedPattern {

  /** The maximum pattern length, in characters. */
  static final int MAX_LENGTH = 4_096;

  /** Limits the estimated number of RE2/J instructions for all patterns of one request. */
  private static final int MAX_COST = 20_000;

  private static final int MAX_DEPTH = 100;
  private static final int PATTERN_COST = 20;
  private static final int UNICODE_CLASS_COST = 200;
  private static final java.util.regex.Pattern REPETITION =
      java.util.regex.Pattern.compile("\\{(\\d{1,9})(?:,(\\d{1,9})?)?}");

  private static final String OPEN = "\\E(?:";
  private static final String EMPTY = "(?:)";

  private final String pattern;
  private final StringBuilder out = new StringBuilder();

  private PrefixedPattern(String pattern) {
    this.pattern = pattern;
  }

  /**
   * Returns the pattern to send to the broker.
   *
   * @throws PatternSyntaxException if the pattern is invalid or too expensive to compile
   */
  static String out(Prefix prefix, String pattern) {
    checkCost(List.of(pattern));
    Pattern.compile(pattern);
    var out = "\\Q" + prefix.text() + OPEN + new PrefixedPattern(pattern).unanchored() + ")";
    Pattern.compile(out);
    return out;
  }

  /**
   * Rejects patterns that together are too expensive to compile. RE2/J has no such limit, and
   * expands nested repetitions exponentially.
   */
  static void checkCost(List<String> patterns) {
    long total = 0;
    for (var pattern : patterns) {
      if (pattern.length() > MAX_LENGTH) {
        throw new PatternSyntaxException(
            "a pattern may have at most " + MAX_LENGTH + " characters");
      }
      total = new PrefixedPattern(pattern).addCost(total + PATTERN_COST);
    }
  }

  private long addCost(long initial) {
    var groupStarts = new ArrayDeque<Long>();
    var repetition = REPETITION.matcher(pattern);
    long unicodeClasses = pattern.split("\\\\[pP]", -1).length - 1L;
    long total = initial + pattern.length() + unicodeClasses * UNICODE_CLASS_COST;
    long operand = 0; // The cost of what a repetition at this position would repeat.
    int at = 0;
    while (at < pattern.length() && total <= MAX_COST && groupStarts.size() <= MAX_DEPTH) {
      char c = pattern.charAt(at);
      int end = c == '(' ? groupOpened(at) : elementEnd(at);
      if (c == '(') {
        checkFlags(pattern.substring(at, end));
        if (pattern.charAt(end - 1) != ')') {
          groupStarts.push(total);
        }
      } else if (c == ')' && !groupStarts.isEmpty()) {
        total += 2;
        operand = total - groupStarts.pop();
      } else if (c == '{' && repetition.region(at, pattern.length()).lookingAt()) {
        long count = Long.parseLong(repetition.group(repetition.group(2) == null ? 1 : 2));
        long expanded = (operand + 1) * Math.max(1, count);
        total += expanded - operand;
        operand = expanded;
        end = repetition.end();
      } else if (c == '*' || c == '+' || c == '?') {
        total++;
        operand++;
      } else if (!pattern.startsWith("\\Q\\E", at)) {
        total += c == '[' ? 1 : end - at;
        operand = 1;
      }
      at = end;
    }
    if (total > MAX_COST || groupStarts.size() > MAX_DEPTH) {
      throw new PatternSyntaxException("too complex; use fewer repetitions or groups", pattern);
    }
    return total;
  }

  /** RE2/J loops forever when it folds the case of some characters, such as U+1C80. */
  private void checkFlags(String groupOpening) {
    if (groupOpening.contains("i")
        && !groupOpening.endsWith(">")
        && (pattern.contains("\\x{") || pattern.chars().anyMatch(c -> c > 0x7f))) {
      throw new PatternSyntaxException("a case-insensitive pattern must be ASCII", pattern);
    }
  }

  /** Returns the pattern without the prefix, or null if it does not belong to the tenant. */
  static @Nullable String in(Prefix prefix, @Nullable String pattern) {
    var open = "\\Q" + prefix.text() + OPEN;
    return pattern != null && pattern.startsWith(open) && pattern.endsWith(")")
        ? pattern.substring(open.length(), pattern.length() - 1)
        : null;
  }

  /**
   * Leading anchors cannot match after the prefix, and are redundant when entire names are matched.
   */
  private String unanchored() {
    alternatives(0, true);
    return out.toString();
  }

  /**
   * Copies alternatives up to the end of the enclosing group.
   *
   * @param first whether the alternatives are at the start of the pattern
   * @return the index after the last copied character
   */
  private int alternatives(int from, boolean first) {
    int at = from;
    boolean beginning = first;
    while (at < pattern.length() && pattern.charAt(at) != ')') {
      char c = pattern.charAt(at);
      if (beginning && anchorLength(at) > 0) {
        out.append(EMPTY);
        at += anchorLength(at);
      } else if (c == '|') {
        at = copy(at, at + 1);
        beginning = first;
      } else if (c == '(') {
        int inside = copy(at, groupOpened(at));
        boolean flagsOnly = out.charAt(out.length() - 1) == ')';
        at = flagsOnly ? inside : closed(alternatives(inside, beginning));
        beginning = beginning && flagsOnly;
      } else {
        at = copy(at, elementEnd(at));
        beginning = false;
      }
    }
    return at;
  }

  private int closed(int at) {
    return at < pattern.length() ? copy(at, at + 1) : at;
  }

  private int anchorLength(int at) {
    if (pattern.charAt(at) == '^') {
      return 1;
    }
    return pattern.startsWith("\\A", at) ? 2 : 0;
  }

  /**
   * Returns the index after {@code (}, {@code (?:}, {@code (?i:}, {@code (?P<name>} or {@code
   * (?i)}.
   */
  private int groupOpened(int at) {
    if (!pattern.startsWith("(?", at)) {
      return at + 1;
    }
    int end = at + 2;
    while (end < pattern.length() && ":)>".indexOf(pattern.charAt(end)) < 0) {
      end++;
    }
    return Math.min(end + 1, pattern.length());
  }

  /** Returns the index after a character, escape sequence, character class or quoted literal. */
  private int elementEnd(int at) {
    if (pattern.startsWith("\\Q", at)) {
      int end = pattern.indexOf("\\E", at);
      return end < 0 ? pattern.length() : end + 2;
    }
    return switch (pattern.charAt(at)) {
      case '\\' -> Math.min(at + 2, pattern.length());
      case '[' -> classEnd(at);
      default -> at + 1;
    };
  }

  private int classEnd(int at) {
    int end = at + 1;
    if (pattern.startsWith("^", end)) {
      end++;
    }
    int first = end;
    if (pattern.startsWith("]", end)) {
      end++;
    }
    while (end < pattern.length() && pattern.charAt(end) != ']') {
      if (end > first && pattern.startsWith("-[:", end)) {
        // RE2/J may read the bracket as the end of a range, and then ends the class elsewhere.
        throw new PatternSyntaxException("ambiguous character class; escape the '-'", pattern);
      }
      end = classElementEnd(end);
    }
    return Math.min(end + 1, pattern.length());
  }

  private int classElementEnd(int at) {
    if (pattern.startsWith("[:", at)) {
      int end = pattern.indexOf(":]", at);
      return end < 0 ? at + 1 : end + 2;
    }
    return Math.min(at + (pattern.charAt(at) == '\\' ? 2 : 1), pattern.length());
  }

  private int copy(int from, int to) {
    out.append(pattern, from, to);
    return to;
  }
}
