// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.proxy;

import dev.sluice.app.console.Terminal;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code sluice restart}. */
@Command(
    name = "restart",
    description = {
      "Restart a virtual cluster while its clients stay connected.",
      "The configuration does not change. Each client connection is switched to a new broker connection when it has no requests in flight. SASL clients and share consumers keep their broker connection. A connection that is still busy after drainTimeout is switched later."
    },
    footer = {
      "",
      "Examples:",
      "  sluice restart orders",
      "  sluice restart orders --close-connections   # make clients reconnect"
    })
public final class RestartCommand implements Callable<Integer> {

  private final Terminal terminal;
  @Mixin private final VirtualClusterCommandMixin cluster = new VirtualClusterCommandMixin();

  @Option(
      names = "--close-connections",
      description =
          "Also close client connections gracefully, one node at a time for each client. Clients can reconnect immediately. The exit status is 1 if a connection is force-closed after drainTimeout.")
  private boolean closeConnections;

  @Option(
      names = "--dry-run",
      description = "Show which clients would keep their connections, without restarting.")
  private boolean dryRun;

  public RestartCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws InterruptedException {
    if (dryRun) {
      return cluster.dryRun("restart?dryRun=true&closeConnections=" + closeConnections, terminal);
    }
    var path = closeConnections ? "restart?closeConnections=true" : "restart";
    return cluster.execute(path, "serving", terminal);
  }
}
