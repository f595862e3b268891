// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.console;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** Asks a yes-or-no question on standard input. */
public final class ConfirmationPrompt {

  private ConfirmationPrompt() {}

  /** Returns whether standard input is a terminal. */
  public static boolean isAvailable() {
    try {
      // Java has no console when only the output is redirected, as in "sluice ... | tee log".
      var device = Files.readSymbolicLink(Path.of("/proc/self/fd/0")).toString();
      return device.matches("/dev/(pts/.*|tty.*|console)");
    } catch (IOException _) {
      return Terminal.hasTerminalConsole();
    }
  }

  /** Returns true only for an explicit yes. */
  public static boolean ask(String question, InputStream in, PrintWriter out) throws IOException {
    out.print(question + " [y/N] ");
    out.flush();
    var answer = new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8)).readLine();
    return answer != null && answer.strip().matches("(?i)y|yes");
  }
}
