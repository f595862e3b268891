package dev.sluice.app.command;

import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Prints only the lines that changed since the last update, for output that is not a terminal. */
final class AppendingRenderer implements WatchRenderer {

  private final Terminal terminal;
  private Set<String> shown = Set.of();

  AppendingRenderer(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public void show(List<String> lines) {
    lines.stream().filter(line -> !shown.contains(line)).forEach(terminal.out()::println);
    shown = new HashSet<>(lines);
  }
}
