// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.security;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SharedSecuredClusters;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Executors;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the record order of an {@code acks=0} producer that sends faster than Kafka appends. */
@ExtendWith(SharedSecuredClusters.Extension.class)
@Tag("acceptance")
class AcksZeroOrderIT {

  private static final int RESTARTS = 2;

  /** Each record is a request of its own, so requests pile up in the broker's socket buffer. */
  private static final Map<String, Object> PRODUCER_CONFIG =
      Map.of(
          ProducerConfig.ACKS_CONFIG,
          "0",
          ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG,
          false,
          ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION,
          1,
          ProducerConfig.BATCH_SIZE_CONFIG,
          0,
          ProducerConfig.BUFFER_MEMORY_CONFIG,
          1 << 20);

  private static final String KEY = "k".repeat(4_000);

  private final String topic = "events-" + UUID.randomUUID();

  @TempDir private Path directory;

  @ParameterizedTest
  @EnumSource(names = {"V3_9", "V4_4"})
  void shouldKeepOrderWhenRestartsCloseConnections(
      KafkaVersion version, SharedSecuredClusters clusters) throws Exception {
    var cluster = clusters.get(version);
    var user = cluster.newUser();
    try (var proxy = new SecuredProxyProcess(cluster, directory)) {
      cluster.createTopic(topic);
      cluster.allow(user, SecuredCluster.topic(topic), AclOperation.WRITE, AclOperation.READ);
      cluster.allow(user, SecuredCluster.group(topic), AclOperation.READ);
      var security = Map.<String, Object>copyOf(cluster.clientConfig(user));
      proxy.awaitServing();

      int sent = produceDuringRestarts(proxy, security);

      try (var consumer = new JavaClients(cluster.bootstrapServers()).consumer(topic, security)) {
        consumer.assign(List.of(new TopicPartition(topic, 0)));
        var values = JavaClients.consume(consumer, sent);
        assertThat(values.size()).as("records in the log").isEqualTo(sent);
        assertThat(countReordered(values))
            .as("reordered records; proxy log:%n%s", proxy.output())
            .isZero();
      }
    }
  }

  /** Returns the number of records sent. */
  private int produceDuringRestarts(SecuredProxyProcess proxy, Map<String, Object> security)
      throws Exception {
    var config = new HashMap<>(security);
    config.putAll(PRODUCER_CONFIG);
    int sent = 0;
    try (var executor = Executors.newSingleThreadExecutor();
        var producer = new JavaClients(proxy.bootstrapServers()).producer(config)) {
      for (int i = 0; i < RESTARTS; i++) {
        // Exceeds the producer's buffer, so the producer is connected when the restart begins.
        for (int end = sent + 2_000; sent < end; sent++) {
          var _ = producer.send(new ProducerRecord<>(topic, 0, KEY, Integer.toString(sent)));
        }
        var restart =
            executor.submit(() -> proxy.command("restart", "orders", "--close-connections"));
        while (!restart.isDone()) {
          var _ = producer.send(new ProducerRecord<>(topic, 0, KEY, Integer.toString(sent++)));
        }
        restart.get();
      }
    }
    return sent;
  }

  private static int countReordered(List<String> values) {
    int reordered = 0;
    int highest = -1;
    for (var value : values) {
      int sequence = Integer.parseInt(value);
      reordered += sequence < highest ? 1 : 0;
      highest = Math.max(highest, sequence);
    }
    return reordered;
  }
}
