package dev.sluice.app.logging;

import java.util.HexFormat;

/**
 * Escapes the characters with which text could start a new line, control a terminal or change the
 * direction of what follows. The escapes are those of JSON.
 */
public final class LogEscaper {

  private LogEscaper() {}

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
