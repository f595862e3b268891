// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.change.Check;
import dev.sluice.roller.planner.journal.JournalEntry;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.runtime.journal.FileJournal;
import dev.sluice.roller.runtime.model.Observation;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PollSchedulerTest {

  private final PollScheduler scheduler =
      new PollScheduler(Duration.ofSeconds(1), Duration.ofSeconds(10));

  private final List<RollDecision.Wait> waits = new ArrayList<>();

  @BeforeEach
  void recordWaitsOfHealthyRoll(@TempDir Path dir) throws Exception {
    var cluster = new FakeRollCluster();
    var listener =
        new RollListener() {
          @Override
          public void onDecision(Observation observation, RollDecision decision) {
            if (decision instanceof RollDecision.Wait wait) {
              waits.add(wait);
            }
          }
        };
    var config = new RollLoopConfig(Duration.ZERO, Optional.empty(), RemedyFormat.COMMAND_LINE);
    try (var journal = FileJournal.open(dir.resolve("journal.jsonl"))) {
      journal.append(JournalEntry.Request.of(cluster.request, RollHistory.EMPTY));
      new RollLoop(cluster, cluster, journal, listener, config)
          .run(RollHistory.EMPTY, RollPolicy.DEFAULT);
    }
  }

  @Test
  void shouldNotRestAfterPollsThatWaitedForRestartingNode() {
    assertThat(pausesMs(waits.getFirst(), 100, 100, 10_000, 5_000)).containsOnly(1_000L);
  }

  @Test
  void shouldLetLargeClusterRestAsLongAsPollTakes() {
    assertThat(pausesMs(firstWaitFor(Check.LEADERSHIP), 4_000, 4_000, 10, 4_000))
        .containsExactly(4_000L, 4_000L, 500L, 4_000L);
  }

  @Test
  void shouldPollSoonAfterElectionAndBackOffIfItHasNoEffect() {
    assertThat(pausesMs(firstWaitFor(Check.LEADERSHIP), 10, 10, 10, 10, 10))
        .containsExactly(125L, 250L, 500L, 1_000L, 1_000L);
  }

  @Test
  void shouldNotPollFasterForNodeThatFallsBackToEarlierCheck() {
    assertThat(pausesMs(firstWaitFor(Check.LEADERSHIP), 10)).containsExactly(125L);
    assertThat(pausesMs(firstWaitFor(Check.READY_TIME), 10)).containsExactly(1_000L);
    assertThat(pausesMs(firstWaitFor(Check.LEADERSHIP), 10)).containsExactly(1_000L);
  }

  @Test
  void shouldPollWhenMinReadyTimeEnds() {
    assertThat(pausesMs(healthyFor(8_800), 10)).containsExactly(600L);
    assertThat(pausesMs(healthyFor(9_450), 10)).containsExactly(550L);
    assertThat(pausesMs(healthyFor(10_000), 10)).containsExactly(1_000L);
  }

  private RollDecision healthyFor(long millis) {
    var first = firstWaitFor(Check.READY_TIME);
    return new RollDecision.Wait(first.time().plusMillis(millis), first.nodes(), first.reason());
  }

  private RollDecision.Wait firstWaitFor(Check check) {
    for (var wait : waits) {
      if (wait.nodes().stream().anyMatch(node -> node.nodeId() == 1 && node.awaits(check))) {
        return wait;
      }
    }
    throw new AssertionError("Node 1 never waited for " + check);
  }

  private List<Long> pausesMs(RollDecision decision, long... pollTimesMs) {
    var pauses = new ArrayList<Long>();
    for (long pollTimeMs : pollTimesMs) {
      pauses.add(scheduler.nextPause(decision, Duration.ofMillis(pollTimeMs)).toMillis());
    }
    return pauses;
  }
}
