package dev.sluice.app.cli.proxy;

import dev.sluice.app.console.Terminal;
import dev.sluice.app.proxy.api.VirtualClusterJson;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code sluice retry}. */
@Command(
    name = "retry",
    description = {
      "Set up a failed virtual cluster again, with the configuration that it has, and wait for what"
          + " comes of it.",
      "Exit status 0 if it serves, 1 if not."
    },
    footer = {"", "Examples:", "  sluice retry orders", "  sluice retry orders -o json"})
public final class RetryCommand implements Callable<Integer> {

  private final Terminal terminal;
  @Mixin private final ClusterOperationMixin cluster = new ClusterOperationMixin();

  public RetryCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws InterruptedException {
    return cluster.execute(
        new ClusterOperationMixin.Operation("retry", "serving", RetryCommand::isInProgress, false),
        terminal);
  }

  private static boolean isInProgress(VirtualClusterJson cluster) {
    return cluster.state().equals("initializing");
  }
}
