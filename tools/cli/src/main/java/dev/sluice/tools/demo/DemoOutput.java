// SPDX-License-Identifier: Apache-2.0
package dev.sluice.tools.demo;

import dev.sluice.app.console.Terminal;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;

/** Separates the demo's summary from its details, which are buffered unless it is verbose. */
final class DemoOutput {

  /** Work that the user has to wait for. */
  interface Task<T> {
    T run() throws IOException, InterruptedException;
  }

  private static final int WIDTH = 96;

  private final Terminal terminal;
  private final boolean verbose;
  private final StringWriter buffer = new StringWriter();
  private final Terminal details;

  DemoOutput(Terminal terminal, boolean verbose) {
    this.terminal = terminal;
    this.verbose = verbose;
    var writer = new PrintWriter(buffer);
    details = verbose ? terminal : new Terminal(writer, writer, false);
  }

  void println(String line) {
    terminal.out().println(line);
  }

  /** Prints an indented text, and breaks it between words if it is too long for one line. */
  void printIndented(String text) {
    var line = new StringBuilder(" ");
    for (String word : text.split(" ", -1)) {
      boolean fits = line.length() + 1 + word.length() <= WIDTH;
      if (!fits && !line.toString().isBlank()) {
        println(line.toString());
        line = new StringBuilder("   ");
      }
      line.append(' ').append(word);
    }
    println(line.toString());
  }

  /** Returns the destination for command output, logs and per-client reports. */
  Terminal details() {
    return details;
  }

  <T> T withProgress(String label, Task<T> task) throws IOException, InterruptedException {
    details.out().println(label + " ...");
    if (verbose) {
      return task.run();
    }
    try (var _ = new ProgressDots(terminal.out(), label)) {
      return task.run();
    }
  }

  /** Prints the buffered details, so that a failure can be diagnosed without another run. */
  void printBufferedDetails() {
    if (!verbose) {
      println("");
      println("Details of the failed run:");
      println(buffer.toString());
    }
  }
}
