// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.console;

import dev.sluice.app.logging.LogEscaper;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Aligns rows of cells, making each column as wide as its widest cell. */
public final class TableFormatter {

  private static final String GAP = "  ";
  private static final int MAX_UNTRUSTED_LENGTH = 64;

  /** Decorates a cell after it has been padded to the column width. */
  public interface CellStyle {
    String apply(int column, String cell, String padded);
  }

  private TableFormatter() {}

  public static List<String> format(List<List<String>> rows) {
    return format(rows, (_, _, padded) -> padded);
  }

  /**
   * Returns one line per row.
   *
   * @param rows at least one row; all rows must have the same length
   */
  public static List<String> format(List<List<String>> rows, CellStyle style) {
    var widths = new int[rows.getFirst().size()];
    for (var row : rows) {
      for (int i = 0; i < widths.length; i++) {
        widths[i] = Math.max(widths[i], row.get(i).length());
      }
    }
    return rows.stream().map(row -> formatRow(row, widths, style)).toList();
  }

  /**
   * Returns a cell for text that a client chose: escaped, shortened, or a dash if there is none.
   */
  public static String untrusted(@Nullable String text) {
    if (text == null || text.isEmpty()) {
      return "-";
    }
    var escaped = LogEscaper.escape(text);
    return escaped.codePointCount(0, escaped.length()) <= MAX_UNTRUSTED_LENGTH
        ? escaped
        : escaped.substring(0, escaped.offsetByCodePoints(0, MAX_UNTRUSTED_LENGTH - 3)) + "...";
  }

  private static String formatRow(List<String> row, int[] widths, CellStyle style) {
    var line = new StringBuilder();
    for (int i = 0; i < widths.length; i++) {
      var padded = row.get(i) + " ".repeat(widths[i] - row.get(i).length());
      line.append(style.apply(i, row.get(i), padded)).append(GAP);
    }
    return line.toString().stripTrailing();
  }
}
