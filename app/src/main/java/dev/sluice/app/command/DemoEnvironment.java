package dev.sluice.app.command;

import com.fasterxml.jackson.databind.JsonNode;
import dev.sluice.app.configuration.ProxyServerConfig;
import dev.sluice.app.run.ProxyServer;
import dev.sluice.localcluster.EmbeddedCluster;
import dev.sluice.protocol.Endpoint;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The proxy, Kafka cluster and terminal that demo steps use.
 *
 * @param configuration the proxy's initial configuration
 */
record DemoEnvironment(
    ProxyServer running,
    ProxyServerConfig configuration,
    EmbeddedCluster kafka,
    Terminal terminal) {

  void tell(String line) {
    terminal.out().println(line);
  }

  String bootstrapServers(String cluster) {
    return bootstrap(cluster).toString();
  }

  int port(String cluster) {
    return bootstrap(cluster).port();
  }

  private Endpoint bootstrap(String cluster) {
    var view = running.proxy().virtualCluster(cluster).orElseThrow();
    return view.spec().gateways().getFirst().bootstrapAddress();
  }

  String management() {
    return "http://127.0.0.1:" + running.managementPort();
  }

  /** Reloads the configuration file and returns the result. */
  JsonNode reload() throws InterruptedException {
    try (var client = new ManagementClient(URI.create(management()), Optional.empty())) {
      return client.post("/api/v1/reload");
    }
  }

  /**
   * Echoes and runs a {@code sluice} command, and returns whether it exited with the expected
   * status.
   */
  boolean runs(int expected, String... command) {
    tell("$ sluice " + String.join(" ", command));
    var arguments = new ArrayList<>(List.of(command));
    arguments.addAll(List.of("--management", management()));
    int status = CommandLines.of(terminal).execute(arguments.toArray(String[]::new));
    if (status != expected) {
      tell("Expected exit status " + expected + ", found " + status + ".");
    }
    return status == expected;
  }
}
