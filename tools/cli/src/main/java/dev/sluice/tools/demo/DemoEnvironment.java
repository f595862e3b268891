// SPDX-License-Identifier: Apache-2.0
package dev.sluice.tools.demo;

import com.fasterxml.jackson.databind.JsonNode;
import dev.sluice.app.cli.client.ManagementClient;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.proxy.ProxyServer;
import dev.sluice.app.proxy.config.ProxyServerConfig;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.proxy.runtime.cluster.VirtualClusterStatus;
import java.net.ServerSocket;
import java.net.URI;
import java.util.Optional;

/**
 * The proxy, Kafka cluster and terminal that demo steps use.
 *
 * @param terminal the destination for details
 * @param progressTerminal the destination for progress that is always shown
 * @param config the proxy's initial configuration
 * @param conflictingSocket holds the port of {@code payments} until a step closes it
 */
record DemoEnvironment(
    ProxyServer server,
    ProxyServerConfig config,
    LocalCluster kafka,
    Terminal terminal,
    Terminal progressTerminal,
    ServerSocket conflictingSocket) {

  void printDetail(String line) {
    terminal.out().println(line);
  }

  VirtualClusterStatus status(String cluster) {
    return server.proxy().virtualCluster(cluster).orElseThrow();
  }

  String bootstrapServers(String cluster) {
    return status(cluster).config().gateways().getFirst().bootstrapAddress().toString();
  }

  String managementUrl() {
    return "http://127.0.0.1:" + server.managementPort();
  }

  /** Reloads the configuration file and returns the result. */
  JsonNode reload() throws InterruptedException {
    try (var client = new ManagementClient(URI.create(managementUrl()), Optional.empty())) {
      return client.postForOutcome("/api/v1/reload", "");
    }
  }
}
