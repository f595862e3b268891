// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.proxy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.app.cli.client.ManagementClient;
import dev.sluice.app.cli.client.ManagementClientOptions;
import dev.sluice.app.console.AppendingRenderer;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.OutputOption;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.console.TerminalRenderer;
import dev.sluice.app.http.Json;
import dev.sluice.app.proxy.api.ProxyJson;
import dev.sluice.app.proxy.api.UnappliedJson;
import dev.sluice.app.proxy.api.VirtualClusterJson;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code sluice status}. */
@Command(
    name = "status",
    description = {
      "Show the state of each virtual cluster in a running proxy.",
      "The exit status is 5 if a virtual cluster is not serving or is at a connection limit, a broker is unreachable, Kafka keeps failing writes or reads, the audit log is stalled, a configured client cannot log in, a certificate is about to expire, or a file is not applied."
    },
    footer = {
      "",
      "Examples:",
      "  sluice status",
      "  sluice status orders -o json",
      "  sluice status --watch"
    })
public final class StatusCommand implements Callable<Integer> {

  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
  private static final String UNAPPLIED = "unapplied";

  private final Terminal terminal;
  @Mixin private final ManagementClientOptions management = new ManagementClientOptions();
  @Mixin private final OutputOption output = new OutputOption();

  @Parameters(
      arity = "0..1",
      paramLabel = "NAME",
      description = "Show only this virtual cluster, with its brokers.")
  private @Nullable String name;

  @Option(names = "--watch", description = "Keep printing changes until Ctrl-C.")
  private boolean watch;

  public StatusCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws InterruptedException {
    try (var client = management.createClient(terminal)) {
      if (watch) {
        watch(client);
      }
      var status = fetchStatus(client);
      output.print(terminal, status, format(status));
      return isHealthy(status) ? ExitStatus.SUCCESS : ExitStatus.WARNING;
    }
  }

  private boolean isHealthy(JsonNode status) {
    var clusters =
        name == null
            ? Json.fromTree(status, ProxyJson.class).virtualClusters()
            : List.of(Json.fromTree(status, VirtualClusterJson.class));
    return status.path(UNAPPLIED).path("files").isEmpty()
        && !status.path("shuttingDown").asBoolean()
        && clusters.stream().allMatch(cluster -> StatusWarnings.isHealthy(cluster, Instant.now()));
  }

  /** Polls until the process is terminated or the proxy stops responding. */
  private void watch(ManagementClient client) throws InterruptedException {
    var renderer =
        terminal.interactive() ? new TerminalRenderer(terminal) : new AppendingRenderer(terminal);
    while (true) {
      renderer.render(format(fetchStatus(client)));
      Thread.sleep(POLL_INTERVAL);
    }
  }

  private JsonNode fetchStatus(ManagementClient client) throws InterruptedException {
    var status = client.get(name == null ? ApiPaths.CLUSTERS : ApiPaths.cluster(name));
    if (status instanceof ObjectNode fields) {
      client.find("/api/v1/unapplied-files").ifPresent(files -> fields.set(UNAPPLIED, files));
    }
    return status;
  }

  private List<String> format(JsonNode status) {
    var lines = new ArrayList<>(formatClusters(status));
    if (status.has(UNAPPLIED)) {
      lines.addAll(
          ReloadTable.formatUnapplied(Json.fromTree(status.get(UNAPPLIED), UnappliedJson.class)));
    }
    return lines;
  }

  private List<String> formatClusters(JsonNode status) {
    if (name != null) {
      var cluster = Json.fromTree(status, VirtualClusterJson.class);
      var details = new ArrayList<>(StatusDetails.gateways(cluster));
      if (cluster.configHash() != null) {
        details.add("Configuration hash: " + cluster.configHash());
      }
      details.addAll(StatusDetails.logins(cluster));
      if (showsVolatileDetails()) {
        details.addAll(StatusDetails.brokers(cluster));
      }
      return formatTable(List.of(cluster), details);
    }
    var proxy = Json.fromTree(status, ProxyJson.class);
    var footer = new ArrayList<>(List.of(formatConfigSource(proxy.configuration())));
    if (proxy.shuttingDown()) {
      footer.addFirst("The proxy is shutting down and reports that it is not ready.");
    }
    return formatTable(proxy.virtualClusters(), footer);
  }

  private List<String> formatTable(List<VirtualClusterJson> clusters, List<String> footer) {
    var now = Clock.systemUTC().instant();
    var lines = new ArrayList<>(StatusWarnings.headlines(clusters, showsVolatileDetails()));
    lines.addAll(StatusTable.format(clusters, now, terminal.interactive()));
    for (var cluster : clusters) {
      lines.addAll(StatusDetails.disconnects(cluster, showsVolatileDetails()));
    }
    lines.addAll(footer);
    return lines;
  }

  /** What changes with every probe or disconnect would flood a log that --watch appends to. */
  private boolean showsVolatileDetails() {
    return !watch || terminal.interactive();
  }

  private static String formatConfigSource(ProxyJson.Configuration config) {
    return "Configuration from "
        + config.source()
        + " since "
        + config.since()
        + (config.complete() ? "" : " (partially applied)");
  }
}
