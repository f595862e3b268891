// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.proxy;

import com.fasterxml.jackson.databind.JsonNode;
import dev.sluice.app.cli.client.ManagementClient;
import dev.sluice.app.cli.client.ManagementClientOptions;
import dev.sluice.app.console.CommandFailedException;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.OutputOption;
import dev.sluice.app.console.ProgressLine;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.http.Json;
import dev.sluice.app.proxy.api.ImpactJson;
import dev.sluice.app.proxy.api.VirtualClusterJson;
import java.util.ArrayList;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Options and logic shared by the commands that run an operation on one virtual cluster. */
final class VirtualClusterCommandMixin {

  @Mixin private final ManagementClientOptions management = new ManagementClientOptions();
  @Mixin private final OutputOption output = new OutputOption();

  @Parameters(paramLabel = "NAME", description = "The name of the virtual cluster.")
  private String name = "";

  /**
   * Runs an operation, prints its result and returns the exit status.
   *
   * @param operation the last path segment, including the query
   * @param targetState the state that indicates success
   */
  int execute(String operation, String targetState, Terminal terminal) throws InterruptedException {
    JsonNode response;
    var progress = new ProgressLine(terminal);
    try (var client = management.createClient(terminal)) {
      response =
          client.postAndWait(
              ApiPaths.cluster(name) + "/" + operation, () -> showProgress(client, progress));
    } finally {
      progress.clear();
    }
    var status = parse(response);
    var state = status.state();
    var message = status.describeState();
    if (output.format() != OutputOption.Format.table) {
      terminal.out().println(output.serialize(response));
    } else if (state.equals(targetState)) {
      terminal.out().println(message);
      DrainFormatter.formatReport(status.lastDrain()).forEach(terminal.out()::println);
    }
    if (!state.equals(targetState)) {
      throw new CommandFailedException(message);
    }
    var report = status.lastDrain();
    return DrainVerdict.exitStatus("Drain of " + name, report == null ? null : report.counts());
  }

  private void showProgress(ManagementClient client, ProgressLine progress)
      throws InterruptedException {
    try {
      progress.update(
          name + ": " + DrainFormatter.formatProgress(parse(client.get(ApiPaths.cluster(name)))));
    } catch (CommandFailedException _) {
      // Only the operation's own response decides the result.
    }
  }

  /**
   * Prints what an operation would do to the clients.
   *
   * @param operation the last path segment, including a query that requests a dry run
   */
  int dryRun(String operation, Terminal terminal) throws InterruptedException {
    JsonNode impact;
    try (var client = management.createClient(terminal)) {
      impact = client.post(ApiPaths.cluster(name) + "/" + operation);
    }
    var lines = new ArrayList<>(ImpactTable.format(name, Json.fromTree(impact, ImpactJson.class)));
    lines.add("Dry run; nothing was changed.");
    output.print(terminal, impact, lines);
    return impact.has("warning") ? ExitStatus.FAILURE : ExitStatus.SUCCESS;
  }

  private static VirtualClusterJson parse(JsonNode response) {
    return Json.fromTree(response, VirtualClusterJson.class);
  }
}
