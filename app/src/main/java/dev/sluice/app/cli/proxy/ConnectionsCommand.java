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
import java.util.List;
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
      "List the client connections of a virtual cluster, or close some gracefully.",
      "Closing completes the requests in flight, within drainTimeout. The clients can reconnect. The exit status is 1 if a connection is force-closed."
    },
    footer = {
      "",
      "Examples:",
      "  sluice connections orders",
      "  sluice connections orders --sort requestBytes --desc --limit 10",
      "  sluice connections orders --removed-api-versions -o json",
      "  sluice connections orders --close 42",
      "  sluice connections orders --close-principal alice"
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
          "List connections whose address, principal, broker login, client ID or software contains the text, ignoring case.")
  private @Nullable String search;

  @Option(
      names = "--principal",
      paramLabel = "PRINCIPAL",
      description = "List the connections of a principal.")
  private @Nullable String principal;

  @Option(
      names = "--client-id",
      paramLabel = "ID",
      description = "List the connections with a client ID.")
  private @Nullable String clientId;

  @Option(
      names = "--node-id",
      paramLabel = "ID",
      description =
          "List the connections to a broker, or with 'bootstrap' the bootstrap connections.")
  private @Nullable String nodeId;

  @Option(
      names = "--removed-api-versions",
      description = "List connections that have used an API version that Kafka 4.0 removed.")
  private boolean removedApiVersions;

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

  @Option(
      names = "--close-principal",
      paramLabel = "PRINCIPAL",
      description = "Close all connections of a principal.")
  private @Nullable String closePrincipal;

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
        return close(client, path + "/" + closeId + "/close", "connection " + closeId);
      } else if (closePrincipal != null) {
        return close(
            client,
            path + "/close?principal=" + ApiPaths.encode(closePrincipal),
            "all connections of principal '" + closePrincipal + "'");
      } else {
        var response = client.get(path + query());
        var page = Json.fromTree(response, ConnectionJson.Page.class);
        output.print(terminal, response, ConnectionTable.format(page));
      }
    }
    return ExitStatus.SUCCESS;
  }

  private void validateOptions() {
    if (closeId != null && closePrincipal != null) {
      throw usageError("--close and --close-principal cannot be combined.");
    }
    if (closePrincipal != null && closePrincipal.isEmpty()) {
      throw usageError("--close-principal must not be empty.");
    }
    if ((closeId != null || closePrincipal != null) && !query().isEmpty()) {
      throw usageError(
          "Filters, sorting and paging apply only to the list, and cannot be combined with --close or --close-principal.");
    }
  }

  private ParameterException usageError(String message) {
    return new ParameterException(commandSpec.commandLine(), message);
  }

  private String query() {
    var query = new StringJoiner("&", "?", "").setEmptyValue("");
    add(query, "search", search);
    add(query, "principal", principal);
    add(query, "clientId", clientId);
    add(query, "nodeId", nodeId);
    add(query, "removedApiVersions", removedApiVersions ? "true" : null);
    add(query, "sort", sort);
    add(query, "order", descending ? "desc" : null);
    add(query, "offset", offset);
    add(query, "limit", limit);
    return query.toString();
  }

  private static void add(StringJoiner query, String parameter, @Nullable Object value) {
    if (value != null) {
      query.add(parameter + "=" + ApiPaths.encode(value.toString()));
    }
  }

  private int close(ManagementClient client, String path, String description)
      throws IOException, InterruptedException {
    var question = "Close " + description + " in virtual cluster " + name + "?";
    if (!yes
        && ConfirmationPrompt.isAvailable()
        && !ConfirmationPrompt.ask(question, System.in, terminal.err())) {
      throw new CommandFailedException("Closing was not confirmed. Nothing was changed.");
    }
    var response = client.postAndWait(path, () -> {});
    var result = Json.fromTree(response, ConnectionJson.Closing.class);
    int count = result.connections();
    if (count == 0) {
      throw new CommandFailedException(
          "Virtual cluster %s has no connection of principal '%s'. Give the name as 'sluice connections %s' shows it, without 'User:'."
              .formatted(name, closePrincipal, name));
    }
    var message =
        "Closed %s of %s. Clients can reconnect."
            .formatted(Plurals.count(count, "connection"), name);
    output.print(terminal, response, List.of(message));
    return DrainVerdict.exitStatus("Closing", result.result());
  }
}
