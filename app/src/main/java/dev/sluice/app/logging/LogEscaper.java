// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.logging;

import java.util.HexFormat;

/**
 * Escapes the characters with which text could start a new line, control a terminal or change the
 * direction of what follows. The escapes are those of JSON.
 */
public final class LogEscaper {

  /** Larger than a part of an audit record, which must stay complete. */
  private static final int MAX_FIELD_CHARS = 12 * 1024;

  private LogEscaper() {}

  /** Escapes and truncates a message or value of a log event. */
  static String escapeField(String text) {
    return truncate(escape(text.substring(0, Math.min(text.length(), MAX_FIELD_CHARS + 1))));
  }

  /** Truncates escaped text, but never within an escape. */
  static String truncate(String escaped) {
    if (escaped.length() <= MAX_FIELD_CHARS) {
      return escaped;
    }
    int end = 0;
    while (end < MAX_FIELD_CHARS - "\\u0000".length()) {
      end += escaped.startsWith("\\u", end) ? 6 : escaped.charAt(end) == '\\' ? 2 : 1;
    }
    return escaped.substring(0, end) + "...";
  }

  public static String escape(String text) {
    if (text.codePoints().noneMatch(LogEscaper::isUnsafe)) {
      return text;
    }
    var escaped = new StringBuilder();
    text.codePoints().forEach(codePoint -> append(escaped, codePoint));
    return escaped.toString();
  }

  private static void append(StringBuilder out, int codePoint) {
    int shortForm = "\n\r\t".indexOf(codePoint);
    if (shortForm >= 0) {
      out.append('\\').append("nrt".charAt(shortForm));
    } else if (isUnsafe(codePoint)) {
      for (char unit : Character.toChars(codePoint)) {
        out.append("\\u").append(HexFormat.of().toHexDigits(unit));
      }
    } else {
      out.appendCodePoint(codePoint);
    }
  }

  private static boolean isUnsafe(int codePoint) {
    int type = Character.getType(codePoint);
    return type == Character.CONTROL
        || type == Character.FORMAT
        || type == Character.LINE_SEPARATOR
        || type == Character.PARAGRAPH_SEPARATOR;
  }
}
