// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.console;

import java.time.Duration;

/** Shows progress as one line that is redrawn on a terminal and printed periodically otherwise. */
public final class ProgressLine {

  private static final String CLEAR_LINE = "\r\u001b[K";

  /** Minimum time between lines when the output is not a terminal. */
  private static final Duration PRINT_INTERVAL = Duration.ofSeconds(5);

  private final Terminal terminal;
  private String lastLine = "";
  private long nextPrintNanos = System.nanoTime();

  public ProgressLine(Terminal terminal) {
    this.terminal = terminal;
  }

  public void update(String line) {
    if (line.equals(lastLine)) {
      return;
    }
    if (terminal.interactive()) {
      lastLine = line;
      terminal.err().print(CLEAR_LINE + line);
      terminal.err().flush();
    } else if (System.nanoTime() - nextPrintNanos >= 0) {
      lastLine = line;
      nextPrintNanos = System.nanoTime() + PRINT_INTERVAL.toNanos();
      terminal.err().println(line);
    }
  }

  /** Erases the line from an interactive terminal. */
  public void clear() {
    if (terminal.interactive() && !lastLine.isEmpty()) {
      terminal.err().print(CLEAR_LINE);
      terminal.err().flush();
    }
  }
}
