package dev.sluice.audit;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import dev.sluice.audit.ledger.LogLine;
import java.util.Optional;

/**
 * The JSON Lines protocol of external clients, with commands on standard input and events on
 * standard output. See {@code tools/audit/clients/README.md}.
 */
final class ExternalClientProtocol {

  private static final JsonMapper JSON = JsonMapper.builder().build();
  private static final int LONGEST_SHOWN = 200;

  private ExternalClientProtocol() {}

  /**
   * The command that configures and starts a client.
   *
   * @param role {@code producer} or {@code reader}
   * @param client the client ID, also used as a consumer's group ID
   * @param producer the producer name in each record's payload
   * @param rate the initial number of records per second
   * @param size the size of each value in bytes
   * @param security the credentials, or empty for plaintext
   */
  record Start(
      String role,
      String bootstrap,
      String topic,
      String client,
      String producer,
      int rate,
      int size,
      Optional<ClientSecurity> security) {

    String line() {
      var node =
          JSON.createObjectNode()
              .put("command", "start")
              .put("role", role)
              .put("bootstrap", bootstrap)
              .put("topic", topic)
              .put("client", client)
              .put("producer", producer)
              .put("rate", rate)
              .put("size", size);
      security.ifPresent(
          proof ->
              node.putObject("security")
                  .put("ca", proof.authorities().toString())
                  .put("certificate", proof.certificate().toString())
                  .put("key", proof.key().toString())
                  .put("mechanism", proof.mechanism())
                  .put("user", proof.user())
                  .put("password", proof.password()));
      return node.toString();
    }

    /** Omits the credentials. */
    @Override
    public String toString() {
      return "Start[" + role + ", " + client + ", " + topic + "]";
    }
  }

  static String rate(int recordsPerSecond) {
    return JSON.createObjectNode().put("command", "rate").put("rate", recordsPerSecond).toString();
  }

  static String stop() {
    return JSON.createObjectNode().put("command", "stop").toString();
  }

  /**
   * Parses one line of client output.
   *
   * @throws IllegalArgumentException if the line is not a valid event
   */
  static ExternalClientEvent event(String line) {
    JsonNode node = tree(line);
    String event = node.path("event").asText();
    return switch (event) {
      case "sent" -> new ExternalClientEvent.Sent(number(node, "seq"));
      case "acked" -> new ExternalClientEvent.Acknowledged(number(node, "seq"));
      case "seen" ->
          new ExternalClientEvent.Seen(
              Math.toIntExact(number(node, "partition")), node.path("value").asText());
      case "exception" -> new ExternalClientEvent.Excepted(node.path("text").asText());
      case "log" ->
          new ExternalClientEvent.Logged(
              level(node.path("level").asText()), node.path("text").asText());
      case "rebalance" -> new ExternalClientEvent.Rebalanced();
      case "done" -> new ExternalClientEvent.Done();
      default -> throw unexpected(line);
    };
  }

  private static JsonNode tree(String line) {
    try {
      return JSON.readTree(line);
    } catch (JsonProcessingException e) {
      throw new IllegalArgumentException(unexpected(line).getMessage(), e);
    }
  }

  private static long number(JsonNode node, String field) {
    if (!node.path(field).isIntegralNumber()) {
      throw unexpected(node.toString());
    }
    return node.path(field).asLong();
  }

  private static LogLine.Level level(String text) {
    return switch (text) {
      case "ERROR" -> LogLine.Level.ERROR;
      case "WARN" -> LogLine.Level.WARN;
      default -> LogLine.Level.INFO;
    };
  }

  private static IllegalArgumentException unexpected(String line) {
    return new IllegalArgumentException(
        "Expected an event of tools/audit/clients/README.md, found: "
            + line.substring(0, Math.min(line.length(), LONGEST_SHOWN)));
  }
}
