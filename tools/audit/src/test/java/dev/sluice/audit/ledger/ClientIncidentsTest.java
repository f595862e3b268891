// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ClientIncidentsTest {

  private final ClientIncidents incidents = new ClientIncidents();

  @Test
  void shouldAttributePauseToPhaseInWhichItEnds() {
    incidents.recordProgress(millis(0));
    incidents.recordProgress(millis(30));
    incidents.enterPhase(AuditPhase.BASELINE);
    incidents.recordProgress(millis(50));
    incidents.enterPhase(AuditPhase.EVENT);
    incidents.recordProgress(millis(450));
    incidents.recordProgress(millis(500));

    assertThat(incidents.longestPause(AuditPhase.WARM_UP)).isEqualTo(Duration.ofMillis(30));
    assertThat(incidents.longestPause(AuditPhase.BASELINE)).isEqualTo(Duration.ofMillis(20));
    assertThat(incidents.longestPause(AuditPhase.EVENT)).isEqualTo(Duration.ofMillis(400));
  }

  @Test
  void shouldEndPauseWhenTrackingStops() {
    incidents.recordProgress(millis(0));
    incidents.stopTrackingPauses(millis(2_000));
    incidents.recordProgress(millis(90_000));

    assertThat(incidents.longestPause(AuditPhase.WARM_UP)).isEqualTo(Duration.ofSeconds(2));
  }

  @Test
  void shouldShowLatencyOfOneRecordWhileOthersMakeProgress() {
    var producer = ProducerLedger.of("topic", "producer");
    var consumer = ConsumerLedger.of("consumer", producer, ClientReport.Role.CONSUMER, true);
    producer.produced().recordSent(0);
    long sentNanos = System.nanoTime();
    for (int sequence = 1; sequence < 1_000; sequence++) {
      producer.produced().recordSent(sequence);
      producer.recordAcknowledged(sequence);
    }
    var waited = Duration.ofNanos(System.nanoTime() - sentNanos);
    var value = new RecordPayload("producer", 0).value(100);

    producer.recordAcknowledged(0);
    consumer.recordConsumed(0, value);

    assertThat(producer.incidents().takeIntervalStats().maxLatency())
        .isGreaterThanOrEqualTo(waited);
    assertThat(consumer.incidents().takeIntervalStats().maxLatency())
        .isGreaterThanOrEqualTo(waited);
    consumer.recordConsumed(0, value);
    assertThat(consumer.incidents().takeIntervalStats().maxLatency()).as("of a duplicate").isZero();
  }

  @Test
  void shouldCountSlowRecordsOfEachInterval() {
    incidents.recordLatency(millis(1_000));
    incidents.recordLatency(millis(1_001));

    assertThat(incidents.takeIntervalStats().slowRecords()).isEqualTo(1);
    assertThat(incidents.takeIntervalStats().slowRecords()).isZero();
  }

  @Test
  void shouldLimitDistinctMessages() {
    for (int i = 0; i < 1_000; i++) {
      incidents.record(AuditMetric.WARNINGS, "kind " + i);
    }

    assertThat(incidents.incidentsByMessage(AuditPhase.WARM_UP))
        .hasSizeLessThan(60)
        .containsKey("other messages");
    assertThat(incidents.count(AuditMetric.WARNINGS, AuditPhase.WARM_UP)).isEqualTo(1_000);
  }

  @Test
  void shouldCountExceptionsByTypeBeyondMessageLimit() {
    for (int i = 0; i < 100; i++) {
      incidents.recordException(new IllegalStateException("kind " + i, new InterruptedException()));
    }

    var type =
        new ExceptionType(IllegalStateException.class, Optional.of(InterruptedException.class));
    assertThat(incidents.exceptionsByType(AuditPhase.WARM_UP)).isEqualTo(Map.of(type, 100L));
    assertThat(incidents.exceptionsByType(AuditPhase.EVENT)).isEmpty();
  }

  @Test
  void shouldReportOnlyIncidentsSincePreviousInterval() {
    incidents.recordProgress(millis(0));
    incidents.record(AuditMetric.WARNINGS, "one");
    incidents.recordProgress(millis(700));
    incidents.takeIntervalStats();
    incidents.record(AuditMetric.WARNINGS, "two");
    incidents.record(AuditMetric.WARNINGS, "two");
    incidents.record(AuditMetric.CANCELLED, "PRODUCE");
    incidents.recordProgress(millis(800));

    var stats = incidents.takeIntervalStats();

    assertThat(stats.incidentsByMessage())
        .containsEntry("warnings: two", 2L)
        .doesNotContainKey("warnings: one");
    assertThat(stats.count(AuditMetric.WARNINGS)).isEqualTo(2);
    assertThat(stats.count(AuditMetric.CANCELLED)).isEqualTo(1);
    assertThat(stats.count(AuditMetric.ERRORS)).isZero();
    assertThat(stats.longestPause()).isEqualTo(Duration.ofMillis(100));
    assertThat(incidents.takeIntervalStats().incidentsByMessage()).isEmpty();
  }

  private static long millis(long millis) {
    return Duration.ofMillis(millis).toNanos();
  }
}
