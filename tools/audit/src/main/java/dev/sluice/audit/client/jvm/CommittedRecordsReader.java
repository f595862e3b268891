// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.client.jvm;

import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.AuditRunId;
import dev.sluice.audit.ledger.ProducerLedger;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * Reads all committed records after the load has stopped, to establish what each topic contains.
 */
public final class CommittedRecordsReader {

  private static final Duration POLL_TIMEOUT = Duration.ofMillis(200);

  /** The time allowed for {@code acks=0} records to reach the log. */
  private static final Duration GRACE_PERIOD = Duration.ofSeconds(3);

  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  private final Map<String, ProducerLedger> producerTopics;
  private final Map<String, Object> configs;
  private final int partitions;

  public CommittedRecordsReader(
      Collection<ProducerLedger> producerTopics, int partitions, Map<String, Object> configs) {
    this.producerTopics =
        producerTopics.stream().collect(Collectors.toMap(ProducerLedger::topic, topic -> topic));
    this.partitions = partitions;
    this.configs = configs;
  }

  public static Map<String, Object> consumerConfigs(
      AuditConfig config, AuditRunId runId, String clientIdSuffix) {
    var configs = new HashMap<String, Object>(config.directClientConfigs());
    configs.put(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG, config.directBootstrapServers());
    configs.put(CommonClientConfigs.CLIENT_ID_CONFIG, runId.clientId("witness-" + clientIdSuffix));
    configs.put(ConsumerConfig.KEY_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class);
    configs.put(ConsumerConfig.VALUE_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class);
    configs.put(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed");
    configs.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false);
    return configs;
  }

  /**
   * Reads all topics to the end.
   *
   * @return error messages, any of which makes the audit inconclusive
   */
  public List<String> verify() {
    try (var consumer = new KafkaConsumer<byte[], byte[]>(configs)) {
      consumer.assign(topicPartitions());
      consumer.seekToBeginning(topicPartitions());
      long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
      boolean reachedEnd = readToEnd(consumer, deadlineNanos);
      long graceDeadlineNanos = System.nanoTime() + GRACE_PERIOD.toNanos();
      while (reachedEnd && hasMissingRecords() && System.nanoTime() < graceDeadlineNanos) {
        poll(consumer);
      }
      return reachedEnd && readToEnd(consumer, deadlineNanos)
          ? List.of()
          : List.of(
              "verification did not reach the end of the topics within %ds"
                  .formatted(TIMEOUT.toSeconds()));
    } catch (KafkaException e) {
      return List.of("verification could not read the topics: " + e);
    }
  }

  private boolean readToEnd(KafkaConsumer<byte[], byte[]> consumer, long deadlineNanos) {
    Map<TopicPartition, Long> endOffsets = consumer.endOffsets(topicPartitions());
    while (endOffsets.entrySet().stream()
        .anyMatch(end -> consumer.position(end.getKey()) < end.getValue())) {
      if (System.nanoTime() > deadlineNanos) {
        return false;
      }
      poll(consumer);
    }
    return true;
  }

  private void poll(KafkaConsumer<byte[], byte[]> consumer) {
    for (var record : consumer.poll(POLL_TIMEOUT)) {
      ProducerLedger producerTopic = producerTopics.get(record.topic());
      if (producerTopic != null) {
        producerTopic.verified().recordConsumed(record.partition(), record.value());
      }
    }
  }

  private boolean hasMissingRecords() {
    return producerTopics.values().stream()
        .anyMatch(
            producerTopic -> producerTopic.produced().countLost(producerTopic.verified()) > 0);
  }

  private List<TopicPartition> topicPartitions() {
    var topicPartitions = new ArrayList<TopicPartition>();
    for (String topic : producerTopics.keySet()) {
      for (int i = 0; i < partitions; i++) {
        topicPartitions.add(new TopicPartition(topic, i));
      }
    }
    return topicPartitions;
  }
}
