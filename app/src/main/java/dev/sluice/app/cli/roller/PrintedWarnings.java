// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.roller;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The warnings that a command has printed. The confirmation prompt, the progress lines and the
 * summary share one instance, so that none of them repeats a warning. Not thread-safe.
 */
final class PrintedWarnings {

  private final Set<String> printed = new HashSet<>();

  void addAll(List<String> lines) {
    printed.addAll(lines);
  }

  /** Returns the lines that have not been printed yet, which the caller must now print. */
  List<String> takeNew(List<String> lines) {
    List<String> newLines = new ArrayList<>();
    for (String line : lines) {
      if (printed.add(line)) {
        newLines.add(line);
      }
    }
    return newLines;
  }
}
