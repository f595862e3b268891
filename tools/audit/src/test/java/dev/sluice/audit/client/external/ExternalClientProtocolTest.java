// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.client.external;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.audit.config.ExternalClientCredentials;
import dev.sluice.audit.ledger.LogLine.Level;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ExternalClientProtocolTest {

  @Test
  void shouldParseEvents() {
    assertThat(ExternalClientProtocol.parseEvent("{\"event\":\"sent\",\"seq\":7}"))
        .isEqualTo(new ExternalClientEvent.Sent(7));
    assertThat(ExternalClientProtocol.parseEvent("{\"event\":\"acked\",\"seq\":8}"))
        .isEqualTo(new ExternalClientEvent.Acknowledged(8));
    assertThat(
            ExternalClientProtocol.parseEvent(
                "{\"event\":\"log\",\"level\":\"WARN\",\"text\":\"slow\"}"))
        .isEqualTo(new ExternalClientEvent.Logged(Level.WARN, "slow"));
    assertThat(ExternalClientProtocol.parseEvent("{\"event\":\"exception\",\"text\":\"gone\"}"))
        .isEqualTo(new ExternalClientEvent.Failed("gone"));
  }

  @Test
  void shouldParseConsumedRecord() {
    assertThat(
            ExternalClientProtocol.parseEvent(
                "{\"event\":\"consumed\",\"partition\":2,\"value\":\"kafkajs 1 bb\"}"))
        .isEqualTo(new ExternalClientEvent.Consumed(2, "kafkajs 1 bb"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "Traceback", "{}", "{\"event\":\"sent\"}", "{\"event\":\"sung\"}"})
  void shouldRejectInvalidEvent(String line) {
    assertThatThrownBy(() -> ExternalClientProtocol.parseEvent(line))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("Invalid client event: " + line);
  }

  @Test
  void shouldEncodeStartCommandAsOneLine() {
    var startCommand =
        new ExternalClientProtocol.StartCommand(
            "producer", "localhost:9092", "t", "c", "p", 200, 100, Optional.empty());

    assertThat(startCommand.toJson()).contains("\"rate\":200").doesNotContain("\n", "security");
  }

  @Test
  void shouldSendPasswordButOmitItFromToString() {
    var security =
        new ExternalClientCredentials(
            Path.of("ca"), Path.of("crt"), Path.of("key"), "SCRAM-SHA-256", "alice", "sesame");
    var startCommand =
        new ExternalClientProtocol.StartCommand(
            "producer", "localhost:9092", "t", "c", "p", 200, 100, Optional.of(security));

    assertThat(startCommand.toJson()).contains("\"user\":\"alice\"", "\"password\":\"sesame\"");
    assertThat(startCommand.toString()).doesNotContain("sesame");
    assertThat(security.toString()).doesNotContain("sesame");
  }
}
