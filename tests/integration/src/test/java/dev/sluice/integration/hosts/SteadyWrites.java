// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;

/**
 * Sends ten records a second with acks=all, to each partition of the topic of a {@link
 * HostCluster}.
 */
final class SteadyWrites implements AutoCloseable {
  private static final int PARTITIONS = 3;
  private final List<Future<RecordMetadata>> sends =
      Collections.synchronizedList(new ArrayList<>());
  private final ScheduledExecutorService writer = Executors.newSingleThreadScheduledExecutor();
  private final KafkaProducer<String, String> producer;

  SteadyWrites(HostCluster cluster) throws Exception {
    producer = cluster.producer(Map.of("acks", "all", "delivery.timeout.ms", 300_000));
    var count = new AtomicInteger();
    Runnable send =
        () -> {
          int partition = count.getAndIncrement() % PARTITIONS;
          sends.add(
              producer.send(new ProducerRecord<>(HostCluster.TOPIC, partition, "key", "payment")));
        };
    var _ = writer.scheduleWithFixedDelay(send, 0, 100, TimeUnit.MILLISECONDS);
  }

  /** Waits until every record since the last call has been acknowledged. */
  void assertNoneFailed() throws Exception {
    var sent = List.copyOf(sends);
    sends.clear();
    assertThat(sent).isNotEmpty();
    for (Future<RecordMetadata> send : sent) {
      send.get();
    }
  }

  @Override
  public void close() {
    writer.shutdownNow();
    producer.close(Duration.ZERO);
  }
}
