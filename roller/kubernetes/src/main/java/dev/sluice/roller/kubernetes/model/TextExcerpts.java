// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.model;

import java.nio.charset.StandardCharsets;

/** Formats text from Kubernetes for use in messages. */
public final class TextExcerpts {

  private static final int MAX_EXCERPT_CHARS = 400;

  private static final String ELLIPSIS = "…";

  private TextExcerpts() {}

  public static String inParentheses(String text) {
    return text.isBlank() ? "" : " (" + text.strip() + ")";
  }

  public static String afterColon(String text) {
    return text.isBlank() ? "" : ": " + excerpt(text);
  }

  /** Collapses text to a single line of bounded length. */
  public static String excerpt(String text) {
    String line = text.replaceAll("[\\s\\p{Cc}]+", " ").strip();
    return line.codePointCount(0, line.length()) <= MAX_EXCERPT_CHARS
        ? line
        : line.substring(0, line.offsetByCodePoints(0, MAX_EXCERPT_CHARS)) + ELLIPSIS;
  }

  /** Like {@link #truncateUtf8}, but keeps both ends of the text. */
  public static String truncateMiddle(String text, int maxBytes) {
    if (text.getBytes(StandardCharsets.UTF_8).length <= maxBytes) {
      return text;
    }
    String reversedEnd = truncateUtf8(new StringBuilder(text).reverse().toString(), maxBytes / 2);
    String end = new StringBuilder(reversedEnd).reverse().substring(ELLIPSIS.length());
    return truncateUtf8(text, maxBytes / 2) + end;
  }

  /**
   * Truncates text at a code point boundary so that it fits the UTF-8 size limit, including the
   * ellipsis.
   */
  public static String truncateUtf8(String text, int maxBytes) {
    if (text.getBytes(StandardCharsets.UTF_8).length <= maxBytes) {
      return text;
    }
    int remainingBytes = maxBytes - ELLIPSIS.getBytes(StandardCharsets.UTF_8).length;
    int end = 0;
    while (end < text.length()) {
      int codePoint = text.codePointAt(end);
      remainingBytes -= Character.toString(codePoint).getBytes(StandardCharsets.UTF_8).length;
      if (remainingBytes < 0) {
        break;
      }
      end += Character.charCount(codePoint);
    }
    return text.substring(0, end) + ELLIPSIS;
  }
}
