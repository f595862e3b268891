// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.ReloadFixtures;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SharedSecuredClusters;
import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.proxy.runtime.ConfigOverrides;
import dev.sluice.proxy.runtime.Proxy;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.cluster.RestartMode;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AclOperation;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Reloads and restarts a virtual cluster while kafka-go waits for records. kafka-go uses no fetch
 * sessions, and accepts a Fetch response only if it describes the requested partition.
 */
@ExtendWith(SharedSecuredClusters.Extension.class)
@Tag("acceptance")
class KafkaGoReloadIT {
  private static final String NAME = "orders";
  private static final int OPERATIONS = 50;
  private static final List<String> APIS = List.of("reader", "conn", "client");

  private final List<ClientProcess> consumers = new ArrayList<>();
  private final List<String> produced = new ArrayList<>();
  @TempDir private Path directory;

  /** A SASL client keeps its broker connection, and a plaintext client gets a new one. */
  @ParameterizedTest(name = "SASL tenant: {0}")
  @ValueSource(booleans = {false, true})
  void shouldSeeNoErrorOrReconnect(boolean saslTenant, SharedSecuredClusters clusters)
      throws Exception {
    assumeTrue(
        ClientLibrary.KAFKA_GO.command().isPresent(),
        "kafka-go is not installed; run tools/audit/clients/setup");
    var cluster = clusters.get(KafkaVersion.V4_4);
    var user = cluster.newUser();
    var prefix = user + ".";
    var topic = prefix + "idle";
    cluster.createTopic(topic);
    cluster.allow(user, SecuredCluster.topic(topic), AclOperation.READ);
    var task = new HashMap<String, Object>(Map.of("command", "start", "topic", topic));
    var config = EmbeddedProxy.virtualClusterConfig(NAME, cluster.kafka());
    if (saslTenant) {
      config = EmbeddedProxy.withPrefix(prefix, cluster.virtualClusterConfig(NAME));
      task.put("topic", "idle");
      task.put(
          "security",
          Map.of("mechanism", "PLAIN", "user", user, "password", SecuredCluster.PASSWORD));
    }

    try (var proxy = EmbeddedProxy.start(List.of(config), EmbeddedProxy.SERVE_REMAINING);
        var producer = new JavaClients(cluster.kafka().bootstrapServers()).producer(Map.of())) {
      proxy.awaitServing();
      task.put("bootstrap", proxy.bootstrapServers(NAME));
      try {
        startConsumers(task);
        assertDelivered(producer, topic);
        long closedBefore = countClosedConnections();
        assertThat(closedBefore).as("closed bootstrap connections").isPositive();

        for (int i = 1; i <= OPERATIONS; i++) {
          await()
              .atMost(JavaClients.TIMEOUT)
              .pollInterval(Duration.ofMillis(10))
              .until(() -> areAllWaiting(proxy.proxy()));
          if (i % 2 == 0) {
            restart(proxy.proxy());
          } else {
            var limits = new LimitsConfig(1 << 20, 900 + i, 32);
            var report =
                ReloadFixtures.reload(proxy.proxy(), ConfigOverrides.withLimits(config, limits));
            ReloadFixtures.assertSwitched(report, NAME, SwitchMode.IN_PLACE);
          }
          if (i % 10 == 0) {
            assertDelivered(producer, topic);
          }
        }

        assertThat(countClosedConnections()).as("closed connections").isEqualTo(closedBefore);
      } finally {
        consumers.forEach(ClientProcess::close);
      }
    }
  }

  private void startConsumers(Map<String, Object> task) throws IOException {
    var command = ClientLibrary.KAFKA_GO.command().orElseThrow();
    for (var api : APIS) {
      task.put("role", api);
      task.put("client", api);
      consumers.add(new ClientProcess(command, task, directory.resolve(api).toString()));
    }
  }

  private static void restart(Proxy proxy) {
    var restart =
        proxy.runToCompletion(NAME, name -> proxy.restart(name, RestartMode.KEEP_CONNECTIONS));
    ProxyOperations.awaitResult(restart);
  }

  private boolean areAllWaiting(Proxy proxy) {
    assertNoErrors();
    return proxy.virtualCluster(NAME).orElseThrow().requestsInFlight() >= APIS.size();
  }

  private void assertDelivered(KafkaProducer<String, String> producer, String topic)
      throws Exception {
    var value = "record-" + produced.size();
    producer.send(new ProducerRecord<>(topic, 0, "key", value)).get();
    produced.add(value);
    for (var consumer : consumers) {
      await()
          .atMost(JavaClients.TIMEOUT)
          .until(
              () ->
                  consumer.hasCrashed() || consumer.events("consumed").count() >= produced.size());
      assertNoErrors();
      assertThat(consumer.events("consumed").map(event -> event.path("value").asText()))
          .containsExactlyElementsOf(produced);
    }
  }

  private void assertNoErrors() {
    assertThat(consumers.stream().flatMap(consumer -> consumer.lastError().stream())).isEmpty();
  }

  private long countClosedConnections() {
    return consumers.stream().flatMap(consumer -> consumer.events("closed")).count();
  }
}
