// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.client.external;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.audit.config.ExternalClientCredentials;
import dev.sluice.audit.ledger.LogLine;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The JSON Lines protocol of external clients, with commands on standard input and events on
 * standard output. See {@code tools/audit/clients/README.md}.
 */
public final class ExternalClientProtocol {

  private static final JsonMapper JSON = JsonMapper.builder().build();
  private static final int MAX_QUOTED_LENGTH = 200;

  private ExternalClientProtocol() {}

  /**
   * The command that configures and starts a client.
   *
   * @param role {@code producer} or {@code consumer}
   * @param clientId the client ID, also used as a consumer's group ID
   * @param producer the producer name in each record's payload
   * @param rate the initial number of records per second
   * @param recordSize the size of each value in bytes
   * @param security the credentials, or empty for plaintext
   */
  public record StartCommand(
      String role,
      String bootstrapServers,
      String topic,
      String clientId,
      String producer,
      int rate,
      int recordSize,
      Optional<ExternalClientCredentials> security) {

    String toJson() {
      var node =
          JSON.createObjectNode()
              .put("command", "start")
              .put("role", role)
              .put("bootstrap", bootstrapServers)
              .put("topic", topic)
              .put("client", clientId)
              .put("producer", producer)
              .put("rate", rate)
              .put("size", recordSize);
      if (security.isPresent()) {
        var credentials = security.get();
        var fields = node.putObject("security");
        putIfSet(fields, "ca", credentials.caCertificates());
        putIfSet(fields, "certificate", credentials.certificate());
        putIfSet(fields, "key", credentials.key());
        putIfSet(fields, "mechanism", credentials.mechanism());
        putIfSet(fields, "user", credentials.user());
        putIfSet(fields, "password", credentials.password());
      }
      return node.toString();
    }

    private static void putIfSet(ObjectNode node, String name, @Nullable Object value) {
      if (value != null) {
        node.put(name, value.toString());
      }
    }

    /** Omits the credentials. */
    @Override
    public String toString() {
      return "Start[" + role + ", " + clientId + ", " + topic + "]";
    }
  }

  static String rateCommand(int recordsPerSecond) {
    return JSON.createObjectNode().put("command", "rate").put("rate", recordsPerSecond).toString();
  }

  static String stopCommand() {
    return JSON.createObjectNode().put("command", "stop").toString();
  }

  /**
   * Parses one line of client output.
   *
   * @throws IllegalArgumentException if the line is not a valid event
   */
  static ExternalClientEvent parseEvent(String line) {
    JsonNode node = parseJson(line);
    String event = node.path("event").asText();
    return switch (event) {
      case "started" -> new ExternalClientEvent.Started();
      case "sent" -> new ExternalClientEvent.Sent(requireLong(node, "seq"));
      case "acked" -> new ExternalClientEvent.Acknowledged(requireLong(node, "seq"));
      case "consumed" ->
          new ExternalClientEvent.Consumed(
              Math.toIntExact(requireLong(node, "partition")), node.path("value").asText());
      case "exception" -> new ExternalClientEvent.Failed(node.path("text").asText());
      case "log" ->
          new ExternalClientEvent.Logged(
              parseLevel(node.path("level").asText()), node.path("text").asText());
      case "rebalance" -> new ExternalClientEvent.Rebalanced();
      case "done" -> new ExternalClientEvent.Done();
      default -> throw protocolError(line);
    };
  }

  private static JsonNode parseJson(String line) {
    try {
      return JSON.readTree(line);
    } catch (JsonProcessingException e) {
      throw new IllegalArgumentException(protocolError(line).getMessage(), e);
    }
  }

  private static long requireLong(JsonNode node, String field) {
    if (!node.path(field).isIntegralNumber()) {
      throw protocolError(node.toString());
    }
    return node.path(field).asLong();
  }

  private static LogLine.Level parseLevel(String text) {
    return switch (text) {
      case "ERROR" -> LogLine.Level.ERROR;
      case "WARN" -> LogLine.Level.WARN;
      default -> LogLine.Level.INFO;
    };
  }

  private static IllegalArgumentException protocolError(String line) {
    return new IllegalArgumentException(
        "Invalid client event: " + line.substring(0, Math.min(line.length(), MAX_QUOTED_LENGTH)));
  }
}
