// SPDX-License-Identifier: Apache-2.0
package dev.sluice.tools.demo;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.AuditReport;
import dev.sluice.audit.ledger.ProducerLedger;
import java.util.List;
import org.apache.kafka.clients.consumer.RetriableCommitFailedException;
import org.apache.kafka.common.errors.NotCoordinatorException;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.Test;

class DemoExceptionsTest {

  private final ProducerLedger client = ProducerLedger.of("topic", "client");

  @Test
  void shouldExplainFailedCommitsByTheirCause() {
    var failure = new RetriableCommitFailedException(new NotCoordinatorException("moved"));
    client.enterPhase(AuditPhase.BASELINE);
    client.incidents().recordException(failure);
    client.enterPhase(AuditPhase.EVENT);
    client.incidents().recordException(failure);

    assertThat(exceptions().describe())
        .containsExactly(
            "2 x RetriableCommitFailedException: an offset commit failed, and the next one makes up for it",
            "  2 x the group coordinator moved to another broker (NotCoordinatorException)");
    assertThat(exceptions().unexplainedCount()).isZero();
  }

  @Test
  void shouldNotExplainOtherExceptions() {
    client.enterPhase(AuditPhase.EVENT);
    client.incidents().recordException(new TimeoutException("Expiring 1 record"));
    client.incidents().record(AuditMetric.EXCEPTIONS, "an error without a type");

    assertThat(exceptions().describe())
        .containsExactly("1 x TimeoutException: the demo does not expect this exception");
    assertThat(exceptions().unexplainedCount()).isEqualTo(2);
  }

  @Test
  void shouldIgnoreWarmUp() {
    client.incidents().recordException(new IllegalStateException("The topic is new"));

    assertThat(exceptions().describe()).isEmpty();
    assertThat(exceptions().unexplainedCount()).isZero();
  }

  private DemoExceptions exceptions() {
    return new DemoExceptions(new AuditReport(List.of(client.report()), List.of(), List.of()));
  }
}
