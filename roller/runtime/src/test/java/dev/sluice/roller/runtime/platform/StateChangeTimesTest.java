// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.platform;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.roller.planner.snapshot.PlatformStatus;
import java.io.IOException;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class StateChangeTimesTest {

  private static final Instant NOW = Instant.parse("2026-03-01T00:00:00Z");
  private final StateChangeTimes times = new StateChangeTimes();

  @Test
  void shouldTimeStartupFromFirstObservation() throws IOException {
    assertThat(update("state=starting", 0)).isEqualTo(NOW);
    assertThat(update("state=starting", 60)).isEqualTo(NOW);
    assertThat(update("state=stopped", 70)).isEqualTo(PlatformStatus.UNKNOWN_SINCE);
    assertThat(update("ActiveState=activating;SubState=start-pre;ExecMainExitTimestamp=@5", 80))
        .isEqualTo(NOW.plusSeconds(80));
  }

  @Test
  void shouldIgnoreClockSkewAndDelayedOutput() throws IOException {
    assertThat(update("state=running;since=4000000000;now=4000000011", 0))
        .isEqualTo(NOW.minusSeconds(10));
    assertThat(update("state=running;since=4000000000;now=4000000012", 30))
        .isEqualTo(NOW.minusSeconds(10));
  }

  @Test
  void shouldFollowRebootThatResetsBothClocks() throws IOException {
    var status =
        "ActiveState=active;ExecMainStartTimestamp=%s UTC;ExecMainStartTimestampMonotonic=9000000;uptime=%s;now=1700000000";

    assertThat(update(status.formatted("Tue 2023-11-14 22:13:20", "509.00"), 0))
        .isEqualTo(NOW.minusSeconds(500));
    assertThat(update(status.formatted("Sat 2000-01-01 00:00:09", "12.00"), 100))
        .isEqualTo(NOW.plusSeconds(97));
  }

  @Test
  void shouldRejectAmbiguousTimeZone() {
    assertThatThrownBy(
            () ->
                update("ActiveState=active;ExecMainStartTimestamp=Tue 2023-11-14 22:13:20 CST", 0))
        .hasMessageContaining("TZ=UTC");
  }

  private Instant update(String output, int secondsLater) throws IOException {
    return times.update(
        1, StatusCommandOutput.parse(output.replace(';', '\n')), NOW.plusSeconds(secondsLater));
  }
}
