package dev.sluice.tools.demo;

import com.fasterxml.jackson.databind.JsonNode;
import dev.sluice.app.cli.client.ManagementClient;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.proxy.ProxyServer;
import dev.sluice.app.proxy.config.ProxyServerConfig;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.protocol.Endpoint;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The proxy, Kafka cluster and terminal that demo steps use.
 *
 * @param terminal the destination for details
 * @param progressTerminal the destination for progress that is always shown
 * @param config the proxy's initial configuration
 */
record DemoEnvironment(
    ProxyServer server,
    ProxyServerConfig config,
    LocalCluster kafka,
    Terminal terminal,
    Terminal progressTerminal,
    InProcessCommandRunner commandRunner) {

  void printDetail(String line) {
    terminal.out().println(line);
  }

  String bootstrapServers(String cluster) {
    return bootstrapAddress(cluster).toString();
  }

  private Endpoint bootstrapAddress(String cluster) {
    var status = server.proxy().virtualCluster(cluster).orElseThrow();
    return status.config().gateways().getFirst().bootstrapAddress();
  }

  String managementUrl() {
    return "http://127.0.0.1:" + server.managementPort();
  }

  /** Reloads the configuration file and returns the result. */
  JsonNode reload() throws InterruptedException {
    try (var client = new ManagementClient(URI.create(managementUrl()), Optional.empty())) {
      return client.post("/api/v1/reload");
    }
  }

  /** Echoes and runs a {@code sluice} command, which must succeed. */
  DemoStep.Result runCommand(String successSummary, String... command) {
    var commandLine = "sluice " + String.join(" ", command);
    printDetail("$ " + commandLine);
    var arguments = new ArrayList<>(List.of(command));
    arguments.addAll(List.of("--management-url", managementUrl()));
    int status = commandRunner.run(terminal, arguments.toArray(String[]::new));
    return status == ExitStatus.SUCCESS
        ? new DemoStep.Result(true, successSummary)
        : new DemoStep.Result(false, "'%s' exited with status %d".formatted(commandLine, status));
  }
}
