package dev.sluice.app;

import dev.sluice.app.cli.CommandLineFactory;
import dev.sluice.app.console.Terminal;

/** Entry point of the {@code sluice} command. */
public final class Sluice {

  private Sluice() {}

  /** Runs one command and exits with its status. */
  public static void main(String[] arguments) {
    System.exit(CommandLineFactory.create(Terminal.system()).execute(arguments));
  }
}
