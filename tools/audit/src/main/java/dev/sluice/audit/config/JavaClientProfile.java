// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.config;

import dev.sluice.audit.ledger.ClientReport.Role;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.streams.StreamsConfig;
import org.jspecify.annotations.Nullable;

/** The Java client configurations, each of which reacts differently to a disconnect. */
public enum JavaClientProfile {
  /** Receives no responses, so any request that is not forwarded is lost. */
  ACKS0("java-acks0", Role.PRODUCER, null),
  ACKS1("java-acks1", Role.PRODUCER, null),
  /**
   * Not idempotent, with five in-flight requests; the most likely to reorder or duplicate records.
   */
  PLAIN("java-plain", Role.PRODUCER, null),
  IDEMPOTENT("java-idempotent", Role.PRODUCER, null),
  TRANSACTIONAL("java-transactional", Role.PRODUCER, null),
  CLASSIC("java-classic", Role.CONSUMER, PLAIN),
  /** The group protocol of KIP-848. */
  CONSUMER("java-consumer", Role.CONSUMER, TRANSACTIONAL),
  SHARE("java-share", Role.CONSUMER, ACKS1),
  STREAMS("java-streams", Role.COPIER, IDEMPOTENT);

  private final String clientName;
  private final Role role;
  private final @Nullable JavaClientProfile source;

  JavaClientProfile(String clientName, Role role, @Nullable JavaClientProfile source) {
    this.clientName = clientName;
    this.role = role;
    this.source = source;
  }

  public String clientName() {
    return clientName;
  }

  public Role role() {
    return role;
  }

  public Optional<JavaClientProfile> source() {
    return Optional.ofNullable(source);
  }

  /** Returns the properties that define this type. All others keep Kafka's defaults. */
  public Map<String, Object> configs() {
    return switch (this) {
      case ACKS0 -> producerConfigs(false, "0");
      case ACKS1 -> producerConfigs(false, "1");
      case PLAIN -> producerConfigs(false, "all");
      case IDEMPOTENT, TRANSACTIONAL -> producerConfigs(true, "all");
      case CLASSIC -> Map.of(ConsumerConfig.GROUP_PROTOCOL_CONFIG, "classic");
      case CONSUMER -> Map.of(ConsumerConfig.GROUP_PROTOCOL_CONFIG, "consumer");
      case SHARE -> Map.of();
      case STREAMS ->
          Map.of(
              StreamsConfig.PROCESSING_GUARANTEE_CONFIG,
              StreamsConfig.EXACTLY_ONCE_V2,
              StreamsConfig.COMMIT_INTERVAL_MS_CONFIG,
              100);
    };
  }

  /** Returns whether delivery order is guaranteed, which it is not for share groups. */
  public boolean ordered() {
    return this != SHARE;
  }

  static List<String> names() {
    return Arrays.stream(values()).map(JavaClientProfile::clientName).toList();
  }

  private static Map<String, Object> producerConfigs(boolean idempotent, String acks) {
    return Map.of(
        ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG,
        idempotent,
        ProducerConfig.ACKS_CONFIG,
        acks,
        ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION,
        5);
  }
}
