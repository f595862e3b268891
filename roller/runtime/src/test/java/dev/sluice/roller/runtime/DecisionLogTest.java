// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.Planner;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.slf4j.event.EventRecordingLogger;
import org.slf4j.event.Level;
import org.slf4j.event.SubstituteLoggingEvent;
import org.slf4j.helpers.MessageFormatter;
import org.slf4j.helpers.SubstituteLogger;

class DecisionLogTest {

  private final FakeRollCluster cluster = new FakeRollCluster();
  private final Queue<SubstituteLoggingEvent> events = new ArrayDeque<>();
  private final DecisionLog log =
      new DecisionLog(
          new EventRecordingLogger(new SubstituteLogger("test", events, false), events));

  @Test
  void shouldLogEveryNodeOnceAndThenOnlyChanges() {
    decide(RollPolicy.DEFAULT);
    assertThat(takeLines())
        .hasSize(4)
        .contains(
            "Node 1 waits, because the roll must first restart a combined node",
            "Node 3 is not in the next batch, because the nodes of this stage take turns");

    decide(RollPolicy.DEFAULT);
    assertThat(takeLines()).isEmpty();

    decide(RollPolicy.DEFAULT.withSkippedNodes(Set.of(3)));
    assertThat(takeLines()).containsExactly("Node 3 is excluded from the roll");
  }

  @Test
  void shouldLogSameDecisionAgainAfterItsBatchWasDropped() {
    var batch = (RollDecision.Execute) decide(RollPolicy.DEFAULT);
    List<String> first = takeLines();

    log.onBatchDropped(batch, "a test");
    assertThat(takeLines()).containsExactly("Dropped the batch of node 2: a test");

    decide(RollPolicy.DEFAULT);
    assertThat(takeLines()).isEqualTo(first);
  }

  private RollDecision decide(RollPolicy policy) {
    ClusterSnapshot snapshot = cluster.observe(RollHistory.EMPTY, policy).snapshot();
    RollDecision decision = Planner.decide(snapshot, RollHistory.EMPTY, policy);
    log.onDecision(decision, snapshot, RollHistory.EMPTY, policy);
    return decision;
  }

  private List<String> takeLines() {
    List<String> lines = new ArrayList<>();
    while (!events.isEmpty()) {
      SubstituteLoggingEvent event = events.remove();
      assertThat(event.getLevel()).isEqualTo(Level.DEBUG);
      lines.add(MessageFormatter.basicArrayFormat(event.getMessage(), event.getArgumentArray()));
    }
    return lines;
  }
}
