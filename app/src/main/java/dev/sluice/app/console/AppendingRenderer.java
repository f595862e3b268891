// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.console;

import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Prints only the lines that changed since the last update, for output that is not a terminal. */
public final class AppendingRenderer implements WatchRenderer {

  private final Terminal terminal;
  private Set<String> previousLines = Set.of();

  public AppendingRenderer(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public void render(List<String> lines) {
    lines.stream().filter(line -> !previousLines.contains(line)).forEach(terminal.out()::println);
    previousLines = new HashSet<>(lines);
  }
}
