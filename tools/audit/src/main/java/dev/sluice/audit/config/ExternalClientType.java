// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.config;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** The non-Java clients. Each runs as a producer and as a consumer of the same topic. */
public enum ExternalClientType {
  /** Based on librdkafka, which ignores KIP-219 throttling. */
  CONFLUENT_KAFKA("confluent-kafka"),
  KAFKA_PYTHON("kafka-python"),
  AIOKAFKA("aiokafka"),
  KAFKAJS("kafkajs"),
  FRANZ_GO("franz-go"),
  SARAMA("sarama"),
  KAFKA_GO("kafka-go"),
  KCAT("kcat");

  private final String clientName;

  ExternalClientType(String clientName) {
    this.clientName = clientName;
  }

  public String clientName() {
    return clientName;
  }

  public String consumerName() {
    return clientName + "-reader";
  }

  /** Returns the executable installed by {@code tools/audit/clients/setup}, if present. */
  public Optional<Path> launcher(Path dir) {
    return Optional.of(dir.resolve("bin").resolve(clientName)).filter(Files::isExecutable);
  }

  static List<String> names() {
    return Arrays.stream(values()).map(ExternalClientType::clientName).toList();
  }
}
