// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.observe;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.EventBuilder;
import java.util.List;
import org.junit.jupiter.api.Test;

class WarningEventReaderTest {
  private final Event liveness = event("kubelet", "Unhealthy", "Liveness probe failed", "12:00");

  @Test
  void shouldPreferCauseToLaterConsequences() {
    var readiness = event("kubelet", "Unhealthy", "Readiness probe failed", "12:01");
    var backOff = event("kubelet", "BackOff", "Back-off restarting failed container", "12:05");
    var scheduling = event("scheduler", "FailedScheduling", "0/4 nodes are available", "11:59");

    assertThat(WarningEventReader.chooseLatest(List.of(scheduling, readiness, liveness, backOff)))
        .contains(liveness);
  }

  @Test
  void shouldNotQuoteCauseThatHasLongEnded() {
    var readiness = event("kubelet", "Unhealthy", "Readiness probe failed", "12:30");

    assertThat(WarningEventReader.chooseLatest(List.of(liveness, readiness))).contains(readiness);
  }

  @Test
  void shouldNotQuoteItself() {
    var halt = event("sluice", "RollHalted", "halted", "12:01");

    assertThat(WarningEventReader.chooseLatest(List.of(liveness, halt))).contains(liveness);
  }

  private static Event event(String component, String reason, String message, String time) {
    return new EventBuilder()
        .withNewSource(component, "")
        .withReason(reason)
        .withMessage(message)
        .withLastTimestamp("2026-01-01T" + time + ":00Z")
        .build();
  }
}
