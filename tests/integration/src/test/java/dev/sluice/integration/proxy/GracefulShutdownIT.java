// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;
import static org.awaitility.Awaitility.await;

import dev.sluice.app.http.GeneratedTokens;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.integration.fixture.ClientImpactAssertions;
import dev.sluice.integration.fixture.DeliveryAudits;
import dev.sluice.integration.fixture.RawKafkaClient;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.protocol.Endpoint;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Drains one of two virtual clusters, and then shuts down the proxy process with SIGTERM while the
 * other is under load.
 */
@ExtendWith(SharedClusterExtension.class)
@Tag("acceptance")
class GracefulShutdownIT {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @TempDir private Path dir;
  private final int port = FreePorts.allocateRange(9);

  @Test
  void shouldDrainVirtualClustersConcurrentlyOnSigterm(LocalCluster kafka) throws Exception {
    var configFile = writeConfig(kafka);
    var auditConfig =
        DeliveryAudits.lightConfig(
            "127.0.0.1:" + port,
            kafka.bootstrapServers(),
            ClientSelection.parse("java-plain,java-classic"));
    try (var proxy = startProxy(configFile);
        var audit = DeliveryAudits.start(auditConfig)) {
      audit.takeIntervalStats();
      audit.enterPhase(AuditPhase.EVENT);
      post("short-drain/drain");
      awaitState("short-drain", "stopped");
      post("short-drain/start");
      awaitState("short-drain", "serving");
      assertThat(DeliveryAudits.awaitProgress(audit)).as("the neighbor's incidents").isEmpty();

      assertConcurrentDrainOnSigterm(proxy);

      try (var _ = startProxy(configFile)) {
        DeliveryAudits.awaitProgress(audit);
        ClientImpactAssertions.assertNoWorseThanBrokerRestart(audit.finish());
      }
    }
  }

  /** A stalled client keeps each virtual cluster draining until its own timeout. */
  private void assertConcurrentDrainOnSigterm(SluiceProcess proxy) throws Exception {
    try (var _ = StalledClient.connect(port);
        var _ = StalledClient.connect(port + 4)) {
      proxy.signal("TERM");
      await()
          .atMost(TIMEOUT)
          .untilAsserted(() -> assertThat(shutdownLines(proxy, " to=\"stopped\" ")).isNotEmpty());
      assertThat(shutdownLines(proxy, " to=\"draining\" ")).hasSize(2);
      assertThat(shutdownLines(proxy, " to=\"stopped\" "))
          .singleElement(STRING)
          .contains("virtualCluster=\"short-drain\" ");
    }
    // The stalled client of short-drain was force-closed.
    assertThat(proxy.awaitExit(TIMEOUT)).as(proxy.output()).isEqualTo(4);
    assertThat(shutdownLines(proxy, " to=\"stopped\" ")).hasSize(2);
    assertThat(shutdownLines(proxy, "Drained"))
        .filteredOn(line -> line.contains("long-drain"))
        .singleElement(STRING)
        .containsPattern(" closed=\"[1-9]")
        .contains("forceClosed=\"0\"");
  }

  private static List<String> shutdownLines(SluiceProcess proxy, String text) {
    return proxy
        .output()
        .lines()
        .dropWhile(line -> !line.contains("Shutting down"))
        .filter(line -> line.contains(text))
        .toList();
  }

  private void awaitState(String cluster, String state) {
    await()
        .atMost(TIMEOUT)
        .until(() -> get(cluster), status -> status.contains("\"state\":\"" + state + "\""));
  }

  private SluiceProcess startProxy(Path configFile) throws IOException {
    return SluiceProcess.start("proxy", "-c", configFile.toString()).awaitReady(port + 8);
  }

  private String get(String cluster) throws IOException, InterruptedException {
    return send(
        HttpRequest.newBuilder(managementUri("/api/v1/virtual-clusters/" + cluster)).build());
  }

  private void post(String path) throws IOException, InterruptedException {
    var uri = managementUri("/api/v1/virtual-clusters/" + path);
    send(GeneratedTokens.request(uri).POST(HttpRequest.BodyPublishers.noBody()).build());
  }

  private static String send(HttpRequest request) throws IOException, InterruptedException {
    try (var http = HttpClient.newHttpClient()) {
      return http.send(request, BodyHandlers.ofString()).body();
    }
  }

  private URI managementUri(String path) {
    return URI.create("http://127.0.0.1:" + (port + 8) + path);
  }

  private Path writeConfig(LocalCluster kafka) throws IOException {
    var text =
        """
        management: { port: %d }
        network: { proxy: { shutdownTimeout: 20m } }
        virtualClusters:
        """
            .formatted(port + 8);
    return Files.writeString(
        dir.resolve("proxy.yaml"),
        text
            + virtualClusterYaml(kafka, "long-drain", 600, port)
            + virtualClusterYaml(kafka, "short-drain", 1, port + 4));
  }

  private static String virtualClusterYaml(
      LocalCluster kafka, String name, int drainTimeout, int port) {
    return """
          - name: %s
            drainTimeout: %ds
            targetCluster: { bootstrapServers: "%s" }
            gateways:
              - name: local
                portIdentifiesNode:
                  bootstrapAddress: "127.0.0.1:%d"
                  bindAddress: 127.0.0.1
                  nodeIdRanges: [ { name: all, start: 1, end: 3 } ]
        """
        .formatted(name, drainTimeout, kafka.bootstrapServers(), port);
  }

  /** Completes one request and then leaves a second one partially sent. */
  private record StalledClient(RawKafkaClient client) implements AutoCloseable {

    static StalledClient connect(int port) throws IOException {
      var client = new RawKafkaClient(new Endpoint("127.0.0.1", port));
      client.sendAndReceive(new ApiVersionsRequestData(), (short) 0);
      client.write(ByteBuffer.allocate(2 * Integer.BYTES).putInt(100).array());
      return new StalledClient(client);
    }

    @Override
    public void close() throws IOException {
      client.close();
    }
  }
}
