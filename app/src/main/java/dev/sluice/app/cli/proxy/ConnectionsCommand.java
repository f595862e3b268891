// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.proxy;

import dev.sluice.app.cli.client.ManagementClient;
import dev.sluice.app.cli.client.ManagementClientOptions;
import dev.sluice.app.console.CommandFailedException;
import dev.sluice.app.console.ConfirmationPrompt;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.OutputOption;
import dev.sluice.app.console.Plurals;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.http.Json;
import dev.sluice.app.proxy.api.ConnectionJson;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Implements {@code sluice connections}. */
@Command(
    name = "connections",
    description = {
      "List, count or gracefully close the client connections of a virtual cluster.",
      "Closing completes the requests in flight, within drainTimeout. The clients can reconnect. The exit status is 1 if a connection is force-closed."
    },
    footer = {
      "",
      "Examples:",
      "  sluice connections orders",
      "  sluice connections orders --sort requestBytes --desc --limit 10",
      "  sluice connections orders --removed-api-versions -o json",
      "  sluice connections orders --close 42",
      "  sluice connections orders --count-by clientId",
      "  sluice connections orders --client-id billing --close-matching"
    })
public final class ConnectionsCommand implements Callable<Integer> {

  private final Terminal terminal;
  @Spec private CommandSpec commandSpec = CommandSpec.create();
  @Mixin private final ManagementClientOptions management = new ManagementClientOptions();
  @Mixin private final OutputOption output = new OutputOption();

  @Parameters(paramLabel = "NAME", description = "The name of the virtual cluster.")
  private String name = "";

  @Option(
      names = "--search",
      paramLabel = "TEXT",
      description =
          "Select connections whose address, principal, broker login, client ID or software contains the text, ignoring case.")
  private @Nullable String search;

  @Option(
      names = "--address",
      paramLabel = "IP",
      description = "Select the connections from an IP address.")
  private @Nullable String address;

  @Option(
      names = "--principal",
      paramLabel = "PRINCIPAL",
      description = "Select the connections of a principal.")
  private @Nullable String principal;

  @Option(
      names = "--client-id",
      paramLabel = "ID",
      description = "Select the connections with a client ID.")
  private @Nullable String clientId;

  @Option(
      names = "--node-id",
      paramLabel = "ID",
      description =
          "Select the connections to a broker, or with 'bootstrap' the bootstrap connections.")
  private @Nullable String nodeId;

  @Option(
      names = "--removed-api-versions",
      description = "Select connections that have used an API version that Kafka 4.0 removed.")
  private boolean removedApiVersions;

  @Option(
      names = "--count-by",
      paramLabel = "KEY",
      description =
          "Count the selected connections by address, clientId or principal, the most first.")
  private @Nullable String countBy;

  @Option(
      names = "--sort",
      paramLabel = "KEY",
      description =
          "Sort by id, address, principal, clientId, software, nodeId, age, requestsInFlight, requestBytes or responseBytes (default: id).")
  private @Nullable String sort;

  @Option(names = "--desc", description = "Sort in descending order.")
  private boolean descending;

