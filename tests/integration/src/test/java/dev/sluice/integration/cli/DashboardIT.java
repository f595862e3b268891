package dev.sluice.integration.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.HeadlessBrowser;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.FreePorts;
import dev.sluice.localcluster.LocalClusterConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.InterruptException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Drives the web dashboard through a drain, a failure and reloads in front of a real cluster.
 *
 * <p>Saves screenshots in {@code target/screenshots}.
 */
@Tag("acceptance")
class DashboardIT {

  private static final Path SCREENSHOTS_DIR = Path.of("target", "screenshots");
  private static final Duration SEND_INTERVAL = Duration.ofMillis(20);
  private static final int PORTS = 11;
  private static final int PAYMENTS_PORT_OFFSET = 5;
  private static final int MANAGEMENT_PORT_OFFSET = 10;

  @TempDir private Path dir;
  private int port;
  private HeadlessBrowser browser;

  @BeforeEach
  void setUp() throws Exception {
    browser = HeadlessBrowser.startFor(DashboardIT.class, dir);
  }

  @AfterEach
  void tearDown() {
    if (browser != null) {
      browser.close();
    }
  }

  @Test
  void shouldShowDrainFailureAndReload() throws Exception {
    port = FreePorts.allocateRange(PORTS);
    try (var harness = RollTestHarness.start(LocalClusterConfig.combined(3), dir)) {
      var file = writeConfig(harness, "20s", port + PAYMENTS_PORT_OFFSET);
      try (var _ = SluiceProcess.start("proxy", "-c", file.toString());
          var _ = new BackgroundProducer()) {
        browser.awaitPage("http://127.0.0.1:" + (port + MANAGEMENT_PORT_OFFSET) + "/");
        browser.awaitText("#counts", "2 serving");
        verifyDrain(harness);
        verifyFailureAndRetry();
        verifyReloads(harness);
      }
    }
  }

  /** Pauses a broker so that the drain stays in progress long enough to be observed. */
  private void verifyDrain(RollTestHarness harness) throws Exception {
    int activeController = harness.activeController();
    int pausedNodeId =
        IntStream.of(1, 2, 3).filter(id -> id != activeController).findFirst().orElseThrow();
    var node = harness.kafka().node(pausedNodeId);
    node.pause();
    try {
      clickAndConfirm("orders", "drain");
      browser.awaitText("[data-cluster=orders] .badge", "draining");
      browser.awaitText("[data-cluster=orders] .drain", " left, timeout in ");
      browser.awaitText("[data-cluster=orders] .drain", "Waiting for");
      browser.screenshot(SCREENSHOTS_DIR.resolve("draining.png"));
      browser.click("[data-cluster=orders] a");
      browser.awaitText("#cluster:not([hidden]) .drain", "Waiting for");
      browser.awaitText("#markers", "drain");
      browser.screenshot(SCREENSHOTS_DIR.resolve("draining-details.png"));
      browser.click("#breadcrumb a");
      browser.awaitText("[data-cluster=payments] .notice", "Broker " + pausedNodeId + " at ");
    } finally {
      node.resume();
    }
    browser.awaitText("[data-cluster=orders] .badge", "stopped");
    browser.click("[data-cluster=orders] a");
    browser.awaitText("#cluster:not([hidden]) #history", "Last drain");
    browser.awaitText("#history", "draining → stopped");
    assertThat(browser.text(".last-drain")).contains("closed").doesNotContain("_", "quiesced");
    browser.screenshot(SCREENSHOTS_DIR.resolve("stopped-details.png"));
    browser.click("#breadcrumb a");
  }

  /** Occupies the port so that the start fails, then releases it and retries. */
  private void verifyFailureAndRetry() throws Exception {
    try (var _ = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      clickAndConfirm("orders", "start");
      browser.awaitText("[data-cluster=orders] .badge", "failed");
      browser.awaitText("[data-cluster=orders] .notice", "Cannot listen: port " + port);
      browser.awaitText("#proxy", "1 of 2 serving");
    }
    clickAndConfirm("orders", "retry");
    browser.awaitText("[data-cluster=orders] .badge", "serving");
    browser.awaitText("#proxy[data-state=serving]", "serving");
  }

