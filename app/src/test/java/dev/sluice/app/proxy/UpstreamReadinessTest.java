// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.app.LoopbackPorts;
import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.proxy.config.ProxyConfigLoader;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import dev.sluice.app.proxy.reload.ReloadableConfigFile;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Upstream health is always reported, but affects readiness only on request. */
class UpstreamReadinessTest {

  private static final String REQUIRED = "readinessRequiresUpstream: true";
  private static final short API_VERSIONS = 18;
  private static final int CLOSED_PORT = 1;

  private final HttpClient http = HttpClient.newHttpClient();

  @SuppressWarnings("NullAway.Init") // Each test starts its own.
  private ProxyServer server;

  @AfterEach
  void tearDown() throws Exception {
    server.proxy().stop("test finished");
    assertThat(server.awaitShutdown()).isPresent();
    server.close();
    http.close();
  }

  @Test
  void shouldReportUnreachableUpstreamAndStayReadyByDefault() throws Exception {
    var cluster = start("", "127.0.0.1:" + CLOSED_PORT, "unreachable");

    assertThat(cluster.at("/state").asText()).isEqualTo("serving");
    var broker = cluster.at("/upstream/brokers/0");
    assertThat(broker.fieldNames())
        .toIterable()
        .containsExactly("address", "reachable", "lastError", "lastErrorAt");
    assertThat(broker.at("/lastError").asText()).isEqualTo("connection refused");
    assertThat(get("/readyz").statusCode()).isEqualTo(200);
    assertThat(get("/metrics").body())
        .contains(
            "sluice_upstream_broker_reachable{address=\"127.0.0.1:1\",node_id=\"\",virtual_cluster=\"orders\"} 0.0",
            "sluice_upstream_broker_last_response_timestamp_seconds{");
  }

  @Test
  void shouldNotBeReadyWithoutBrokerIfRequired() throws Exception {
    start(REQUIRED, "127.0.0.1:" + CLOSED_PORT, "unreachable");

    var response = get("/readyz");
    assertThat(response.statusCode()).isEqualTo(503);
    assertThat(response.body()).contains("orders cannot reach any broker.");
  }

  @Test
  void shouldBeReadyWithOneReachableBrokerIfRequired() throws Exception {
    try (var broker = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
      Thread.ofVirtual().start(() -> respondToApiVersions(broker));
      start(
          REQUIRED,
          "127.0.0.1:%d,127.0.0.1:%d".formatted(CLOSED_PORT, broker.getLocalPort()),
          "degraded");

      assertThat(get("/readyz").statusCode()).isEqualTo(200);
    }
  }

  /** Starts a proxy and returns its virtual cluster once it has the given upstream status. */
  private JsonNode start(String management, String bootstrapServers, String status)
      throws IOException {
    var yaml =
        """
        management:
          port: 0
          %s
        virtualClusters:
          - name: orders
            targetCluster: { bootstrapServers: "%s" }
            gateways: [ { name: local, portIdentifiesNode: { bootstrapAddress: "localhost:%d", bindAddress: 127.0.0.1, nodeIdRanges: [ { name: all, start: 0, end: 0 } ] } } ]
        """
            .formatted(management, bootstrapServers, LoopbackPorts.consecutive(2));
    var loader = new ProxyConfigLoader(ConfigSchema.loadProxy(), _ -> Optional.empty());
    var accepted = (Accepted) loader.load(yaml, Path.of("."));
    server =
        ProxyServer.start(accepted.config(), new ReloadableConfigFile(loader, Optional.empty()));
    return await()
        .atMost(Duration.ofSeconds(60))
        .until(
            () -> new ObjectMapper().readTree(get("/api/v1/virtual-clusters/orders").body()),
            cluster -> cluster.at("/upstream/status").asText().equals(status));
  }

  private HttpResponse<String> get(String path) throws Exception {
    var uri = URI.create("http://127.0.0.1:" + server.managementPort() + path);
    return http.send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString());
  }

  private static void respondToApiVersions(ServerSocket broker) {
    while (!broker.isClosed()) {
      try (var connection = broker.accept()) {
        var in = new DataInputStream(connection.getInputStream());
        var request = ByteBuffer.wrap(in.readNBytes(in.readInt()));
        if (request.getShort(0) == API_VERSIONS) {
          var response = ByteBuffer.allocate(14).putInt(10).putInt(request.getInt(Integer.BYTES));
          connection.getOutputStream().write(response.array());
        }
      } catch (IOException _) {
        // The proxy closed the connection, or the test has ended.
      }
    }
  }
}
