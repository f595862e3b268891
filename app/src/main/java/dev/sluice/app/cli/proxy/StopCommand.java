// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.proxy;

import dev.sluice.app.cli.client.ManagementClient;
import dev.sluice.app.cli.client.ManagementClientOptions;
import dev.sluice.app.console.CommandFailedException;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.http.Json;
import dev.sluice.app.proxy.api.ShutdownJson;
import dev.sluice.proxy.lifecycle.DurationFormat;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code sluice stop}. */
@Command(
    name = "stop",
    description = {
      "Gracefully shut down a running proxy and wait for it to exit.",
      "The exit status is 1 if a connection is force-closed or a request may have been lost."
    },
    footer = {"", "Example:", "  sluice stop"})
public final class StopCommand implements Callable<Integer> {

  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

  private final Terminal terminal;
  @Mixin private final ManagementClientOptions management = new ManagementClientOptions();

  public StopCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws InterruptedException {
    ShutdownJson result;
    try (var client = management.createClient(terminal)) {
      result = Json.fromTree(client.postAndWait("/api/v1/stop", () -> {}), ShutdownJson.class);
      awaitExit(client, result);
    }
    terminal.out().println("The proxy has stopped.");
    return DrainVerdict.exitStatus("The shutdown", result.result());
  }

  private static void awaitExit(ManagementClient client, ShutdownJson response)
      throws InterruptedException {
    var timeout = Duration.parse(response.shutdownTimeout());
    var deadlineNanos = System.nanoTime() + timeout.plusSeconds(5).toNanos();
    while (client.isReachable()) {
      if (System.nanoTime() - deadlineNanos > 0) {
        throw new CommandFailedException(
            "The proxy did not stop within " + DurationFormat.format(timeout) + ". Check its log.");
      }
      Thread.sleep(POLL_INTERVAL);
    }
  }
}