  private void verifyReloads(RollTestHarness harness) throws Exception {
    writeConfig(harness, "15s", port + PAYMENTS_PORT_OFFSET);
    planAndApplyReload("drainTimeout", "applied");
    assertThat(browser.text("#reload-body tbody")).contains("Keeps connections open", "switched");
    try (var _ = new ServerSocket(port + 4, 1, InetAddress.getLoopbackAddress())) {
      writeConfig(harness, "15s", port + 4);
      planAndApplyReload("gateways", "failed");
      assertThat(browser.text("#reload-body tbody")).contains("kept old config", "" + (port + 4));
      browser.awaitText("#reload-body summary", "applied");
      browser.screenshot(SCREENSHOTS_DIR.resolve("reload-failed.png"));
    }
    browser.awaitText("#counts", "2 serving");
  }

  /** Produces until closed and ignores delivery failures. */
  private final class BackgroundProducer implements AutoCloseable {

    private final KafkaProducer<String, String> producer;
    private final Thread thread;

    BackgroundProducer() throws Exception {
      var clients = new JavaClients("127.0.0.1:" + port);
      var topic = clients.createTopic();
      producer = clients.producer(Map.of());
      thread = Thread.ofVirtual().start(() -> produce(topic));
    }

    private void produce(String topic) {
      try {
        while (true) {
          for (int partition = 0; partition < 3; partition++) {
            var _ = producer.send(new ProducerRecord<>(topic, partition, "", "hello"));
          }
          Thread.sleep(SEND_INTERVAL);
        }
      } catch (InterruptedException | InterruptException | IllegalStateException _) {
        // Closed by the test.
      }
    }

    @Override
    public void close() {
      thread.interrupt();
      producer.close(Duration.ZERO);
    }
  }

  private void clickAndConfirm(String cluster, String action) throws Exception {
    var label = Character.toUpperCase(action.charAt(0)) + action.substring(1);
    browser.awaitText("[data-cluster=%s] [data-action=%s]".formatted(cluster, action), label);
    browser.click("[data-cluster=%s] [data-action=%s]".formatted(cluster, action));
    browser.awaitText("#prompt[open] #prompt-title", label + " " + cluster);
    browser.click("#prompt-confirm");
  }

  private void planAndApplyReload(String section, String outcome) throws Exception {
    browser.click("#reload-plan");
    browser.awaitText("#prompt[open] tbody", section);
    browser.screenshot(SCREENSHOTS_DIR.resolve("planned-" + section + ".png"));
    browser.click("#prompt-confirm");
    browser.awaitText("#reload-body strong", outcome);
  }

  private Path writeConfig(RollTestHarness harness, String drainTimeout, int paymentsPort)
      throws IOException {
    return Files.writeString(
        dir.resolve("proxy.yaml"),
        """
        management: { port: %d }
        reload: { watch: false }
        proxy: { onVirtualClusterFailure: { serve: remaining } }
        network: { proxy: { shutdownTimeout: 20s } }
        virtualClusters:
        %s%s"""
            .formatted(
                port + MANAGEMENT_PORT_OFFSET,
                virtualClusterYaml("orders", drainTimeout, harness, port),
                virtualClusterYaml("payments", "20s", harness, paymentsPort)));
  }

  private static String virtualClusterYaml(
      String name, String drainTimeout, RollTestHarness harness, int port) {
    return """
          - name: %s
            drainTimeout: %s
            targetCluster: { bootstrapServers: "%s" }
            gateways:
              - name: local
                portIdentifiesNode:
                  bootstrapAddress: "127.0.0.1:%d"
                  bindAddress: 127.0.0.1
                  nodeIdRanges: [ { name: all, start: 1, end: 3 } ]
        """
        .formatted(name, drainTimeout, harness.kafka().bootstrapServers(), port);
  }
}
