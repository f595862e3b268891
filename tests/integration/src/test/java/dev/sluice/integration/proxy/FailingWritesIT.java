// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.app.HeadlessBrowser;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.ports.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kills a broker under two virtual clusters, of which only one needs every replica, and watches the
 * command and the dashboard on a phone.
 */
@Tag("acceptance")
class FailingWritesIT {

  private static final List<String> NAMES = List.of("relaxed", "strict");

  /** Selects the text that is visible without scrolling. */
  private static final String FIRST_SCREEN =
      """
      [...document.querySelectorAll('#overview .notice')]
        .filter((notice) => notice.getBoundingClientRect().bottom <= innerHeight)
        .map((notice) => notice.innerText)
        .join('|')
      """;

  private final int managementPort = FreePorts.allocateRange(9);
  private final String managementUrl = "http://127.0.0.1:" + managementPort;
  @TempDir private Path dir;

  @Test
  void shouldSayWhoseWritesFailUntilBrokerIsBack() throws Exception {
    try (var browser = HeadlessBrowser.start(dir);
        var kafka = LocalCluster.start(LocalClusterConfig.combined(3));
        var _ = startProxy(kafka);
        var relaxed = startWriter(kafka, "relaxed", 2);
        var strict = startWriter(kafka, "strict", 3)) {
      browser.resize(390, 844);
      browser.awaitPage(managementUrl + "/");
      browser.awaitText("#counts", "2 serving");

      kafka.node(3).kill();
      long killedNanos = System.nanoTime();
      // Kafka holds these writes until their timeout, and meanwhile reports no error.
      for (int partition = 0; partition < 3; partition++) {
        var _ = strict.producer().send(new ProducerRecord<>("strict", partition, "key", "value"));
      }
      await()
          .atMost(SluiceProcess.TIMEOUT)
          .untilAsserted(
              () -> {
                strict.send();
                assertThat(browser.evaluate(FIRST_SCREEN).asText())
                    .containsPattern("strict[^|]*Writes are (stalling|failing)");
              });
      System.out.println(
          "After "
              + Duration.ofNanos(System.nanoTime() - killedNanos)
              + ": "
              + browser.evaluate(FIRST_SCREEN));

      await()
          .atMost(SluiceProcess.TIMEOUT)
          .untilAsserted(
              () -> {
                relaxed.send();
                strict.send();
                assertThat(browser.evaluate(FIRST_SCREEN).asText())
                    .containsPattern("strict[^|]*Writes are failing[^|]*NOT_ENOUGH_REPLICAS")
                    .containsPattern("relaxed[^|]*1 of 3 brokers is unreachable");
              });
      System.out.println("Shown after " + Duration.ofNanos(System.nanoTime() - killedNanos));
      browser.screenshot(
          Files.createDirectories(Path.of("target/screenshots")).resolve("failing-writes.png"));
      assertThat(run(5, "status"))
          .startsWith("strict: Writes are failing")
          .contains("mostly from strict");
      assertThat(run(0, "connections", "strict")).contains("last error: NOT_ENOUGH_REPLICAS");

      kafka.node(3).start();

      await()
          .atMost(SluiceProcess.TIMEOUT)
          .untilAsserted(() -> assertThat(browser.evaluate(FIRST_SCREEN).asText()).isEmpty());
      assertThat(run(0, "status")).startsWith("NAME");
    }
  }

  /** Sends records without waiting for them. */
  private record Writer(KafkaProducer<String, String> producer, String topic)
      implements AutoCloseable {
    void send() {
      var _ = producer.send(new ProducerRecord<>(topic, "value"));
    }

    @Override
    public void close() {
      producer.close(Duration.ZERO);
    }
  }

  private Writer startWriter(LocalCluster kafka, String name, int minIsr) throws Exception {
    try (var admin = new JavaClients(kafka.bootstrapServers()).admin()) {
      var topic =
          new NewTopic(name, 3, (short) 3)
              .configs(Map.of("min.insync.replicas", String.valueOf(minIsr)));
      JavaClients.getResult(admin.createTopics(List.of(topic)).all());
      JavaClients.awaitTopicOnAllBrokers(admin, name);
    }
    var producer = new JavaClients(bootstrapAddress(name)).producer(Map.of("client.id", name));
    JavaClients.produce(producer, name, 10);
    return new Writer(producer, name);
  }

  private String bootstrapAddress(String name) {
    return "127.0.0.1:" + (managementPort + 1 + 4 * NAMES.indexOf(name));
  }

  private SluiceProcess startProxy(LocalCluster kafka) throws Exception {
    var config =
        new StringBuilder("management: { port: " + managementPort + " }\nvirtualClusters:\n");
    for (var name : NAMES) {
      config.append(
          """
          - name: %s
            targetCluster: { bootstrapServers: "%s" }
            gateways: [{ name: local, portIdentifiesNode: { bootstrapAddress: "%s", nodePortCount: 3 } }]
          """
              .formatted(name, kafka.bootstrapServers(), bootstrapAddress(name)));
    }
    var file = Files.writeString(dir.resolve("proxy.yaml"), config);
    return SluiceProcess.start("proxy", "-c", file.toString()).awaitReady(managementPort);
  }

  private String run(int expectedStatus, String... arguments) throws Exception {
    var all = new ArrayList<>(List.of(arguments));
    all.addAll(List.of("--management-url", managementUrl));
    try (var process = SluiceProcess.start(all.toArray(String[]::new))) {
      assertThat(process.awaitExit()).as(process::output).isEqualTo(expectedStatus);
      return process.output();
    }
  }
}
