package dev.sluice.app.command;

import java.util.List;

/** Renders successive versions of a table for {@code --watch}. */
sealed interface WatchRenderer permits TerminalRenderer, AppendingRenderer {

  void show(List<String> lines);
}
