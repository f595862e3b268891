// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.FollowerStatus;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.model.RequiredAction;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollPlan;
import dev.sluice.roller.planner.model.RollStage;
import dev.sluice.roller.planner.model.WaitReason;
import dev.sluice.roller.planner.snapshot.NodeChecks;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.planner.snapshot.ServerInfo;
import dev.sluice.roller.runtime.status.RollReport.Batch;
import dev.sluice.roller.runtime.status.RollReport.NodeAction;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RollForecastTest {

  private static final Instant NOW = Instant.parse("2026-01-01T10:00:00Z");

  /** Nodes 1 to 8 are brokers, and the others are dedicated controllers. */
  private static final List<NodeAssessment> NODES =
      IntStream.rangeClosed(1, 11).mapToObj(RollForecastTest::node).toList();

  private final List<Batch> batches = new ArrayList<>();
  private final List<RollPlan.Step> steps = new ArrayList<>();
  private final List<BlockedNode> blocked = new ArrayList<>();

  @Test
  void shouldHaveNoEstimateUntilBatchHasCompleted() {
    started(10, 1);
    planned(2);

    var forecast = forecast(restarting(1));

    assertThat(forecast.batchInProgress()).isTrue();
    assertThat(forecast.timeLeft()).isEmpty();
  }

  @Test
  void shouldUseMeanTimeOfSlowestNodeOfEachBatch() {
    completed(Map.of(1, 10, 2, 40));
    completed(Map.of(3, 80));
    started(15, 4);
    planned(5, 6);
    planned(7);

    var forecast = forecast(restarting(4));

    assertThat(forecast.timeLeft()).hasValue(Duration.ofSeconds(45 + 60 + 60));
  }

  @Test
  void shouldNotSubtractOverdueBatchFromLaterOnes() {
    completed(Map.of(1, 60));
    started(500, 2);
    planned(3);

    assertThat(forecast(restarting(2)).timeLeft()).hasValue(Duration.ofSeconds(60));
  }

  @Test
  void shouldCountCurrentBatchOnceIfPlanStillListsIt() {
    completed(Map.of(1, 60));
    started(0, 2);
    planned(2, 3);

    var forecast = forecast(restarting(2));

    assertThat(forecast.steps().getFirst().targets()).containsOnlyKeys(3);
    assertThat(forecast.timeLeft()).hasValue(Duration.ofMinutes(2));
  }

  @Test
  void shouldMeasureControllersAndBrokersSeparately() {
    completed(Map.of(9, 5));
    started(0, 10);
    planned(1);
    assertThat(forecast(restarting(10)).timeLeft()).isEmpty();

    batches.addFirst(batch(100, Map.of(2, Optional.of(Duration.ofSeconds(60)))));
    assertThat(forecast(restarting(10)).timeLeft()).hasValue(Duration.ofSeconds(5 + 60));
  }

  @Test
  void shouldIncludeEachBlockedNodeOnceButNoSkippedNode() {
    completed(Map.of(1, 60, 2, 60));
    blocked.add(new BlockedNode(3, new BlockReason.QuorumLost()));
    blocked.add(new BlockedNode(3, new BlockReason.UnsafeBatch()));
    blocked.add(new BlockedNode(4, new BlockReason.Skipped()));

    var forecast = forecast(new RollDecision.Wait(NOW, NODES, new WaitReason.AllBlocked(blocked)));

    assertThat(forecast.batchInProgress()).isFalse();
    assertThat(forecast.timeLeft()).hasValue(Duration.ofSeconds(30));
  }

  @Test
  void shouldMeasureConfigUpdatesSeparately() {
    var update = new NodeAction(1, "update", Optional.of(Duration.ofMinutes(5)), Optional.empty());
    batches.add(
        new Batch(NOW, RollStage.RECONFIGURE, List.of(update), List.of(), Optional.empty()));
    completed(Map.of(2, 60));
    started(0, 3);
    var targets = new TreeMap<Integer, RequiredAction>(Map.of(4, new RequiredAction.None()));
    steps.add(new RollPlan.Step(RollStage.RECONFIGURE, targets, List.of(), List.of()));

    assertThat(forecast(restarting(3)).timeLeft()).hasValue(Duration.ofMinutes(1 + 5));
  }

  @Test
  void shouldHaveNoEstimateAfterHalt() {
    completed(Map.of(1, 60));
    planned(2);
    var halt = new RollDecision.Halt(NOW, NODES, new HaltReason.ConfigRejected("not approved"));

    assertThat(forecast(halt).timeLeft()).isEmpty();
  }

  private RollForecast forecast(RollDecision decision) {
    return RollForecast.of(
        decision,
        new RollReport(
            NOW,
            NOW,
            batches,
            Map.of(),
            List.of(),
            Duration.ZERO,
            Optional.empty(),
            Map.of(),
            List.of()),
        new RollPlan(decision, steps, blocked, Optional.empty(), List.of()));
  }

  private static RollDecision restarting(int nodeId) {
    return new RollDecision.Wait(
        NOW, NODES, new WaitReason.RestartInProgress(List.of(node(nodeId))));
  }

  private void completed(Map<Integer, Integer> secondsByNodeId) {
    var durations = new TreeMap<Integer, Optional<Duration>>();
    secondsByNodeId.forEach(
        (id, seconds) -> durations.put(id, Optional.of(Duration.ofSeconds(seconds))));
    batches.add(batch(1_000, durations));
  }

  private void started(int secondsAgo, int nodeId) {
    batches.add(batch(secondsAgo, Map.of(nodeId, Optional.empty())));
  }

  private static Batch batch(int secondsAgo, Map<Integer, Optional<Duration>> durations) {
    var actions = new ArrayList<NodeAction>();
    durations.forEach(
        (id, duration) -> actions.add(new NodeAction(id, "restart", duration, Optional.empty())));
    return new Batch(
        NOW.minusSeconds(secondsAgo), RollStage.BROKER, actions, List.of(), Optional.empty());
  }

  private void planned(int... nodeIds) {
    var targets = new TreeMap<Integer, RequiredAction>();
    for (int id : nodeIds) {
      targets.put(id, new RequiredAction.None());
    }
    steps.add(new RollPlan.Step(RollStage.BROKER, targets, List.of(), List.of()));
  }

  private static NodeAssessment node(int id) {
    return new NodeAssessment(
        id,
        Set.of(id <= 8 ? NodeRole.BROKER : NodeRole.CONTROLLER),
        true,
        new NodeState.Ready(),
        new RequiredAction.None(),
        Optional.empty(),
        Optional.empty(),
        0,
        false,
        false,
        new NodeChange.Untouched(),
        ServerInfo.UNKNOWN,
        NodeChecks.NONE,
        Optional.empty(),
        FollowerStatus.IN_SYNC);
  }
}
