// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.proxy;

import dev.sluice.app.console.Terminal;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code sluice start}. */
@Command(
    name = "start",
    description = {
      "Start a stopped or failed virtual cluster with its last configuration.",
      "The exit status is 0 if the virtual cluster is serving, otherwise 1."
    },
    footer = {"", "Examples:", "  sluice start orders", "  sluice start orders -o json"})
public final class StartCommand implements Callable<Integer> {

  private final Terminal terminal;
  @Mixin private final VirtualClusterCommandMixin cluster = new VirtualClusterCommandMixin();

  public StartCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws InterruptedException {
    return cluster.execute("start", "serving", terminal);
  }
}
