// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller.badchange;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;

/** Writes results to the tables of {@code docs/reference/bad-changes.md}. */
final class BadChangePage {

  // The columns, of which the first holds the row's title.
  static final int RESULT = 1;
  static final int TOUCHED = 2;
  static final int CONTROL = 3;

  private static final Path FILE = Path.of("../..", "docs", "reference", "bad-changes.md");

  private BadChangePage() {}

  /** Replaces one cell, if the system property {@code generate} is true. */
  static synchronized void update(String title, int column, String text) throws IOException {
    if (!Boolean.getBoolean("generate")) {
      return;
    }
    var lines = new ArrayList<>(Files.readAllLines(FILE));
    var row = lines.stream().filter(line -> line.startsWith("| " + title + " |")).findFirst();
    assertThat(row).as("the row '%s' of %s", title, FILE).isPresent();
    var cells = row.get().split("\\|", -1);
    cells[column + 1] = " " + text + " ";
    lines.set(lines.indexOf(row.get()), String.join("|", cells));
    Files.write(FILE, lines);
  }
}
