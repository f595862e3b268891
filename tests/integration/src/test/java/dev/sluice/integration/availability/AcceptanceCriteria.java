package dev.sluice.integration.availability;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * Checks the results of a scenario. Correctness criteria fail the test. Timing criteria depend on
 * the machine, so they are only reported.
 */
final class AcceptanceCriteria {

  static final long MAX_DRAIN_MS = 7_000;
  static final long MAX_FIRST_RESPONSE_MS = 2_000;

  private static final long MAX_ADDED_JAVA_PAUSE_MS = 1_000;
  private static final long MAX_ADDED_PAUSE_MS = 3_000;
  private static final long MAX_CRASH_PAUSE_MS = HaProxy.DETECTION_TIME.toMillis() + 5_000;

  private static final Set<String> IDEMPOTENT_PRODUCERS =
      Set.of("java-idempotent", "java-transactional", "java-streams", "franz-go", "kafka-python");

  private static final Set<String> CONSUMERS_OF_IDEMPOTENT_PRODUCERS =
      Set.of("java-consumer", "franz-go-reader", "kafka-python-reader");

  /** The application errors that a planned replacement may cause, by client. */
  private static final Map<String, Pattern> EXPECTED_ERRORS =
      Map.of(
          "java-classic", Pattern.compile("^RetriableCommitFailedException"),
          "java-consumer", Pattern.compile("^RetriableCommitFailedException"),
          // Closing the connection ends the share session, which fails pending acknowledgements.
          "java-share", Pattern.compile("^(Disconnect|Network|ShareSessionNotFound)Exception"),
          // It produces to one partition, so it has only one connection.
          "kcat", Pattern.compile("^all broker connections are down"),
          "sarama-reader", Pattern.compile("^kafka: error while consuming"),
          "kafkajs-reader", Pattern.compile("^crash: "));

  private static final Pattern EXITED = Pattern.compile("exited (with status|unexpectedly)");

  private final ScenarioResult result;
  private final List<String> violations = new ArrayList<>();

  private AcceptanceCriteria(ScenarioResult result) {
    this.result = result;
    violations.addAll(result.failures());
  }

  /** Returns all violated correctness criteria. */
  static List<String> violations(ScenarioResult result) {
    var criteria = new AcceptanceCriteria(result);
    criteria.checkDelivery();
    switch (result.scenario()) {
      case REPLACEMENT -> {
        criteria.checkPlannedReplacement();
        criteria.requireNone("late connections", result.lateConnections());
      }
      case TAKE_OVER -> criteria.checkPlannedReplacement();
      case SIGKILL -> criteria.checkClientsSurvived();
      case NO_DELAY -> {
        if (result.lateConnections() == 0) {
          criteria.violations.add("no late connections, so the test does not exercise the delay");
        }
      }
      case RESTART, FIRST_CONNECTION, MIXED -> {}
    }
    return criteria.violations;
  }

  /** Returns the longest pause that the timing criteria allow, if they limit it. */
  static Optional<Long> maxPauseMs(ScenarioType scenario, ClientResult client) {
    if (client.client().startsWith("kafkajs")) {
      return Optional.empty();
    }
    return switch (scenario) {
      case REPLACEMENT, TAKE_OVER ->
          Optional.of(
              client.baselinePauseMs()
                  + (client.usesJava() ? MAX_ADDED_JAVA_PAUSE_MS : MAX_ADDED_PAUSE_MS));
      case SIGKILL -> Optional.of(MAX_CRASH_PAUSE_MS);
      case NO_DELAY, RESTART, FIRST_CONNECTION, MIXED -> Optional.empty();
    };
  }

  /** Checks the guarantees that hold however a process ends, and on an overloaded machine too. */
  private void checkDelivery() {
    for (var client : result.clients()) {
      var name = client.client();
      requireNone(client, "corrupted", client.corrupted());
      // After a crash, the KafkaJS consumer can lag until the end. Its producer checks the log.
      boolean mayLag = name.equals("kafkajs-reader") && result.drains().isEmpty();
      if (!name.equals("java-acks0") && !mayLag) {
        requireNone(client, "lost", client.lost());
      }
      if (IDEMPOTENT_PRODUCERS.contains(name)) {
        requireNone(client, "duplicated", client.duplicated());
      }
      if (IDEMPOTENT_PRODUCERS.contains(name) || CONSUMERS_OF_IDEMPOTENT_PRODUCERS.contains(name)) {
        requireNone(client, "reordered", client.reordered());
      }
    }
  }

  private void checkPlannedReplacement() {
    requireNone("refused connections", result.connections().refused());
    requireNone("unanswered connections", result.connections().unanswered());
    requireNone("forced connections", result.forcedConnections());
    requireNone("events without a drain report", result.events() - result.drains().size());
    for (var client : result.clients()) {
      var name = client.client();
      if (name.equals("java-acks0")) {
        requireNone(client, "lost", client.lost());
      }
      // A broker redelivers a share consumer's unacknowledged records whenever it disconnects,
      // and a KafkaJS consumer that has restarted itself resumes from its last commit.
      if (!IDEMPOTENT_PRODUCERS.contains(name)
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
  }

  private void checkClientsSurvived() {
    result.clients().forEach(client -> requireNoErrors(client, EXITED.asPredicate()));
  }

  private void requireNoErrors(ClientResult client, Predicate<String> forbidden) {
    client.errors().entrySet().stream()
        .filter(error -> forbidden.test(error.getKey()))
        .forEach(error -> requireNone(client, "error '" + error.getKey() + "'", error.getValue()));
  }

  private void requireNone(ClientResult client, String what, long count) {
    requireNone(client.title() + ": " + what, count);
  }

  private void requireNone(String what, long count) {
    if (count > 0) {
      violations.add(what + ": " + count);
    }
  }
}
