package dev.sluice.app.cli.roller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.planner.model.BlockReason;
import dev.sluice.planner.model.BlockedNode;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.NodeState;
import dev.sluice.planner.model.PartitionIsrStatus;
import dev.sluice.planner.model.RequiredAction;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.model.RollPlan;
import dev.sluice.planner.model.WaitReason;
import dev.sluice.planner.snapshot.NodeRole;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class RollTableTest {
  @Test
  void shouldExplainEmptyPlanAndMarkUnselectedNodes() {
    var done = new RollDecision.Done(Instant.EPOCH, List.of(readyNode(1), readyNode(2)), List.of());

    assertThat(
            RollTable.format(
                new RollPlan(done, List.of(), Duration.ZERO, List.of(), Optional.empty()),
                List.of()))
        .contains(
            "1     broker  ready  no action required",
            "2     broker  ready  not selected",
            "Next: nothing to do");
  }

  @Test
  void shouldListBlockedNodeOnceWithOnePartitionPerLine() {
    var partition =
        new PartitionIsrStatus("a", 0, List.of(1, 2), List.of(1), 1, 0, new TreeMap<>());
    var blocked =
        List.of(new BlockedNode(1, new BlockReason.InsufficientIsr(List.of(partition), 9)));
    var wait = new RollDecision.Wait(Instant.EPOCH, List.of(), new WaitReason.AllBlocked(blocked));

    for (var planBlocked : List.of(blocked, List.<BlockedNode>of())) {
      assertThat(
              RollTable.format(
                  new RollPlan(wait, List.of(), Duration.ZERO, planBlocked, Optional.empty()),
                  List.of()))
          .endsWith(
              "Next: wait, because all remaining actions are blocked",
              "  blocked: node 1 is needed to maintain min ISR for 9 partitions, including:",
              "    a-0 (ISR {1}, replicas {1, 2}, min ISR 1)");
    }
  }

  @Test
  void shouldNameOptionThatShortensRoll() {
    var done = new RollDecision.Done(Instant.EPOCH, List.of(), List.of());
    var hint = Optional.of(new RollPlan.ParallelismHint(2, 6, 3));

    assertThat(
            RollTable.format(
                    new RollPlan(done, List.of(), Duration.ZERO, List.of(), hint), List.of())
                .getLast())
        .startsWith("With --max-parallel 2, the 6 brokers restart in 3 batches.");
  }

  private static NodeAssessment readyNode(int id) {
    return new NodeAssessment(
        id,
        Set.of(NodeRole.BROKER),
        id == 1,
        new NodeState.Ready(),
        new RequiredAction.None(),
        Optional.empty(),
        Optional.empty(),
        0,
        false,
        NodeAssessment.RestartStatus.NONE);
  }
}
