package dev.sluice.app.command;

import java.util.List;

/** Redraws a table in place on an interactive terminal. */
final class TerminalRenderer implements WatchRenderer {

  private final Terminal terminal;
  private int shown;

  TerminalRenderer(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public void show(List<String> lines) {
    if (shown > 0) {
      terminal.out().print("\u001b[" + shown + "A\u001b[J");
    }
    lines.forEach(terminal.out()::println);
    shown = lines.size();
  }
}
