// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.integration.fixture.Subprocess;
import dev.sluice.localcluster.LocalCluster;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;

/** Runs Kafka's console and performance tools through the proxy. */
@ExtendWith(SharedClusterExtension.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("acceptance")
class KafkaToolsIT {

  private static final String TOOLS_PACKAGE = "org.apache.kafka.tools.";

  private EmbeddedProxy proxy;
  private String bootstrapServers;

  @BeforeAll
  void startProxy(LocalCluster kafka) {
    proxy = EmbeddedProxy.startFor(kafka, "orders");
    bootstrapServers = proxy.bootstrapServers("orders");
  }

  @AfterAll
  void stopProxy() {
    proxy.close();
  }

  @Test
  void shouldSupportConsoleProducerAndConsumer() throws Exception {
    var topic = new JavaClients(bootstrapServers).createTopic();
    List<String> lines =
        IntStream.range(0, 100).mapToObj(i -> "v" + i).collect(Collectors.toList());
    var produced =
        Subprocess.runKafkaTool(
            TOOLS_PACKAGE + "ConsoleProducer",
            String.join("\n", lines) + "\n",
            "--bootstrap-server",
            bootstrapServers,
            "--topic",
            topic);
    assertThat(produced.exitStatus()).as(produced.output()).isZero();
    var consumed =
        Subprocess.runKafkaTool(
            TOOLS_PACKAGE + "consumer.ConsoleConsumer",
            "",
            "--bootstrap-server",
            bootstrapServers,
            "--topic",
            topic,
            "--from-beginning",
            "--max-messages",
            "100");
    assertThat(consumed.exitStatus()).as(consumed.output()).isZero();
    assertThat(consumed.output().lines()).containsAll(lines);
  }

  @Test
  void shouldSupportPerformanceTools() throws Exception {
    var topic = new JavaClients(bootstrapServers).createTopic();
    var produced =
        Subprocess.runKafkaTool(
            TOOLS_PACKAGE + "ProducerPerformance",
            "",
            "--topic",
            topic,
            "--num-records",
            "20000",
            "--record-size",
            "1000",
            "--throughput",
            "-1",
            "--producer-props",
            "bootstrap.servers=" + bootstrapServers);
    assertThat(produced.output()).contains("20000 records sent");
    assertThat(produced.exitStatus()).isZero();
    var consumed =
        Subprocess.runKafkaTool(
            TOOLS_PACKAGE + "ConsumerPerformance",
            "",
            "--bootstrap-server",
            bootstrapServers,
            "--topic",
            topic,
            "--timeout",
            "60000",
            "--num-records",
            "20000");
    assertThat(consumed.exitStatus()).as(consumed.output()).isZero();
    assertThat(consumed.output()).contains("20000");
  }
}
