// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.console;

import java.util.List;

/** Redraws a table in place on an interactive terminal. */
public final class TerminalRenderer implements WatchRenderer {

  private final Terminal terminal;
  private int previousLineCount;

  public TerminalRenderer(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public void render(List<String> lines) {
    if (previousLineCount > 0) {
      terminal.out().print("\u001b[" + previousLineCount + "A\u001b[J");
    }
    lines.forEach(terminal.out()::println);
    previousLineCount = lines.size();
  }
}
