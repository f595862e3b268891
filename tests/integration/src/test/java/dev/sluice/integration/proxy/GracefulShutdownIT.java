package dev.sluice.integration.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.audit.Audit;
import dev.sluice.audit.client.LogbackSource;
import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.config.LoadProfile;
import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.AuditReport;
import dev.sluice.audit.ledger.AuditThresholds;
import dev.sluice.audit.report.ReportTable;
import dev.sluice.integration.fixture.RawKafkaClient;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.FreePorts;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.protocol.Endpoint;
import dev.sluice.proxy.drain.DrainManager;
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
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Drains one of two virtual clusters under load and then shuts down the proxy process with SIGTERM.
 */
@ExtendWith(SharedClusterExtension.class)
@Tag("integration")
class GracefulShutdownIT {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(15);
  private static final ClientSelection CLIENTS = ClientSelection.parse("java-plain,java-classic");
  private static final List<String> NAMES = List.of("short-drain", "long-drain");

  @TempDir private Path dir;
  private int port;

  @BeforeEach
  void choosePorts() {
    port = FreePorts.allocateRange(9);
  }

  @Test
  void shouldDrainVirtualClustersConcurrentlyOnSigterm(LocalCluster kafka) throws Exception {
    verifyShutdownsUnderLoad(kafka, 1);
  }

  @Test
  @Tag("acceptance")
  void shouldDrainVirtualClustersConcurrentlyAcrossTenShutdowns(LocalCluster kafka)
      throws Exception {
    verifyShutdownsUnderLoad(kafka, 10);
  }

  private void verifyShutdownsUnderLoad(LocalCluster kafka, int times) throws Exception {
    var configFile = writeConfig(kafka);
    var proxy = startProxy(configFile);
    try (var shortDrainAudit = startAudit(kafka, "short-drain");
        var longDrainAudit = startAudit(kafka, "long-drain")) {
      for (int i = 0; i < times; i++) {
        assertDrainDoesNotAffectNeighbor(shortDrainAudit, longDrainAudit);
        assertConcurrentDrainOnSigterm(proxy);
        proxy.close();
        proxy = startProxy(configFile);
        awaitLoad(shortDrainAudit);
        awaitLoad(longDrainAudit);
      }
      assertNoLoss(shortDrainAudit.finish());
      assertNoLoss(longDrainAudit.finish());
    } finally {
      proxy.close();
    }
  }

  private void assertDrainDoesNotAffectNeighbor(Audit shortDrainAudit, Audit longDrainAudit)
      throws Exception {
    awaitLoad(shortDrainAudit);
    var _ = shortDrainAudit.takeIntervalStats();
    post("long-drain/drain");
    await().atMost(TIMEOUT).until(() -> get("long-drain").contains("\"state\":\"stopped\""));
    awaitLoad(shortDrainAudit);
    assertThat(shortDrainAudit.takeIntervalStats())
        .allSatisfy((_, stats) -> assertThat(stats.incidentsByMessage()).isEmpty());
    post("long-drain/start");
    awaitLoad(longDrainAudit);
  }

  /**
   * Connects a stalled client to each virtual cluster, so that both drains run until their
   * timeouts.
   */
  private void assertConcurrentDrainOnSigterm(SluiceProcess proxy) throws Exception {
    try (var _ = StalledClient.connect(port);
        var _ = StalledClient.connect(port + 4)) {
      proxy.signal("TERM");
      assertThat(proxy.awaitExit(TIMEOUT)).as(proxy.output()).isZero();
    }
    var output = proxy.output().lines().toList();
    var drainingLines = transitionLineIndexes(output, "draining");
    var stoppedLines = transitionLineIndexes(output, "stopped");
    assertThat(List.of(drainingLines.size(), stoppedLines.size()))
        .as("%s", output)
        .containsExactly(2, 2);
    assertThat(drainingLines.getLast())
        .as("the virtual clusters drain concurrently")
        .isLessThan(stoppedLines.getFirst());
    assertThat(output.get(stoppedLines.getFirst())).contains("virtualCluster=\"short-drain\" ");
    assertThat(drainReportLines(output))
        .as("%s", output)
        .hasSize(2)
        .allMatch(line -> line.contains("QUIESCED="));
  }

