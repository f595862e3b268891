// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.sluice.audit.client.AuditedClient;
import dev.sluice.audit.config.LoadProfile;
import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.ClientReport;
import dev.sluice.audit.ledger.ConsumerLedger;
import dev.sluice.audit.ledger.ProducerLedger;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
@Tag("integration")
class WarmUpTest {

  private static final LoadProfile LOAD = new LoadProfile(200, 1);
  private static final int NO_CAPACITY = -1;

  /** Has passed by the first check, so that no result depends on the speed of the machine. */
  private static final Duration STABLE_PERIOD = Duration.ofNanos(1);

  private static final Duration LONG_TIMEOUT = Duration.ofHours(1);

  private static final Duration SHORT_TIMEOUT = Duration.ofMillis(200);

  private final List<String> events = new ArrayList<>();

  /** Acknowledges records immediately up to a maximum rate, and never above it. */
  private final class FakeProducer implements AuditedClient {

    private final ProducerLedger producerTopic;
    private final IntSupplier maxRate;
    private long sequence;

    FakeProducer(ProducerLedger producerTopic, IntSupplier maxRate) {
      this.producerTopic = producerTopic;
      this.maxRate = maxRate;
    }

    @Override
    public void start() {
      events.add(producerTopic.client() + " starts");
      send(0);
    }

    @Override
    public void setRate(int recordsPerSecond) {
      events.add(producerTopic.client() + " at " + recordsPerSecond);
      send(recordsPerSecond);
    }

    private void send(int recordsPerSecond) {
      sequence += 2L * recordsPerSecond;
      producerTopic.produced().recordSent(sequence);
      if (recordsPerSecond <= maxRate.getAsInt()) {
        producerTopic.recordAcknowledged(sequence);
      }
    }

    @Override
    public void stopProducing() {}

    @Override
    public void close() {}
  }

  @Test
  void shouldStartNextClientAfterPreviousMakesProgress() throws Exception {
    assertThat(warmUp(LONG_TIMEOUT, pendingClient("one", true), pendingClient("two", true)))
        .isEmpty();

    assertThat(events)
        .startsWith("one starts", "1 of 2 started: one", "two starts", "2 of 2 started: two");
  }

  @Test
  void shouldRaiseRateWhenAllClientsKeepUp() throws Exception {
    warmUp(LONG_TIMEOUT, pendingClient("one", true));

    assertThat(events)
        .containsSubsequence(
            "one at 50",
            "50 records/s per producer: stable",
            "one at 100",
            "one at 200",
            "200 records/s per producer: stable");
  }

  @Test
  void shouldReportStalledClientAndContinue() throws Exception {
    assertThat(warmUp(SHORT_TIMEOUT, pendingClient("one", true), pendingClient("silent", false)))
        .containsExactly("silent");

    assertThat(events)
        .contains(
            "2 of 2 started: silent, no progress yet",
            "200 records/s per producer: lagging: silent")
        .noneMatch(event -> event.endsWith(": stable"));
  }

  @Test
  void shouldNotReportStableWhileClientIsBlockedWithoutLag() throws Exception {
    var blocked = ProducerLedger.of("topic", "blocked");
    var other = ProducerLedger.of("topic", "other");

    warmUp(
        new WarmUp.Timeouts(SHORT_TIMEOUT, SHORT_TIMEOUT, STABLE_PERIOD, LONG_TIMEOUT),
        pendingClient("one", true),
        new ClientDefinition(blocked, () -> new FakeProducer(other, () -> NO_CAPACITY)));

    assertThat(events).noneMatch(event -> event.endsWith(": stable"));
  }

  @Test
  void shouldFailWhenOnlyAcksZeroProducerMakesProgress() {
    assertThatIllegalStateException()
        .isThrownBy(
            () ->
                warmUp(
                    SHORT_TIMEOUT,
                    pendingClient("java-acks0", true),
                    pendingClient("silent", false),
                    pendingClient("three", true)))
        .withMessageStartingWith("No record of silent was acknowledged");

    assertThat(events).doesNotContain("three starts");
  }

