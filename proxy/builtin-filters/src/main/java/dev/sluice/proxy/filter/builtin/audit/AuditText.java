// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.audit;

import java.util.ArrayList;
import java.util.List;

/**
 * Bounds the text of audit records. Sizes are bytes in the log, where a control character takes
 * six.
 */
final class AuditText {

  /** Log collectors split or drop long lines; journald's default limit is 48 KiB. */
  static final int MAX_PART_BYTES = 8 * 1024;

  /** The maximum number of records for one request or response. */
  static final int MAX_PARTS = 256;

  /** For a value that every part repeats. */
  private static final int MAX_VALUE_BYTES = 512;

  private static final String SEPARATOR = ", ";

  private AuditText() {}

  static String abbreviate(String value) {
    int end = endOfPiece(value, 0, MAX_VALUE_BYTES);
    return end == value.length() ? value : value.substring(0, end) + "...";
  }

  /** Returns at least one part. An item continues in the next part only if it exceeds a part. */
  static List<List<String>> split(List<String> items) {
    var parts = new ArrayList<List<String>>();
    parts.add(new ArrayList<>());
    int partBytes = 0;
    for (var item : items) {
      int start = 0;
      while (start < item.length()) {
        var piece = item.substring(start, endOfPiece(item, start, MAX_PART_BYTES));
        int bytes = piece.codePoints().map(AuditText::bytes).sum();
        if (partBytes + bytes > MAX_PART_BYTES) {
          parts.add(new ArrayList<>());
          partBytes = 0;
        }
        parts.getLast().add(piece);
        partBytes += bytes + SEPARATOR.length();
        start += piece.length();
      }
    }
    return parts;
  }

  private static int endOfPiece(String text, int start, int maxBytes) {
    int end = start;
    int bytes = 0;
    while (end < text.length()) {
      int codePoint = text.codePointAt(end);
      bytes += bytes(codePoint);
      if (bytes > maxBytes) {
        break;
      }
      end += Character.charCount(codePoint);
    }
    return end;
  }

  /** Returns an upper bound, with the escapes of JSON. */
  private static int bytes(int codePoint) {
    if (codePoint >= ' ' && codePoint <= '~') {
      return codePoint == '"' || codePoint == '\\' ? 2 : 1;
    }
    return (Character.isLetter(codePoint) ? 3 : 6) * Character.charCount(codePoint);
  }
}
