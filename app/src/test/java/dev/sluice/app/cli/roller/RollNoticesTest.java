// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.roller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.Steps;
import dev.sluice.roller.planner.journal.NodeHistory;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.journal.RollRequest;
import dev.sluice.roller.planner.journal.UnfinishedRoll;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class RollNoticesTest {
  private static final Instant NOW = Instant.ofEpochSecond(0, 123);
  private static final RollRequest REQUEST =
      new RollRequest(NOW, Optional.of("Bo's patch"), Set.of(3, 1));

  @Test
  void shouldAllowAbandoningAfterFailedBeforeStopHook() {
    var roll = roll(Steps.Status.FAILED, MaintenanceStep.BEFORE_STOP, MaintenanceStep.STOP);

    assertThat(RollNotices.resuming(roll)).contains("00:00:00Z.", "--no-resume");
    assertThat(RollNotices.abandoning(roll).orElseThrow())
        .contains("afterReady hook will not run on node 3");
  }

  @Test
  void shouldNotOfferAbandoningRunningHookOrStoppedNode() {
    assertThat(
            List.of(
                roll(Steps.Status.RUNNING, MaintenanceStep.BEFORE_STOP, MaintenanceStep.STOP),
                roll(Steps.Status.FAILED, MaintenanceStep.WHILE_STOPPED)))
        .allSatisfy(
            roll -> {
              assertThat(RollNotices.resuming(roll)).doesNotContain("--no-resume");
              assertThat(RollNotices.abandoning(roll)).isEmpty();
            });
  }

  @Test
  void shouldNameResumedNodes() {
    assertThat(RollNotices.reportScope(roll(Steps.Status.FAILED, MaintenanceStep.START)))
        .contains("began the restart of node 3");
  }

  @Test
  void shouldNameDayOfDeadlineInLocalTime() {
    var now = ZonedDateTime.parse("2026-03-01T06:01+01:00[Europe/Berlin]");

    assertThat(RollNotices.deadline(Instant.parse("2026-03-02T05:00:00Z"), now))
        .isEqualTo("No batch will start after 2026-03-02 06:00 CET (tomorrow).");
    assertThat(RollNotices.deadline(Instant.parse("2026-03-01T22:30:00Z"), now))
        .isEqualTo("No batch will start after 2026-03-01 23:30 CET (today).");
  }

  @Test
  void shouldQuoteOptionsForShell() {
    assertThat(REQUEST.toCommandLine()).isEqualTo("--reason 'Bo'\\''s patch' --node 1,3");
  }

  private static UnfinishedRoll roll(Steps.Status status, MaintenanceStep... steps) {
    var state =
        new NodeChange.Preparing(new Steps(List.of(steps), status, NOW, ""), Optional.empty());
    return new UnfinishedRoll(
        REQUEST,
        RollHistory.EMPTY.withNodes(Map.of(3, NodeHistory.EMPTY.with(state)), Optional.empty()),
        NOW,
        Optional.empty());
  }
}
