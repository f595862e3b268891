package dev.sluice.tools.demo;

import dev.sluice.app.console.Terminal;

/** Runs a {@code sluice} command in this process. */
@FunctionalInterface
public interface InProcessCommandRunner {

  /** Runs the command and returns its exit status. */
  int run(Terminal terminal, String... arguments);
}
