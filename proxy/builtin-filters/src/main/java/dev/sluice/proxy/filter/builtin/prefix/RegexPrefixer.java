// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.prefix;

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
final class RegexPrefixer {

  /** The maximum pattern length, in characters. */
  static final int MAX_LENGTH = 4_096;

  /** Limits the estimated number of RE2/J instructions for all patterns of one request. */
  private static final int MAX_COST = 20_000;

  private static final int MAX_DEPTH = 100;
  private static final int PATTERN_COST = 20;
  private static final int UNICODE_CLASS_COST = 200;
  private static final java.util.regex.Pattern REPETITION =
      java.util.regex.Pattern.compile("\\{(\\d{1,9})(?:,(\\d{1,9})?)?}");

  private static final String GROUP_START = "\\E(?:";
  private static final String EMPTY_GROUP = "(?:)";

  private final String pattern;
  private final StringBuilder out = new StringBuilder();

  private RegexPrefixer(String pattern) {
    this.pattern = pattern;
  }

  /**
   * Returns the pattern to send to the broker.
   *
   * @throws PatternSyntaxException if the pattern is invalid or too expensive to compile
   */
  static String toBroker(TenantPrefix prefix, String pattern) {
    checkCost(List.of(pattern));
    Pattern.compile(pattern);
    var prefixed =
        "\\Q"
            + prefix.value()
            + GROUP_START
            + new RegexPrefixer(pattern).removeLeadingAnchors()
            + ")";
    Pattern.compile(prefixed);
    return prefixed;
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
      total = new RegexPrefixer(pattern).addCost(total + PATTERN_COST);
    }
  }

  private long addCost(long initial) {
    var groupStarts = new ArrayDeque<Long>();
    var repetition = REPETITION.matcher(pattern);
    long unicodeClasses = pattern.split("\\\\[pP]", -1).length - 1L;
    long total = initial + pattern.length() + unicodeClasses * UNICODE_CLASS_COST;
    long operand = 0; // The cost of what a repetition at this position would repeat.
    int index = 0;
    while (index < pattern.length() && total <= MAX_COST && groupStarts.size() <= MAX_DEPTH) {
      char c = pattern.charAt(index);
      int end = c == '(' ? groupOpeningEnd(index) : elementEnd(index);
      if (c == '(') {
        checkFlags(pattern.substring(index, end));
        if (pattern.charAt(end - 1) != ')') {
          groupStarts.push(total);
        }
      } else if (c == ')' && !groupStarts.isEmpty()) {
        total += 2;
        operand = total - groupStarts.pop();
      } else if (c == '{' && repetition.region(index, pattern.length()).lookingAt()) {
        long count = Long.parseLong(repetition.group(repetition.group(2) == null ? 1 : 2));
        long expanded = (operand + 1) * Math.max(1, count);
        total += expanded - operand;
        operand = expanded;
        end = repetition.end();
      } else if (c == '*' || c == '+' || c == '?') {
        total++;
        operand++;
      } else if (!pattern.startsWith("\\Q\\E", index)) {
        total += c == '[' ? 1 : end - index;
        operand = 1;
      }
      index = end;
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
  static @Nullable String toClient(TenantPrefix prefix, @Nullable String pattern) {
    var head = "\\Q" + prefix.value() + GROUP_START;
    return pattern != null && pattern.startsWith(head) && pattern.endsWith(")")
        ? pattern.substring(head.length(), pattern.length() - 1)
        : null;
  }

  /**
   * Leading anchors cannot match after the prefix, and are redundant when entire names are matched.
   */
  private String removeLeadingAnchors() {
    copyAlternatives(0, true);
    return out.toString();
  }

  /**
   * Copies alternatives up to the end of the enclosing group.
   *
   * @param leading whether the alternatives are at the start of the pattern
   * @return the index after the last copied character
   */
  private int copyAlternatives(int from, boolean leading) {
    int index = from;
    boolean atStart = leading;
    while (index < pattern.length() && pattern.charAt(index) != ')') {
      char c = pattern.charAt(index);
      if (atStart && anchorLength(index) > 0) {
        out.append(EMPTY_GROUP);
        index += anchorLength(index);
      } else if (c == '|') {
        index = copy(index, index + 1);
        atStart = leading;
      } else if (c == '(') {
        int bodyStart = copy(index, groupOpeningEnd(index));
        boolean flagsOnly = out.charAt(out.length() - 1) == ')';
        index =
            flagsOnly ? bodyStart : copyClosingParenthesis(copyAlternatives(bodyStart, atStart));
        atStart = atStart && flagsOnly;
      } else {
        index = copy(index, elementEnd(index));
        atStart = false;
      }
    }
    return index;
  }

  private int copyClosingParenthesis(int index) {
    return index < pattern.length() ? copy(index, index + 1) : index;
  }

  private int anchorLength(int index) {
    if (pattern.charAt(index) == '^') {
      return 1;
    }
    return pattern.startsWith("\\A", index) ? 2 : 0;
  }

  /**
   * Returns the index after {@code (}, {@code (?:}, {@code (?i:}, {@code (?P<name>} or {@code
   * (?i)}.
   */
  private int groupOpeningEnd(int index) {
    if (!pattern.startsWith("(?", index)) {
      return index + 1;
    }
    int end = index + 2;
    while (end < pattern.length() && ":)>".indexOf(pattern.charAt(end)) < 0) {
      end++;
    }
    return Math.min(end + 1, pattern.length());
  }

  /** Returns the index after a character, escape sequence, character class or quoted literal. */
  private int elementEnd(int index) {
    if (pattern.startsWith("\\Q", index)) {
      int end = pattern.indexOf("\\E", index);
      return end < 0 ? pattern.length() : end + 2;
    }
    return switch (pattern.charAt(index)) {
      case '\\' -> Math.min(index + 2, pattern.length());
      case '[' -> classEnd(index);
      default -> index + 1;
    };
  }

  private int classEnd(int index) {
    int end = index + 1;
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

  private int classElementEnd(int index) {
    if (pattern.startsWith("[:", index)) {
      int end = pattern.indexOf(":]", index);
      return end < 0 ? index + 1 : end + 2;
    }
    return Math.min(index + (pattern.charAt(index) == '\\' ? 2 : 1), pattern.length());
  }

  private int copy(int from, int to) {
    out.append(pattern, from, to);
    return to;
  }
}
