package dev.sluice.app.command;

import java.util.List;

/** Shows a table again and again. */
sealed interface WatchRenderer permits TerminalRenderer, AppendingRenderer {

  void show(List<String> lines);
}
