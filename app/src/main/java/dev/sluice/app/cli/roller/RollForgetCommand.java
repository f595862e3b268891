// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.roller;

import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.roller.ConfiguredRollEnvironment;
import dev.sluice.roller.runtime.session.RollSession;
import java.io.IOException;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code sluice roll forget}. */
@Command(
    name = "forget",
    description = {
      "Forget decommissioned nodes, so that rolls no longer treat them as down.",
      "Changes only the list of nodes that Sluice has saved, not the cluster."
    },
    footer = {"", "Examples:", "  sluice roll forget --bootstrap-server kafka-1:9092 --node 7"})
final class RollForgetCommand implements Callable<Integer> {
  private final Terminal terminal;
  @Mixin private final RollClusterOptions clusterOptions = new RollClusterOptions();

  @Option(
      names = "--node",
      required = true,
      split = ",",
      paramLabel = "ID",
      description = "Nodes to forget.")
  private List<Integer> nodeIds = List.of();

  RollForgetCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    RollSession.forgetNodes(
        new ConfiguredRollEnvironment(clusterOptions.loadConfig(terminal)), new TreeSet<>(nodeIds));
    nodeIds.forEach(id -> terminal.out().println("Removed node " + id + " from the inventory."));
    return ExitStatus.SUCCESS;
  }
}
