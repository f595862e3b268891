package dev.sluice.bench.report;

import java.util.ArrayList;
import java.util.List;

/** Renders a Markdown table with aligned columns. */
final class MarkdownTable {

  private final List<List<String>> rows = new ArrayList<>();

  MarkdownTable(List<String> headers) {
    rows.add(List.copyOf(headers));
  }

  void addRow(List<String> row) {
    if (row.size() != rows.getFirst().size()) {
      throw new IllegalArgumentException(
          "A row must have %d cells: %s".formatted(rows.getFirst().size(), row));
    }
    rows.add(List.copyOf(row));
  }

  boolean isEmpty() {
    return rows.size() == 1;
  }

  String render() {
    int[] widths = new int[rows.getFirst().size()];
    for (var row : rows) {
      for (int i = 0; i < widths.length; i++) {
        widths[i] = Math.max(widths[i], row.get(i).length());
      }
    }
    var lines = new StringBuilder();
    for (int i = 0; i < rows.size(); i++) {
      lines.append(renderRow(rows.get(i), widths));
      if (i == 0) {
        lines.append(renderRow(rows.getFirst().stream().map(_ -> "---").toList(), widths));
      }
    }
    return lines.toString();
  }

  private static String renderRow(List<String> cells, int[] widths) {
    var line = new StringBuilder("|");
    for (int i = 0; i < widths.length; i++) {
      String cell = cells.get(i);
      line.append(' ').append(cell).repeat(' ', widths[i] - cell.length()).append(" |");
    }
    return line.append('\n').toString();
  }
}
