// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.proxy;

import dev.sluice.app.console.Terminal;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code sluice drain}. */
@Command(
    name = "drain",
    description = {
      "Gracefully close all connections of a virtual cluster and wait for it to stop.",
      "Connections still open after drainTimeout are force-closed. The exit status is 1 if that happens or a request may have been lost. The virtual cluster stays stopped until you run 'sluice start' or restart the proxy without --take-over."
    },
    footer = {
      "",
      "Examples:",
      "  sluice drain orders --dry-run",
      "  sluice drain orders",
      "  sluice drain orders -o json"
    })
public final class DrainCommand implements Callable<Integer> {

  private final Terminal terminal;
  @Mixin private final VirtualClusterCommandMixin cluster = new VirtualClusterCommandMixin();

  @Option(
      names = "--dry-run",
      description = "Show which clients would be disconnected, without draining.")
  private boolean dryRun;

  public DrainCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws InterruptedException {
    if (dryRun) {
      return cluster.dryRun("drain?dryRun=true", terminal);
    }
    return cluster.execute("drain", "stopped", terminal);
  }
}
