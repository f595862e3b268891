// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.audit.ledger.ClientReport.Consumption;
import dev.sluice.audit.ledger.ClientReport.Role;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ClientReportTest {

  private final ProducedSequences produced = new ProducedSequences("p");
  private final ConsumedSequences verified = new ConsumedSequences(produced);
  private final ClientIncidents incidents = new ClientIncidents();

  @Test
  void shouldReportNoFaultsForCleanRun() {
    acknowledge(0, 100);
    consume(verified, 0, 100);

    assertThat(faults(producerReport())).isZero();
    assertThat(producerReport().total(AuditMetric.SENT)).isEqualTo(100);
    assertThat(producerReport().total(AuditMetric.CONSUMED)).isEqualTo(100);
  }

  @Test
  void shouldCountMissingAcknowledgedRecordsAsLost() {
    acknowledge(0, 10);
    consume(verified, 0, 4);
    consume(verified, 6, 10);

    assertThat(producerReport().total(AuditMetric.LOST)).isEqualTo(2);
    assertThat(faults(producerReport())).isEqualTo(2);
  }

  @Test
  void shouldIgnoreMissingUnacknowledgedRecords() {
    LongStream.range(0, 10).forEach(produced::recordSent);
    consume(verified, 3, 7);

    assertThat(faults(producerReport())).isZero();
  }

  @Test
  void shouldCountRepeatedRecordsOnlyAsDuplicates() {
    acknowledge(0, 10);
    consume(verified, 0, 10);
    consume(verified, 5, 8);

    assertThat(producerReport().total(AuditMetric.DUPLICATED)).isEqualTo(3);
    assertThat(producerReport().total(AuditMetric.REORDERED)).isZero();
  }

  @Test
  void shouldDetectReorderingWithinPartition() {
    acknowledge(0, 4);
    verified.recordConsumed(0, 0);
    verified.recordConsumed(0, 3);
    verified.recordConsumed(0, 1);
    verified.recordConsumed(0, 2);

    assertThat(producerReport().total(AuditMetric.REORDERED)).isEqualTo(2);
    assertThat(producerReport().total(AuditMetric.DUPLICATED)).isZero();
  }

  @Test
  void shouldIgnoreOrderAcrossPartitions() {
    acknowledge(0, 4);
    verified.recordConsumed(0, 3);
    verified.recordConsumed(1, 1);
    verified.recordConsumed(2, 0);
    verified.recordConsumed(1, 2);

    assertThat(producerReport().total(AuditMetric.REORDERED)).isZero();
  }

  @Test
  void shouldDetectCorruptedPayloads() {
    acknowledge(0, 2);
    byte[] corrupted = new RecordPayload("p", 0).value(50);
    corrupted[30] = '!';
    verified.recordConsumed(0, corrupted);
    verified.recordConsumed(0, new RecordPayload("q", 1).value(50));

    assertThat(producerReport().total(AuditMetric.CORRUPTED)).isEqualTo(2);
    assertThat(producerReport().total(AuditMetric.LOST)).isEqualTo(2);
  }

  @Test
  void shouldCountUndeliveredRecordsAsLostByConsumer() {
    acknowledge(0, 10);
    consume(verified, 0, 9);
    var consumed = new ConsumedSequences(produced);
    consume(consumed, 0, 7);
    consume(consumed, 6, 7);

    var consumer = consumerReport(consumed, true);

    assertThat(consumer.total(AuditMetric.LOST)).isEqualTo(2);
    assertThat(consumer.total(AuditMetric.DUPLICATED)).isEqualTo(1);
    assertThat(producerReport().total(AuditMetric.LOST)).isEqualTo(1);
    assertThat(consumed.countMissing(verified)).isEqualTo(2);
  }

  @Test
  void shouldOmitReorderingForUnorderedConsumer() {
    acknowledge(0, 2);
    consume(verified, 0, 2);
    var consumed = new ConsumedSequences(produced);
    consumed.recordConsumed(0, 1);
    consumed.recordConsumed(0, 0);

    assertThat(consumerReport(consumed, false).hasMetric(AuditMetric.REORDERED)).isFalse();
    assertThat(consumerReport(consumed, true).total(AuditMetric.REORDERED)).isEqualTo(1);
  }

  @Test
  void shouldAttributeFaultToPhaseInWhichRecordWasSent() {
    acknowledge(0, 10);
    produced.enterPhase(AuditPhase.BASELINE);
    acknowledge(10, 20);
    produced.enterPhase(AuditPhase.EVENT);
    acknowledge(20, 40);
    consume(verified, 0, 9);
    consume(verified, 10, 20);
    consume(verified, 25, 40);
    consume(verified, 12, 13);
    consume(verified, 30, 32);

    assertThat(count(AuditMetric.LOST, AuditPhase.WARM_UP)).isEqualTo(1);
    assertThat(count(AuditMetric.LOST, AuditPhase.BASELINE)).isZero();
    assertThat(count(AuditMetric.LOST, AuditPhase.EVENT)).isEqualTo(5);
    assertThat(count(AuditMetric.DUPLICATED, AuditPhase.BASELINE)).isEqualTo(1);
    assertThat(count(AuditMetric.DUPLICATED, AuditPhase.EVENT)).isEqualTo(2);
    assertThat(count(AuditMetric.SENT, AuditPhase.EVENT)).isEqualTo(20);
  }

  @Test
  void shouldReportSkippedPhaseAsEmpty() {
    acknowledge(0, 10);
    produced.enterPhase(AuditPhase.EVENT);
    acknowledge(10, 12);

    assertThat(count(AuditMetric.SENT, AuditPhase.WARM_UP)).isEqualTo(10);
    assertThat(count(AuditMetric.SENT, AuditPhase.BASELINE)).isZero();
    assertThat(count(AuditMetric.SENT, AuditPhase.EVENT)).isEqualTo(2);
  }

  @Test
  void shouldRejectSequenceAboveLimit() {
    assertThatThrownBy(() -> produced.recordSent(SequenceSet.MAX_RECORDS))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("100000000");
  }

  private void acknowledge(long from, long to) {
    LongStream.range(from, to).peek(produced::recordSent).forEach(produced::recordAcknowledged);
  }

  private static void consume(ConsumedSequences ledger, long from, long to) {
    LongStream.range(from, to)
        .forEach(i -> ledger.recordConsumed((int) (i % 3), new RecordPayload("p", i).value(60)));
  }

  private ClientReport producerReport() {
    return ClientReport.forProducer(verified, incidents);
  }

  private ClientReport consumerReport(ConsumedSequences consumed, boolean ordered) {
    return ClientReport.forConsumer(
        "r", verified, new Consumption(consumed, Role.CONSUMER, ordered), new ClientIncidents());
  }

  private long count(AuditMetric metric, AuditPhase phase) {
    return java.util.Objects.requireNonNull(producerReport().phases().get(phase))
        .counts()
        .getOrDefault(metric, 0L);
  }

  private static long faults(ClientReport report) {
    return report.total(AuditMetric.LOST)
        + report.total(AuditMetric.DUPLICATED)
        + report.total(AuditMetric.REORDERED)
        + report.total(AuditMetric.CORRUPTED);
  }
}
