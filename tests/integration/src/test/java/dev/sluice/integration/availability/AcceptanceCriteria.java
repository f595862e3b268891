// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.availability;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** What must hold for each client when a proxy process ends, on an overloaded machine too. */
final class AcceptanceCriteria {

  private static final Set<String> IDEMPOTENT_PRODUCERS =
      Set.of("java-idempotent", "java-transactional", "java-streams", "franz-go", "kafka-python");

  private static final Set<String> CONSUMERS_OF_IDEMPOTENT_PRODUCERS =
      Set.of("java-consumer", "franz-go-reader", "kafka-python-reader");

  /** The application errors that a planned replacement may cause, by client. */
  private static final Map<String, Pattern> EXPECTED_ERRORS =
      Map.of(
          "java-classic",
          Pattern.compile("^RetriableCommitFailedException"),
          "java-consumer",
          Pattern.compile("^RetriableCommitFailedException"),
          // Closing the connection ends the share session, which fails pending acknowledgements.
          "java-share",
          Pattern.compile("^(Disconnect|Network|ShareSessionNotFound)Exception"),
          // It produces to one partition, so it has only one connection.
          "kcat",
          Pattern.compile("^all broker connections are down"),
          // A drain cannot see a client arrive at another process. It moves on to the next broker
          // after reconnectWait, but librdkafka backs off for up to 10 seconds.
          "kcat-reader",
          Pattern.compile("^all broker connections are down"),
          "sarama-reader",
          Pattern.compile("^kafka: error while consuming"),
          // A Writer reports a failed refresh of its metadata to the next send.
          "kafka-go",
          Pattern.compile("EOF$"),
          "kafka-go-reader",
          Pattern.compile("EOF$"),
          "kafkajs-reader",
          Pattern.compile("^crash: "));

  private static final Pattern EXITED = Pattern.compile("exited (with status|unexpectedly)");

  private final List<String> violations = new ArrayList<>();

  private AcceptanceCriteria() {}

  static void assertAfterCrash(List<ClientResult> clients) {
    var criteria = new AcceptanceCriteria();
    for (var client : clients) {
      criteria.checkDelivery(client);
      // The KafkaJS consumer can lag until the end. Its producer checks the log.
      if (!client.client().equals("java-acks0") && !client.client().equals("kafkajs-reader")) {
        criteria.requireNone(client, "lost", client.lost());
      }
      criteria.requireNoErrors(client, EXITED.asPredicate());
    }
    assertThat(criteria.violations).isEmpty();
  }

  static void assertAfterPlannedReplacement(List<ClientResult> clients) {
    var criteria = new AcceptanceCriteria();
    for (var client : clients) {
      criteria.checkDelivery(client);
      criteria.checkPlannedReplacement(client);
    }
    assertThat(criteria.violations).isEmpty();
  }

  private void checkDelivery(ClientResult client) {
    var name = client.client();
    requireNone(client, "corrupted", client.corrupted());
    if (IDEMPOTENT_PRODUCERS.contains(name)) {
      requireNone(client, "duplicated", client.duplicated());
    }
    if (IDEMPOTENT_PRODUCERS.contains(name) || CONSUMERS_OF_IDEMPOTENT_PRODUCERS.contains(name)) {
      requireNone(client, "reordered", client.reordered());
    }
  }

  private void checkPlannedReplacement(ClientResult client) {
    var name = client.client();
    requireNone(client, "lost", client.lost());
    // A broker redelivers a share consumer's unacknowledged records whenever it disconnects,
    // and a KafkaJS or kafka-go consumer that has rejoined its group resumes from its last commit.
    if (!(name.equals("kafka-go-reader") && client.rebalances() > 0)
        && !IDEMPOTENT_PRODUCERS.contains(name)
        && !name.equals("java-share")
        && !(name.equals("kafkajs-reader") && !client.errors().isEmpty())) {
      requireNone(client, "duplicated", client.duplicated());
    }
    if (client.usesJava()) {
      requireNone(client, "rebalances", client.rebalances());
    }
    var expected = EXPECTED_ERRORS.get(name);
    requireNoErrors(client, error -> expected == null || !expected.matcher(error).find());
  }

  private void requireNoErrors(ClientResult client, Predicate<String> forbidden) {
    client.errors().entrySet().stream()
        .filter(error -> forbidden.test(error.getKey()))
        .forEach(error -> requireNone(client, "error '" + error.getKey() + "'", error.getValue()));
  }

  private void requireNone(ClientResult client, String what, long count) {
    if (count > 0) {
      violations.add(client.title() + ": " + what + ": " + count);
    }
  }
}
