package dev.sluice.app.cli.proxy;

import dev.sluice.app.console.Terminal;
import dev.sluice.app.proxy.api.VirtualClusterJson;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code sluice drain}. */
@Command(
    name = "drain",
    description = {
      "Quiesce every connection of a virtual cluster, so that clients notice as little as can be,"
          + " then stop it, and wait until it is.",
      "Clients find nobody until 'sluice start', a change of its configuration, or the next start of the"
          + " proxy. What is still there after drainTimeout is cut."
    },
    footer = {"", "Examples:", "  sluice drain orders", "  sluice drain orders -o json"})
public final class DrainCommand implements Callable<Integer> {

  private final Terminal terminal;
  @Mixin private final ClusterOperationMixin cluster = new ClusterOperationMixin();

  public DrainCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws InterruptedException {
    return cluster.execute(
        new ClusterOperationMixin.Operation("drain", "stopped", DrainCommand::isInProgress, true),
        terminal);
  }

  private static boolean isInProgress(VirtualClusterJson cluster) {
    return cluster.state().equals("draining");
  }
}
