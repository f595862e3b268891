// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.proxy;

import dev.sluice.app.cli.client.ManagementClientOptions;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Terminal;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Implements {@code sluice log-level}. */
@Command(
    name = "log-level",
    description = {
      "Show the log level of a running proxy, or turn its debug log on or off.",
      "A change lasts until the proxy exits. It applies to Sluice's own messages, not to those of libraries such as Netty."
    },
    footer = {"", "Examples:", "  sluice log-level debug", "  sluice log-level reset"})
public final class LogLevelCommand implements Callable<Integer> {

  enum Level {
    debug,
    reset
  }

  private final Terminal terminal;

  @Parameters(
      arity = "0..1",
      paramLabel = "LEVEL",
      description = "debug, or reset for the level with which the proxy started.")
  private @Nullable Level level;

  @Mixin private final ManagementClientOptions management = new ManagementClientOptions();

  public LogLevelCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws InterruptedException {
    try (var client = management.createClient(terminal)) {
      var path = "/api/v1/log-level";
      var result = level == null ? client.get(path) : client.post(path + "?level=" + level);
      terminal.out().println("The log level is " + result.path("level").asText() + ".");
    }
    return ExitStatus.SUCCESS;
  }
}
