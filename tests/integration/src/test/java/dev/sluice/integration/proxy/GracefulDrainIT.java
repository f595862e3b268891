package dev.sluice.integration.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.localcluster.LocalCluster;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Drains and restarts the proxy under a non-idempotent producer, for which retries could duplicate
 * records.
 */
@ExtendWith(SharedClusterExtension.class)
class GracefulDrainIT {

  private static final int DRAINS = 3;

  @Test
  void shouldNotLoseDuplicateOrReorderRecordsWithoutIdempotence(LocalCluster kafka)
      throws Exception {
    var config = EmbeddedProxy.virtualClusterConfig("orders", kafka);
    var initialProxy = EmbeddedProxy.start(List.of(config), VirtualClusterFailurePolicy.DEFAULT);
    initialProxy.awaitServing();
    var clients = new JavaClients(initialProxy.bootstrapServers("orders"));
    var topic = clients.createTopic();
    var workload = new ProducerWorkload(clients, topic);
    try (workload) {
      workload.awaitAcknowledged(100);
      var proxy = initialProxy;
      for (int drain = 0; drain < DRAINS; drain++) {
        proxy.close();
        proxy = EmbeddedProxy.start(List.of(config), VirtualClusterFailurePolicy.DEFAULT);
        proxy.awaitServing();
        workload.awaitAcknowledged(100);
      }
      workload.stop();
      assertThat(workload.failures()).isEmpty();
      try (var consumer =
          clients.consumer(topic, Map.of(ConsumerConfig.GROUP_PROTOCOL_CONFIG, "classic"))) {
        consumer.subscribe(List.of(topic));
        var values = JavaClients.consume(consumer, workload.sent());
        assertThat(sequencesByPartition(values))
            .allSatisfy(GracefulDrainIT::assertStrictlyIncreasing);
        assertThat(values).hasSize(workload.sent());
      } finally {
        proxy.close();
      }
    }
  }

  /** Values are {@code key/sequence}. */
  private static List<List<Integer>> sequencesByPartition(List<String> values) {
    var byKey = new TreeMap<String, List<Integer>>();
    for (var value : values) {
      var parts = value.split("/", 2);
      byKey.computeIfAbsent(parts[0], _ -> new ArrayList<>()).add(Integer.valueOf(parts[1]));
    }
    return List.copyOf(byKey.values());
  }

  private static void assertStrictlyIncreasing(List<Integer> sequences) {
    assertThat(sequences).isSorted().doesNotHaveDuplicates();
  }

  /** Produces a numbered sequence to each of three partitions. */
  private static final class ProducerWorkload implements AutoCloseable {

    private static final int KEYS = 3;
    private static final long PERIOD_MICROS = 500;

    private final KafkaProducer<String, String> producer;
    private final List<Exception> failures = Collections.synchronizedList(new ArrayList<>());
    private final AtomicInteger acknowledged = new AtomicInteger();
    private final AtomicInteger sent = new AtomicInteger();
    private final AtomicBoolean stopped = new AtomicBoolean();
    private final Thread thread;

    ProducerWorkload(JavaClients clients, String topic) {
      producer =
          clients.producer(
              Map.of(
                  ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG,
                  false,
                  ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION,
                  5,
                  ProducerConfig.BATCH_SIZE_CONFIG,
                  500));
      thread = Thread.ofPlatform().name("load").start(() -> run(topic));
    }

    private void run(String topic) {
      for (int sequence = 0; !stopped.get(); sequence++) {
        for (int key = 0; key < KEYS; key++) {
          sent.incrementAndGet();
          var _ =
              producer.send(
                  new ProducerRecord<>(topic, key, "k" + key, key + "/" + sequence),
                  (_, failure) -> {
                    if (failure == null) {
                      acknowledged.incrementAndGet();
                    } else {
                      failures.add(failure);
                    }
                  });
        }
        java.util.concurrent.locks.LockSupport.parkNanos(
            TimeUnit.MICROSECONDS.toNanos(PERIOD_MICROS));
      }
      producer.flush();
    }

    void awaitAcknowledged(int additional) {
      int target = acknowledged.get() + additional;
      org.awaitility.Awaitility.await()
          .atMost(JavaClients.TIMEOUT)
          .until(acknowledged::get, count -> count >= target);
    }

    void stop() throws InterruptedException {
      stopped.set(true);
      thread.join(JavaClients.TIMEOUT.toMillis());
    }

    int sent() {
      return sent.get();
    }

    List<Exception> failures() {
      return failures;
    }

    @Override
    public void close() {
      stopped.set(true);
      producer.close(JavaClients.TIMEOUT);
    }
  }
}
