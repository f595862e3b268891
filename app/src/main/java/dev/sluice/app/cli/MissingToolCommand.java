// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli;

import dev.sluice.app.console.CommandFailedException;
import picocli.CommandLine.Command;

/** Stands in for the commands that are only in the tools archive. */
@Command(
    name = "demo",
    aliases = {"up", "audit"},
    hidden = true,
    description = MissingToolCommand.MESSAGE)
final class MissingToolCommand implements Runnable {

  static final String MESSAGE =
      "The commands demo, up and audit are in the sluice-tools archive. In a source checkout, use ./sluice.";

  @Override
  public void run() {
    throw new CommandFailedException(MESSAGE);
  }
}
