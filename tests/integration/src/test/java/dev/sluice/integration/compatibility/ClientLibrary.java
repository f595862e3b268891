// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.compatibility;

import dev.sluice.integration.fixture.DeliveryAudits;
import dev.sluice.integration.fixture.KafkaVersion;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** The clients of the matrix. The old releases are about three years older than the others. */
public enum ClientLibrary {
  JAVA("Java"),
  JAVA_OLD("Java"),
  CONFLUENT_KAFKA("librdkafka"),
  CONFLUENT_KAFKA_OLD("librdkafka"),
  KAFKA_PYTHON("kafka-python"),
  KAFKA_PYTHON_OLD("kafka-python"),
  SARAMA("sarama"),
  SARAMA_OLD("sarama"),
  FRANZ_GO("franz-go"),
  FRANZ_GO_OLD("franz-go"),
  KAFKA_GO("kafka-go"),
  KAFKAJS("KafkaJS");

  private final String title;

  ClientLibrary(String title) {
    this.title = title;
  }

  String title() {
    return title;
  }

  /** Returns the name used in {@code -Dmatrix.clients} and by {@code tools/audit/clients/setup}. */
  public String id() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** Returns the command that starts the client, or empty if it is not installed. */
  public Optional<List<String>> command() {
    return switch (this) {
      case JAVA -> Optional.of(javaCommand(KafkaVersion.V4_4));
      case JAVA_OLD -> Optional.of(javaCommand(KafkaVersion.V3_6));
      default ->
          Optional.of(DeliveryAudits.CLIENTS_DIR.resolve("bin").resolve(id()))
              .filter(Files::isExecutable)
              .map(launcher -> List.of(launcher.toString()));
    };
  }

  private static List<String> javaCommand(KafkaVersion version) {
    var command = new ArrayList<>(version.javaCommand("-Xmx128m"));
    command.add(JavaClientMain.class.getName());
    return command;
  }
}
