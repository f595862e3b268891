package dev.sluice.app.console;

import java.util.List;

/** Aligns rows of cells, making each column as wide as its widest cell. */
public final class TableFormatter {

  private static final String GAP = "  ";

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

  private static String formatRow(List<String> row, int[] widths, CellStyle style) {
    var line = new StringBuilder();
    for (int i = 0; i < widths.length; i++) {
      var padded = row.get(i) + " ".repeat(widths[i] - row.get(i).length());
      line.append(style.apply(i, row.get(i), padded)).append(GAP);
    }
    return line.toString().stripTrailing();
  }
}
