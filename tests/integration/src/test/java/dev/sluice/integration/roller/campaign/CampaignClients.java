// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller.campaign;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.localcluster.LocalCluster;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;

/** The applications of one round: they write to the busy topic, and say what does not work. */
final class CampaignClients implements AutoCloseable {

  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final JavaClients clients;
  private final Producer<String, String> producer;
  private final Producer<String, String> bulkProducer;
  private final ScheduledExecutorService scheduler = Executors.newScheduledThreadPool(2);
  private final Map<String, RecordMetadata> acknowledged = new ConcurrentHashMap<>();
  private final AtomicInteger failedWrites = new AtomicInteger();

  CampaignClients(LocalCluster kafka, boolean writesInBulk) {
    clients = new JavaClients(kafka.bootstrapServers());
    producer = clients.producer(impatient("all"));
    bulkProducer = clients.producer(impatient("1"));
    var _ = scheduler.scheduleWithFixedDelay(this::write, 0, 200, TimeUnit.MILLISECONDS);
    if (writesInBulk) {
      var _ = scheduler.scheduleAtFixedRate(this::writeInBulk, 0, 18, TimeUnit.MILLISECONDS);
    }
  }

  private static Map<String, Object> impatient(String acks) {
    return Map.of(
        "acks",
        acks,
        "enable.idempotence",
        "false",
        "linger.ms",
        "0",
        "request.timeout.ms",
        "2000",
        "delivery.timeout.ms",
        "4000",
        "max.block.ms",
        "4000");
  }

  private void write() {
    for (int id : CampaignCluster.BROKER_IDS) {
      String value = UUID.randomUUID().toString();
      var _ =
          producer.send(
              new ProducerRecord<>(CampaignCluster.BUSY, id - 1, "key", value),
              (written, error) -> {
                if (error == null) {
                  acknowledged.put(value, written);
                } else {
                  failedWrites.incrementAndGet();
                }
              });
    }
  }

  private void writeInBulk() {
    for (int id : CampaignCluster.BROKER_IDS) {
      var _ =
          bulkProducer.send(
              new ProducerRecord<>(CampaignCluster.BUSY, id - 1, "bulk", "x".repeat(1_000)));
    }
  }

  int failedWrites() {
    return failedWrites.get();
  }

  /** Returns why new clients cannot write to every partition, or read the oldest tiered records. */
  Optional<String> findFailure() throws InterruptedException {
    var writer = clients.producer(impatient("all"));
    String step = "";
    try (var reader = newReader()) {
      for (int id : CampaignCluster.BROKER_IDS) {
        for (String topic : List.of(CampaignCluster.BUSY, CampaignCluster.IDLE)) {
          step = "cannot write to " + topic + "-" + (id - 1);
          writer.send(new ProducerRecord<>(topic, id - 1, "key", "x".repeat(200))).get();
        }
        var tiered = new TopicPartition(CampaignCluster.TIERED, id - 1);
        step = "cannot read the oldest record of " + tiered;
        reader.assign(List.of(tiered));
        reader.seek(tiered, 0);
        if (reader.poll(TIMEOUT).isEmpty()) {
          return Optional.of(step);
        }
      }
      return Optional.empty();
    } catch (ExecutionException | KafkaException e) {
      return Optional.of(step + ": " + e);
    } finally {
      writer.close(Duration.ZERO);
    }
  }

  /** Stops writing, and returns the acknowledged records that the topic does not have. */
  Collection<RecordMetadata> findLostRecords() {
    scheduler.shutdownNow();
    producer.flush();
    Map<String, RecordMetadata> missing = new HashMap<>(acknowledged);
    Map<TopicPartition, Long> starts = new HashMap<>();
    for (RecordMetadata written : missing.values()) {
      starts.merge(
          new TopicPartition(written.topic(), written.partition()), written.offset(), Math::min);
    }
    try (var reader = newReader()) {
      reader.assign(starts.keySet());
      starts.forEach(reader::seek);
      for (var end : reader.endOffsets(starts.keySet()).entrySet()) {
        while (reader.position(end.getKey()) < end.getValue()) {
          reader.poll(TIMEOUT).forEach(record -> missing.remove(record.value()));
        }
      }
    }
    return missing.values();
  }

  private Consumer<String, String> newReader() {
    return clients.consumer(
        "unused", Map.of("auto.offset.reset", "none", "enable.auto.commit", "false"));
  }

  @Override
  public void close() {
    scheduler.shutdownNow();
    producer.close(Duration.ZERO);
    bulkProducer.close(Duration.ZERO);
  }
}