  @ParameterizedTest
  @CsvSource({
    "SaslAuthenticationException: Invalid username or password, authentication failed",
    "TopicAuthorizationException: Not authorized to access topics, authorization failed",
    "Got error produce response. Error: NOT_ENOUGH_REPLICAS, not enough in-sync replicas",
    "Connection to node # could not be established, a broker is unreachable"
  })
  void shouldFailWithCauseWhenProducerCannotSucceed(String incident, String cause) {
    var rejected = pendingClient("rejected", false);
    rejected.ledger().incidents().record(AuditMetric.WARNINGS, incident);

    assertThatIllegalStateException()
        .isThrownBy(() -> warmUp(SHORT_TIMEOUT, pendingClient("one", true), rejected))
        .withMessageContainingAll("rejected", cause, incident);
  }

  @Test
  void shouldFailWithCauseWhenConsumerLacksPermission() {
    var producer = ProducerLedger.of("topic", "one");
    var consumer = ConsumerLedger.of("reader", producer, ClientReport.Role.CONSUMER, true);
    var denial = "GroupAuthorizationException: Not authorized to access group";
    consumer.incidents().record(AuditMetric.EXCEPTIONS, denial);
    var unused = ProducerLedger.of("topic", "unused");

    assertThatIllegalStateException()
        .isThrownBy(
            () ->
                warmUp(
                    SHORT_TIMEOUT,
                    new ClientDefinition(
                        producer, () -> new FakeProducer(producer, LOAD::recordsPerSecond)),
                    new ClientDefinition(
                        consumer, () -> new FakeProducer(unused, () -> NO_CAPACITY))))
        .withMessageContainingAll("reader made no progress", denial);
  }

  @Test
  void shouldFallBackToLastSustainedRate() throws Exception {
    warmUp(
        new WarmUp.Timeouts(LONG_TIMEOUT, SHORT_TIMEOUT, STABLE_PERIOD, LONG_TIMEOUT),
        pendingClient("one", LOAD.recordsPerSecond() - 1));

    assertThat(events)
        .containsSubsequence(
            "100 records/s per producer: stable",
            "200 records/s per producer: lagging: one",
            "falling back to 100 records/s because clients cannot sustain 200",
            "one at 100",
            "100 records/s per producer: stable");
  }

  @Test
  void shouldFallBackFurtherWhenClientsDoNotCatchUp() throws Exception {
    warmUp(
        new WarmUp.Timeouts(LONG_TIMEOUT, SHORT_TIMEOUT, STABLE_PERIOD, LONG_TIMEOUT),
        pendingClient("one", () -> events.contains("one at 200") ? 50 : 100));

    assertThat(events)
        .containsSubsequence(
            "falling back to 100 records/s because clients cannot sustain 200",
            "falling back to 50 records/s because clients cannot sustain 100")
        .endsWith("one at 50", "50 records/s per producer: stable");
  }

  @Test
  void shouldEndStepEarlyWhenProducerBacklogGrows() throws Exception {
    var ledger = ProducerLedger.of("topic", "one");
    IntSupplier maxRate =
        () -> {
          if (events.getLast().equals("one at 200")) {
            ledger.produced().recordSent(10_000);
          } else if (events.contains("one at 200")) {
            ledger.recordAcknowledged(10_000);
          }
          return 100;
        };

    warmUp(LONG_TIMEOUT, new ClientDefinition(ledger, () -> new FakeProducer(ledger, maxRate)));

    assertThat(events).endsWith("one at 100", "100 records/s per producer: stable");
  }

  private List<String> warmUp(Duration timeout, ClientDefinition... pendingClients)
      throws InterruptedException {
    return warmUp(new WarmUp.Timeouts(timeout, timeout, STABLE_PERIOD, timeout), pendingClients);
  }

  private List<String> warmUp(WarmUp.Timeouts timeouts, ClientDefinition... pendingClients)
      throws InterruptedException {
    return new WarmUp(List.of(pendingClients), new RunningClients(), LOAD, timeouts, events::add)
        .run();
  }

  private ClientDefinition pendingClient(String name, boolean acknowledges) {
    return pendingClient(name, acknowledges ? LOAD.recordsPerSecond() : NO_CAPACITY);
  }

  private ClientDefinition pendingClient(String name, int maxRate) {
    return pendingClient(name, () -> maxRate);
  }

  private ClientDefinition pendingClient(String name, IntSupplier maxRate) {
    var producerTopic = ProducerLedger.of("topic", name);
    return new ClientDefinition(producerTopic, () -> new FakeProducer(producerTopic, maxRate));
  }
}
