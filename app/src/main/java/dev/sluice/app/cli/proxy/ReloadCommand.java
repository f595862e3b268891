// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.proxy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.app.cli.client.ManagementClient;
import dev.sluice.app.cli.client.ManagementClientOptions;
import dev.sluice.app.console.CommandFailedException;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.OutputOption;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.http.Json;
import dev.sluice.proxy.lifecycle.DurationFormat;
import dev.sluice.proxy.lifecycle.quiesce.DrainCounts;
import dev.sluice.proxy.runtime.tls.TextFile;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code sluice reload}. */
@Command(
    name = "reload",
    description = {
      "Reload the configuration of a running proxy and wait for the result.",
      "To preview a file before you install it, use --dry-run with -c. Relative paths are resolved against the directory of the proxy's own file. The file cannot refer to environment variables.",
      "The exit status is 1 if the configuration was rejected or could not be applied to every virtual cluster, if a dry run predicts that, or if a connection was force-closed or a request may have been lost."
    },
    footer = {
      "",
      "Examples:",
      "  sluice reload -c next.yaml --dry-run",
      "  sluice reload --dry-run",
      "  sluice reload"
    })
public final class ReloadCommand implements Callable<Integer> {

  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  /** Generous because a reload lasts as long as its longest drain. */
  private static final Duration TIMEOUT = Duration.ofHours(1);

  private final Terminal terminal;
  @Mixin private final ManagementClientOptions management = new ManagementClientOptions();
  @Mixin private final OutputOption output = new OutputOption();

  @Option(
      names = "--dry-run",
      description =
          "Show the planned changes and which clients would keep their connections, without applying anything.")
  private boolean dryRun;

  @Option(
      names = {"-c", "--config"},
      paramLabel = "FILE",
      description =
          "With --dry-run, preview this configuration file instead of the proxy's own file.")
  private @Nullable Path file;

  public ReloadCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws InterruptedException {
    if (file != null && !dryRun) {
      throw new CommandFailedException(
          "-c requires --dry-run. To apply a configuration, change the proxy's file and run 'sluice reload'.");
    }
    JsonNode result;
    try (var client = management.createClient(terminal)) {
      result = reload(client);
    }
    if (file != null && result instanceof ObjectNode node) {
      node.put("source", file.toString());
    }
    if (output.format() == OutputOption.Format.table) {
      ReloadTable.format(result).forEach(terminal.out()::println);
    } else {
      terminal.out().println(output.serialize(result));
    }
    return switch (result.path("outcome").asText()) {
      case "applied", "unchanged" ->
          DrainVerdict.exitStatus(
              "A drain",
              result.findValues("connections").stream()
                  .map(counts -> Json.fromTree(counts, DrainCounts.class))
                  .reduce(DrainCounts.NONE, DrainCounts::plus));
      case "planned" -> wouldFail(result) ? ExitStatus.FAILURE : ExitStatus.SUCCESS;
      default -> ExitStatus.FAILURE;
    };
  }

  private static boolean wouldFail(JsonNode plan) {
    return plan.path("virtualClusters")
        .valueStream()
        .anyMatch(
            cluster ->
                cluster.path("outcome").asText().equals("failed")
                    || cluster.path("impact").has("warning"));
  }

  private JsonNode reload(ManagementClient client) throws InterruptedException {
    var path = "/api/v1/reload" + (dryRun ? "?dryRun=true" : "");
    var result = client.postForOutcome(path, file == null ? "" : readFile(file));
    return isRunning(result) ? awaitCompletion(client, result.path("number").asLong()) : result;
  }

  private static boolean isRunning(JsonNode result) {
    return result.path("outcome").asText().equals("running");
  }

  private static String readFile(Path file) {
    try {
      var text = TextFile.read(file, TextFile.MAX_BYTES);
      if (text.isEmpty()) {
        // The proxy treats an empty body as a request to reload its own file.
        throw new CommandFailedException(
            "Configuration file " + file + " is empty. Nothing was reloaded.");
      }
      return text;
    } catch (IOException e) {
      throw new CommandFailedException(
          "Configuration file " + file + " " + e.getMessage() + ".", e);
    }
  }

  private static JsonNode awaitCompletion(ManagementClient client, long number)
      throws InterruptedException {
    var deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
    while (System.nanoTime() - deadlineNanos < 0) {
      var result = client.get("/api/v1/reloads/" + number);
      if (!isRunning(result)) {
        return result;
      }
      Thread.sleep(POLL_INTERVAL);
    }
    throw new CommandFailedException(
        "Reload "
            + number
            + " is still running after "
            + DurationFormat.format(TIMEOUT)
            + ". Check its result with GET /api/v1/reloads/"
            + number
            + ".");
  }
}
