package dev.sluice.app;

import dev.sluice.app.cli.CommandLineFactory;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.logging.StandardStreams;

/** Entry point of the {@code sluice} command. */
public final class Sluice {

  private Sluice() {}

  /** Runs one command and exits with its status. */
  public static void main(String[] arguments) {
    StandardStreams.install();
    System.exit(CommandLineFactory.create(Terminal.system()).execute(arguments));
  }
}
