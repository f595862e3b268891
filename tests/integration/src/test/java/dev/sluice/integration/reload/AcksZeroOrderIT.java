package dev.sluice.integration.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.proxy.cluster.RestartMode;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests the record order of an {@code acks=0} producer that sends faster than Kafka appends. */
@ExtendWith(SharedClusterExtension.class)
@Tag("acceptance")
class AcksZeroOrderIT {

  private static final String NAME = "orders";
  private static final int RESTARTS = 5;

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

  @Test
  void shouldKeepOrderWhenRestartsCloseConnections(LocalCluster kafka) throws Exception {
    var direct = new JavaClients(kafka.bootstrapServers());
    var topic = direct.createTopic(1, 3);
    int sent = 0;
    try (var proxy = EmbeddedProxy.startFor(kafka, NAME);
        var producer = new JavaClients(proxy.bootstrapServers(NAME)).producer(PRODUCER_CONFIG)) {
      for (int i = 0; i < RESTARTS; i++) {
        // Exceeds the producer's buffer, so the producer is connected when the restart begins.
        for (int end = sent + 2_000; sent < end; sent++) {
          var _ = producer.send(new ProducerRecord<>(topic, KEY, Integer.toString(sent)));
        }
        var startTime = Instant.now();
        var _ = proxy.proxy().restart(NAME, RestartMode.CLOSE_CONNECTIONS);
        while (!hasDrainedSince(proxy, startTime)) {
          var _ = producer.send(new ProducerRecord<>(topic, KEY, Integer.toString(sent++)));
        }
      }
      producer.flush();

      try (var consumer = direct.consumer(topic, Map.of())) {
        consumer.subscribe(List.of(topic));
        var values = JavaClients.consume(consumer, sent);
        assertThat(values.size()).as("records in the log").isEqualTo(sent);
        assertThat(countReordered(values)).as("reordered records").isZero();
      }
    }
  }

  private static boolean hasDrainedSince(EmbeddedProxy proxy, Instant startTime) {
    var lastDrain = proxy.proxy().virtualCluster(NAME).orElseThrow().lastDrain();
    return lastDrain.filter(drain -> !drain.startedAt().isBefore(startTime)).isPresent();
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