  /** Returns the indexes of the log lines that report a transition to the state during shutdown. */
  private static List<Integer> transitionLineIndexes(List<String> output, String state) {
    return Stream.iterate(0, i -> i < output.size(), i -> i + 1)
        .filter(i -> output.get(i).contains(" to=\"" + state + "\" "))
        .filter(i -> i > indexOfLine(output, "Shutting down"))
        .toList();
  }

  private static List<String> drainReportLines(List<String> output) {
    return output.subList(indexOfLine(output, "Shutting down"), output.size()).stream()
        .filter(line -> line.contains(DrainManager.class.getSimpleName()))
        .filter(line -> line.contains("Drained"))
        .toList();
  }

  private static int indexOfLine(List<String> output, String text) {
    return Stream.iterate(0, i -> i < output.size(), i -> i + 1)
        .filter(i -> output.get(i).contains(text))
        .findFirst()
        .orElseThrow();
  }

  /**
   * Allows exceptions and redelivery, because a group resumes from its last commit after the
   * outage.
   */
  private static void assertNoLoss(AuditReport report) {
    var thresholds =
        AuditThresholds.DEFAULT
            .withMaxCount(AuditMetric.EXCEPTIONS, Long.MAX_VALUE)
            .withMaxCount(AuditMetric.DUPLICATED, Long.MAX_VALUE);
    var verdict = thresholds.evaluate(report);
    var table = String.join("\n", ReportTable.format(report, verdict));
    System.out.println(table);
    assertThat(verdict.violations()).as(table).isEmpty();
    var producer = report.clients().getFirst();
    assertThat(producer.total(AuditMetric.DUPLICATED)).as(table).isZero();
    var event = Objects.requireNonNull(producer.phases().get(AuditPhase.EVENT));
    assertThat(event.incidentsByMessage()).as(table).doesNotContainKey("cancelled: PRODUCE");
  }

  private Audit startAudit(LocalCluster kafka, String name) throws InterruptedException {
    var plan =
        AuditConfig.of("127.0.0.1:" + (port + 4 * NAMES.indexOf(name)))
            .withDirectBootstrapServers(kafka.bootstrapServers())
            .withClients(CLIENTS);
    var audit = Audit.start(plan, new LogbackSource());
    assertThat(audit.warmUp(_ -> {})).as("clients of %s without progress", name).isEmpty();
    audit.enterPhase(AuditPhase.EVENT);
    return audit;
  }

  private static void awaitLoad(Audit audit) {
    long target = audit.sentCount() + 2L * LoadProfile.DEFAULT.recordsPerSecond();
    await().atMost(TIMEOUT).until(audit::sentCount, sent -> sent >= target);
  }

  private SluiceProcess startProxy(Path configFile) throws IOException {
    var proxy = SluiceProcess.start("proxy", "-c", configFile.toString());
    try {
      await("the proxy is ready").atMost(TIMEOUT).until(() -> isReady());
      return proxy;
    } catch (RuntimeException e) {
      var output = proxy.output();
      proxy.close();
      throw new AssertionError("The proxy did not become ready. Output: " + output, e);
    }
  }

  private boolean isReady() throws InterruptedException {
    try {
      return send(HttpRequest.newBuilder(managementUri("/readyz")).build())
          .contains("\"ready\":true");
    } catch (IOException _) {
      return false; // The management port is not bound yet.
    }
  }

  private String get(String cluster) throws IOException, InterruptedException {
    return send(
        HttpRequest.newBuilder(managementUri("/api/v1/virtual-clusters/" + cluster)).build());
  }

  private void post(String path) throws IOException, InterruptedException {
    var uri = managementUri("/api/v1/virtual-clusters/" + path);
    send(HttpRequest.newBuilder(uri).POST(HttpRequest.BodyPublishers.noBody()).build());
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
        network: { proxy: { shutdownTimeout: %ds } }
        virtualClusters:
        """
            .formatted(port + 8, SHUTDOWN_TIMEOUT.toSeconds());
    return Files.writeString(
        dir.resolve("proxy.yaml"),
        text
            + virtualClusterYaml(kafka, "short-drain", 5, port)
            + virtualClusterYaml(kafka, "long-drain", 8, port + 4));
  }

  private static String virtualClusterYaml(
      LocalCluster kafka, String name, int drainTimeout, int port) {
    return """
          - name: %s
            drainTimeout: %ds
            # A client that stalls for half of this time can send a request that crosses the close.
            drain: { throttleTime: 200ms }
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
