// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.roller;

import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.roller.ConfiguredRollEnvironment;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code sluice roll unlock}. */
@Command(
    name = "unlock",
    description = {
      "Release the lock that a killed roller left in Kafka.",
      "First make sure that the roller's restart command has ended. A lock that a roller still renews is not released."
    },
    footer = {"", "Examples:", "  sluice roll unlock --bootstrap-server kafka-1:9092"})
final class RollUnlockCommand implements Callable<Integer> {
  private final Terminal terminal;
  @Mixin private final RollClusterOptions clusterOptions = new RollClusterOptions();

  RollUnlockCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    var config = clusterOptions.loadConfig(terminal);

    try (var session = ConfiguredRollEnvironment.openSession(config)) {
      var owners = session.lockInspector().release(terminal.err()::println);
      terminal
          .out()
          .println(
              owners.isEmpty()
                  ? "No roller holds the lock."
                  : "Released the lock of " + String.join(" and ", owners) + ".");
    }
    return ExitStatus.SUCCESS;
  }
}
