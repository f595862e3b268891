package dev.sluice.audit.config;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** The non-Java clients. Each runs as a producer and as a consumer of the same topic. */
public enum ExternalClientType {
  /** Based on librdkafka, which ignores KIP-219 throttling. */
  CONFLUENT_KAFKA("confluent-kafka", true),
  KAFKA_PYTHON("kafka-python", true),
  AIOKAFKA("aiokafka"),
  KAFKAJS("kafkajs", true),
  FRANZ_GO("franz-go", true),
  SARAMA("sarama", true),
  KCAT("kcat", true);

  private final String clientName;
  private final boolean supportsSecurity;

  ExternalClientType(String clientName) {
    this(clientName, false);
  }

  ExternalClientType(String clientName, boolean supportsSecurity) {
    this.clientName = clientName;
    this.supportsSecurity = supportsSecurity;
  }

  /** Returns whether the client accepts a {@link ExternalClientCredentials}. */
  public boolean supportsSecurity() {
    return supportsSecurity;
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
