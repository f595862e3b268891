// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.app.HeadlessBrowser;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.config.LocalNodeConfig;
import dev.sluice.localcluster.config.ProcessRole;
import dev.sluice.localcluster.ports.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Drives the web dashboard through a drain, a failure and reloads in front of a real cluster.
 *
 * <p>Saves screenshots in {@code target/screenshots}. The manual's screenshot needs steady traffic
 * instead. To refresh it, let {@code ./sluice up} run for a minute, with a {@code ./sluice restart
 * orders} halfway, and then run:
 *
 * <pre>
 * chromium --headless --hide-scrollbars --window-size=1360,900 --virtual-time-budget=3000 \
 *   --screenshot=docs/dashboard.png 'http://localhost:9190/#/clusters/orders'
 * </pre>
 */
@Tag("acceptance")
class DashboardIT {

  private static final Path SCREENSHOTS_DIR = Path.of("target", "screenshots");
  private static final String TOPIC = "orders";
  private static final int ONE_HOUR_MS = 3_600_000;
  private static final int PAUSED_NODE = 2;
  private static final int PORTS = 15;
  private static final int PAYMENTS_PORT_OFFSET = 5;
  private static final int MANAGEMENT_PORT_OFFSET = 10;

  /** Clear of the previous range, because a reload may not give a broker's port to another. */
  private static final int MOVED_PAYMENTS_PORT_OFFSET = 11;

  @TempDir private Path dir;
  private int port;
  private HeadlessBrowser browser;

  @BeforeEach
  void setUp() throws Exception {
    browser = HeadlessBrowser.start(dir);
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
    var nodes =
        List.of(
            new LocalNodeConfig(1, Set.of(ProcessRole.BROKER, ProcessRole.CONTROLLER)),
            new LocalNodeConfig(PAUSED_NODE, Set.of(ProcessRole.BROKER)));
    // The paused broker must stay in the metadata.
    var config =
        LocalClusterConfig.of(nodes).withProperty("broker.session.timeout.ms", "" + ONE_HOUR_MS);
    try (var kafka = LocalCluster.start(config);
        var admin = new JavaClients(kafka.bootstrapServers()).admin()) {
      var topic = new NewTopic(TOPIC, Map.of(0, List.of(PAUSED_NODE)));
      JavaClients.getResult(admin.createTopics(List.of(topic)).all());
      var file = writeConfig(kafka, "1h", port + PAYMENTS_PORT_OFFSET);
      var producer =
          new JavaClients("127.0.0.1:" + port)
              .producer(
                  Map.of(
                      "request.timeout.ms", ONE_HOUR_MS, "delivery.timeout.ms", 2 * ONE_HOUR_MS));
      try (var _ = SluiceProcess.start("proxy", "-c", file.toString())) {
        browser.awaitPage("http://127.0.0.1:" + (port + MANAGEMENT_PORT_OFFSET) + "/");
        browser.awaitText("#counts", "2 serving");
        verifyDrain(kafka, producer);
        verifyFailureAndRetry();
        JavaClients.produce(producer, TOPIC, 1);
        verifyReloads(kafka);
      } finally {
        producer.close(Duration.ZERO);
      }
    }
  }

  /** A request to a paused broker keeps the drain in progress until the broker resumes. */
  private void verifyDrain(LocalCluster kafka, KafkaProducer<String, String> producer)
      throws Exception {
    JavaClients.produce(producer, TOPIC, 1);
    var node = kafka.node(PAUSED_NODE);
    node.pause();
    try {
      var _ = producer.send(new ProducerRecord<>(TOPIC, "hello"));
      await("the request is in flight")
          .atMost(JavaClients.TIMEOUT)
          .untilAsserted(
              () ->
                  assertThat(
                          browser.evaluate("fetch('/metrics').then(each => each.text())").asText())
                      .containsPattern("requests_in_flight\\{virtual_cluster=\"orders\"} [1-9]"));
      browser.useGeneratedToken();
      clickAndConfirm("orders", "drain");
      browser.awaitText("[data-cluster=orders] .badge", "draining");
      browser.awaitText("[data-cluster=orders] .drain", " remaining, timeout in ");
      browser.awaitText("[data-cluster=orders] .drain", "Blocked by");
      browser.screenshot(SCREENSHOTS_DIR.resolve("draining.png"));
      browser.click("[data-cluster=orders] a");
      browser.awaitText("#cluster:not([hidden]) .drain", "Blocked by");
      browser.awaitText("#markers", "drain");
      browser.screenshot(SCREENSHOTS_DIR.resolve("draining-details.png"));
      browser.click("#breadcrumb a");
      browser.awaitText("[data-cluster=payments] .notice", "Broker " + PAUSED_NODE + " at ");
    } finally {
      node.resume();
    }
    browser.awaitText("[data-cluster=orders] .badge", "stopped");
    browser.click("[data-cluster=orders] a");
    browser.awaitText("#cluster:not([hidden]) #history", "Last drain");
    browser.awaitText("#history", "draining → stopped");
    assertThat(browser.text(".last-drain"))
        .containsPattern("\\d+ kept, \\d+ closed, \\d+ force-closed");
    browser.screenshot(SCREENSHOTS_DIR.resolve("stopped-details.png"));
    browser.click("#breadcrumb a");
  }

  /** Occupies the port so that the start fails, then releases it and retries. */
  private void verifyFailureAndRetry() throws Exception {
    try (var _ = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      clickAndConfirm("orders", "start");
      browser.awaitText("[data-cluster=orders] .notice", "Cannot listen: port " + port);
      browser.awaitText("[data-cluster=orders] .badge", "stopped");
    }
    clickAndConfirm("orders", "start");
    browser.awaitText("[data-cluster=orders] .badge", "serving");
    browser.awaitText("#proxy[data-state=serving]", "serving");
  }

  private void verifyReloads(LocalCluster kafka) throws Exception {
    writeConfig(kafka, "2h", port + PAYMENTS_PORT_OFFSET);
    planAndApplyReload("drainTimeout", "applied");
    assertThat(browser.text("#reload-body tbody")).contains("Changed drainTimeout.", "applied");
    int occupiedPort = port + MOVED_PAYMENTS_PORT_OFFSET;
    try (var _ = new ServerSocket(occupiedPort, 1, InetAddress.getLoopbackAddress())) {
      writeConfig(kafka, "2h", occupiedPort);
      planAndApplyReload("gateways", "failed");
      assertThat(browser.text("#reload-body tbody"))
          .contains("Kept the previous configuration", "" + occupiedPort);
      browser.awaitText("#reload-body summary", "applied");
      browser.screenshot(SCREENSHOTS_DIR.resolve("reload-failed.png"));
    }
    browser.awaitText("#counts", "2 serving");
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

  private Path writeConfig(LocalCluster kafka, String drainTimeout, int paymentsPort)
      throws IOException {
    return Files.writeString(
        dir.resolve("proxy.yaml"),
        """
        management: { port: %d }
        reload: { watch: false }
        proxy: { onVirtualClusterFailure: { serve: remaining } }
        network: { proxy: { shutdownTimeout: 2h } }
        virtualClusters:
        %s%s"""
            .formatted(
                port + MANAGEMENT_PORT_OFFSET,
                virtualClusterYaml("orders", drainTimeout, kafka, port),
                virtualClusterYaml("payments", "1h", kafka, paymentsPort)));
  }

  private static String virtualClusterYaml(
      String name, String drainTimeout, LocalCluster kafka, int port) {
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
        .formatted(name, drainTimeout, kafka.bootstrapServers(), port);
  }
}