  @Option(names = "--offset", paramLabel = "N", description = "Skip the first N connections.")
  private @Nullable Integer offset;

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "List at most N connections, up to 1000 (default: 100).")
  private @Nullable Integer limit;

  @Option(names = "--close", paramLabel = "ID", description = "Close the connection with this ID.")
  private @Nullable Long closeId;

  @Option(names = "--close-matching", description = "Close all selected connections.")
  private boolean closeMatching;

  @Option(
      names = {"-y", "--yes"},
      description = "Close without asking for confirmation on a terminal.")
  private boolean yes;

  public ConnectionsCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    validateOptions();
    var path = ApiPaths.cluster(name) + "/connections";
    try (var client = management.createClient(terminal)) {
      if (closeId != null) {
        confirm("connection " + closeId);
        return close(client, path + "/" + closeId + "/close");
      }
      if (closeMatching) {
        if (asksForConfirmation()) {
          var page = Json.fromTree(client.get(path + query(filters())), ConnectionJson.Page.class);
          confirm("%d of %s".formatted(page.matched(), Plurals.count(page.total(), "connection")));
        }
        return close(client, path + "/close" + query(filters()));
      }
      var parameters = filters();
      parameters.putAll(listParameters());
      if (countBy != null) {
        var response = client.get(path + "/counts" + query(parameters));
        output.print(
            terminal,
            response,
            ConnectionTable.format(Json.fromTree(response, ConnectionJson.Counts.class)));
      } else {
        var response = client.get(path + query(parameters));
        output.print(
            terminal,
            response,
            ConnectionTable.format(Json.fromTree(response, ConnectionJson.Page.class)));
      }
    }
    return ExitStatus.SUCCESS;
  }

  private void validateOptions() {
    if (closeId != null && (closeMatching || !filters().isEmpty())) {
      throw usageError(
          "--close closes one connection. To close all that are selected, use --close-matching instead.");
    }
    if ((closeId != null || closeMatching) && !listParameters().isEmpty()) {
      throw usageError(
          "Counting, sorting and paging cannot be combined with --close or --close-matching.");
    }
    if (closeMatching && (filters().isEmpty() || filters().containsValue(""))) {
      throw usageError(
          "--close-matching needs a selection without empty values, such as --address IP, --client-id ID or --principal PRINCIPAL.");
    }
    if (countBy != null && (sort != null || descending || offset != null)) {
      throw usageError(
          "--count-by lists the largest counts first, and cannot be combined with --sort, --desc or --offset.");
    }
  }

  private ParameterException usageError(String message) {
    return new ParameterException(commandSpec.commandLine(), message);
  }

  /** Returns the query parameters that select connections. */
  private Map<String, String> filters() {
    var parameters = new LinkedHashMap<String, String>();
    add(parameters, "search", search);
    add(parameters, "address", address);
    add(parameters, "principal", principal);
    add(parameters, "clientId", clientId);
    add(parameters, "nodeId", nodeId);
    add(parameters, "removedApiVersions", removedApiVersions ? "true" : null);
    return parameters;
  }

  /** Returns the query parameters that say how to show the selected connections. */
  private Map<String, String> listParameters() {
    var parameters = new LinkedHashMap<String, String>();
    add(parameters, "by", countBy);
    add(parameters, "sort", sort);
    add(parameters, "order", descending ? "desc" : null);
    add(parameters, "offset", offset);
    add(parameters, "limit", limit);
    return parameters;
  }

  private static void add(Map<String, String> parameters, String name, @Nullable Object value) {
    if (value != null) {
      parameters.put(name, value.toString());
    }
  }

  private static String query(Map<String, String> parameters) {
    var query = new StringJoiner("&", "?", "").setEmptyValue("");
    parameters.forEach((name, value) -> query.add(name + "=" + ApiPaths.encode(value)));
    return query.toString();
  }

  private boolean asksForConfirmation() {
    return !yes && ConfirmationPrompt.isAvailable();
  }

  private void confirm(String connections) throws IOException {
    var question = "Close " + connections + " in virtual cluster " + name + "?";
    if (asksForConfirmation() && !ConfirmationPrompt.ask(question, System.in, terminal.err())) {
      throw new CommandFailedException("Closing was not confirmed. Nothing was changed.");
    }
  }

  private int close(ManagementClient client, String path) throws InterruptedException {
    var response = client.postAndWait(path, () -> {});
    var result = Json.fromTree(response, ConnectionJson.Closing.class);
    int count = result.connections();
    if (count == 0) {
      throw new CommandFailedException(
          "No connection of virtual cluster %s matches. Give each value as 'sluice connections %s' shows it, and a principal without 'User:'. Select clients that have no client ID by --address."
              .formatted(name, name));
    }
    var message =
        "Closed %s of %s. Clients can reconnect."
            .formatted(Plurals.count(count, "connection"), name);
    output.print(terminal, response, List.of(message));
    return DrainVerdict.exitStatus("Closing", result.result());
  }
}
