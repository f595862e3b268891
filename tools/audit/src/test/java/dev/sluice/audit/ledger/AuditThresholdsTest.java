// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class AuditThresholdsTest {

  private final ProducedSequences produced = new ProducedSequences("p");
  private final ConsumedSequences verified = new ConsumedSequences(produced);
  private final ClientIncidents incidents = new ClientIncidents();

  @Test
  void shouldPassWithoutFaults() {
    produceAfterWarmUp(3);

    assertThat(AuditThresholds.DEFAULT.evaluate(report()).violations()).isEmpty();
  }

  @Test
  void shouldFailWithoutTraffic() {
    assertThat(AuditThresholds.DEFAULT.evaluate(report()).violations())
        .containsExactly(
            "p: no records acknowledged after the warm-up, so the audit is inconclusive");
    assertThat(
            AuditThresholds.DEFAULT
                .evaluate(new AuditReport(List.of(), List.of(), List.of()))
                .passed())
        .isFalse();
  }

  @Test
  void shouldFailOnVerificationError() {
    produceAfterWarmUp(3);
    var report = new AuditReport(report().clients(), List.of(), List.of("p: verification failed"));

    assertThat(AuditThresholds.DEFAULT.evaluate(report).violations())
        .containsExactly("p: verification failed");
  }

  @Test
  void shouldReportViolationPerMetric() {
    produceAfterWarmUp(3);
    produced.recordSent(3);
    produced.recordAcknowledged(3);
    verified.recordConsumed(0, 1);
    incidents.recordException(new IllegalStateException("gone"));

    assertThat(AuditThresholds.DEFAULT.evaluate(report()).violations())
        .containsExactly(
            "p: lost 1, allowed 0", "p: duplicated 1, allowed 0", "p: exceptions 1, allowed 0");
    assertThat(
            AuditThresholds.DEFAULT
                .withMaxCount(AuditMetric.LOST, 1)
                .evaluate(report())
                .violations())
        .hasSize(2);
  }

  @Test
  void shouldIgnoreIncidentsDuringWarmUp() {
    incidents.enterPhase(AuditPhase.WARM_UP);
    incidents.recordException(new IllegalStateException("topic is new"));
    produceAfterWarmUp(3);

    var verdict = AuditThresholds.DEFAULT.evaluate(report());

    assertThat(verdict.violations()).isEmpty();
    assertThat(verdict.ignoredDuringWarmup()).containsExactly("p: exceptions 1 in the warm-up");
  }

  @Test
  void shouldCountDataFaultsDuringWarmUp() {
    produced.recordSent(0);
    produced.recordAcknowledged(0);
    produced.recordSent(1);
    verified.recordConsumed(0, 1);
    verified.recordConsumed(0, 1);
    produced.enterPhase(AuditPhase.BASELINE);
    produced.recordSent(2);
    produced.recordAcknowledged(2);
    verified.recordConsumed(0, 2);

    assertThat(AuditThresholds.DEFAULT.evaluate(report()).violations())
        .containsExactly("p: lost 1, allowed 0", "p: duplicated 1, allowed 0");
  }

  @Test
  void shouldFailWhenClientIsIdleAfterWarmUp() {
    produced.recordSent(0);
    produced.recordAcknowledged(0);
    verified.recordConsumed(0, 0);
    produced.enterPhase(AuditPhase.BASELINE);

    assertThat(AuditThresholds.DEFAULT.evaluate(report()).passed()).isFalse();
  }

  @Test
  void shouldIgnoreMetricWithoutLimit() {
    produceAfterWarmUp(3);
    incidents.record(AuditMetric.WARNINGS, "slow");

    assertThat(AuditThresholds.DEFAULT.evaluate(report()).passed()).isTrue();
    assertThat(
            AuditThresholds.DEFAULT
                .withMaxCount(AuditMetric.WARNINGS, 0)
                .evaluate(report())
                .passed())
        .isFalse();
  }

  @Test
  void shouldApplyAbsoluteAndRelativePauseLimits() {
    produceAfterWarmUp(3);
    recordProgress(AuditPhase.BASELINE, 0);
    recordProgress(AuditPhase.BASELINE, 200);
    recordProgress(AuditPhase.EVENT, 850);

    assertThat(evaluateWithPauseLimit("500ms-above-baseline").passed()).isTrue();
    assertThat(evaluateWithPauseLimit("400ms-above-baseline").violations())
        .containsExactly("p: pause 650ms, allowed 600ms");
    assertThat(evaluateWithPauseLimit("600ms").passed()).isFalse();
    assertThat(evaluateWithPauseLimit("1s").passed()).isTrue();
  }

  @Test
  void shouldRejectInvalidPauseLimit() {
    assertThatThrownBy(() -> ClientPauseLimit.parse("fast"))
        .hasMessageContaining("Invalid pause 'fast'");
  }

  @Test
  void shouldFailWhenSkippedClientsExceedLimit() {
    produceAfterWarmUp(3);
    var report = new AuditReport(report().clients(), List.of("kafkajs: no node"), List.of());

    assertThat(AuditThresholds.DEFAULT.evaluate(report).passed()).isTrue();
    assertThat(AuditThresholds.DEFAULT.withMaxSkipped(0).evaluate(report).passed()).isFalse();
  }

  private AuditVerdict evaluateWithPauseLimit(String pause) {
    return AuditThresholds.DEFAULT.withPause(ClientPauseLimit.parse(pause)).evaluate(report());
  }

  private void recordProgress(AuditPhase phase, long timeMs) {
    incidents.enterPhase(phase);
    incidents.recordProgress(Duration.ofMillis(timeMs).toNanos());
  }

  private void produceAfterWarmUp(int records) {
    produced.enterPhase(AuditPhase.BASELINE);
    incidents.enterPhase(AuditPhase.BASELINE);
    for (int i = 0; i < records; i++) {
      produced.recordSent(i);
      produced.recordAcknowledged(i);
      verified.recordConsumed(0, i);
    }
  }

  private AuditReport report() {
    return new AuditReport(
        List.of(ClientReport.forProducer(verified, incidents)), List.of(), List.of());
  }
}
