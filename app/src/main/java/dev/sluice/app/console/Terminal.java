// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.console;

import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;

/**
 * The output streams of a command.
 *
 * @param out receives results
 * @param err receives errors and progress
 * @param interactive whether colors and cursor movement may be used
 */
public record Terminal(PrintWriter out, PrintWriter err, boolean interactive) {

  /** Returns the standard output and standard error of this process. */
  public static Terminal system() {
    boolean interactive = hasTerminalConsole() && System.getenv("NO_COLOR") == null;
    return new Terminal(
        new PrintWriter(System.out, true, StandardCharsets.UTF_8),
        new PrintWriter(System.err, true, StandardCharsets.UTF_8),
        interactive);
  }

  @SuppressWarnings("SystemConsoleNull") // Since JDK 25, it is null again without a terminal.
  static boolean hasTerminalConsole() {
    var console = System.console();
    return console != null && console.isTerminal();
  }
}
