package dev.sluice.app.cli.proxy;

import dev.sluice.app.console.Terminal;
import dev.sluice.app.proxy.api.VirtualClusterJson;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code sluice start}. */
@Command(
    name = "start",
    description = {
      "Begin a new life of a virtual cluster that was drained, with the configuration that it had,"
          + " and wait for what comes of it.",
      "Exit status 0 if it serves, 1 if not."
    },
    footer = {"", "Examples:", "  sluice start orders", "  sluice start orders -o json"})
public final class StartCommand implements Callable<Integer> {

  private final Terminal terminal;
  @Mixin private final ClusterOperationMixin cluster = new ClusterOperationMixin();

  public StartCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws InterruptedException {
    return cluster.execute(
        new ClusterOperationMixin.Operation("start", "serving", StartCommand::isInProgress, false),
        terminal);
  }

  private static boolean isInProgress(VirtualClusterJson cluster) {
    return cluster.state().equals("initializing");
  }
}
