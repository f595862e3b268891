package dev.sluice.app.cli.proxy;

import dev.sluice.app.console.Terminal;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code sluice retry}. */
@Command(
    name = "retry",
    description = {
      "Retry a failed virtual cluster with its current configuration and wait for the result.",
      "The exit status is 0 if the virtual cluster is serving, otherwise 1."
    },
    footer = {"", "Examples:", "  sluice retry orders", "  sluice retry orders -o json"})
public final class RetryCommand implements Callable<Integer> {

  private final Terminal terminal;
  @Mixin private final VirtualClusterCommandMixin cluster = new VirtualClusterCommandMixin();

  public RetryCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws InterruptedException {
    return cluster.execute("retry", "serving", terminal);
  }
}
