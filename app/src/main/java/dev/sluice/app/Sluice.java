package dev.sluice.app;

import dev.sluice.app.command.CommandLines;
import dev.sluice.app.command.Terminal;

/** Entry point of the {@code sluice} command. */
public final class Sluice {

  private Sluice() {}

  /** Runs one command and exits with its status. */
  public static void main(String[] arguments) {
    System.exit(CommandLines.of(Terminal.ofThisProcess()).execute(arguments));
  }
}
