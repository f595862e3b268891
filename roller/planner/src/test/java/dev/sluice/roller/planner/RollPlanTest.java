// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static dev.sluice.roller.planner.MockCluster.replicas;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.config.ConfigOperation;
import dev.sluice.roller.planner.config.ConfigUpdateMode;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollPlan;
import dev.sluice.roller.planner.model.RollPlan.Step;
import dev.sluice.roller.planner.model.RollStage;
import dev.sluice.roller.planner.policy.Exemption;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a plan predicts the roll of a cluster in which nothing else changes. */
class RollPlanTest {

  private static final RollPolicy PARALLEL = RollPolicy.DEFAULT.withMaxParallel(4);

  private static MockCluster cluster() {
    MockCluster cluster =
        MockCluster.create()
            .controllers(0, 1, 2)
            .activeController(1)
            .combined(3)
            .brokers(4, 5, 6, 7, 8)
            .allOutdated();
    cluster.topic("a", 1, replicas(4, 5), 4, 5).topic("b", 1, replicas(5, 6, 7), 5, 6, 7);
    return cluster.topic("c", 1, replicas(3, 8), 3, 8);
  }

  private static List<List<Integer>> batches(RollPlan plan) {
    return plan.steps().stream().map(step -> List.copyOf(step.targets().keySet())).toList();
  }

  @Test
  void shouldMatchExecutedBatches() {
    RollPlan plan = Planner.plan(cluster().snapshot(), RollHistory.EMPTY, PARALLEL);
    assertThat(batches(plan)).isEqualTo(RollTestDriver.run(cluster(), PARALLEL).batches);
    assertThat(plan.blocked()).isEmpty();
  }

  @Test
  @Tag("integration")
  void shouldMatchExecutedBatchesForRandomPlacement() {
    for (int seed = 0; seed < 100; seed++) {
      var random = new SplittableRandom(seed);
      MockCluster cluster =
          MockCluster.create().brokers(IntStream.range(0, 12).toArray()).allOutdated();
      for (int topic = 0; topic < 10; topic++) {
        int[] replicas = random.ints(0, 12).distinct().limit(3).toArray();
        cluster.topic("t" + topic, random.nextInt(1, 3), replicas, replicas);
      }
      assertPlanIsExecuted(cluster, RollPolicy.DEFAULT.withMaxParallel(1 + seed % 6));
    }
  }

  @Test
  void shouldBlockLaterNodeThatRollCouldNotVerify() {
    MockCluster cluster = cluster().storageUnavailable(7);

    assertThat(Planner.plan(cluster.snapshot(), RollHistory.EMPTY, PARALLEL).blocked())
        .extracting(BlockedNode::nodeId)
        .containsExactly(7);
    assertSameBatches(cluster);
  }

  @Test
  void shouldBlockActiveControllerBehindBlockedController() {
    assertSameBatches(cluster().listenersUnavailable(true, 2));
  }

  @Test
  void shouldNotPlanStartOfControllersThatMayHaveLostMetadata() {
    assertSameBatches(cluster().notRunning("bad option", 0, 1, 2, 4).quorumUnavailable(true));
  }

  @Test
  void shouldExpectCanaryToRecoverWithRestartedBroker() {
    MockCluster cluster = cluster().withCanary().advanceTime(Duration.ofMinutes(1));
    cluster.notRunning("crashed", 4).canaryFails(true, 5);

    assertThat(Planner.plan(cluster.snapshot(), RollHistory.EMPTY, PARALLEL).blocked()).isEmpty();
  }

  private static void assertSameBatches(MockCluster cluster) {
    RollPlan plan = Planner.plan(cluster.snapshot(), RollHistory.EMPTY, PARALLEL);
    assertThat(batches(plan)).isEqualTo(RollTestDriver.run(cluster, PARALLEL).batches);
  }

  @Test
  void shouldPlanToStartVotersTogetherWhenQuorumIsUnknown() {
    MockCluster cluster = cluster().notRunning("bad option", 0, 1, 2).quorumUnavailable(true);

    RollPlan plan =
        Planner.plan(cluster.snapshot(), RollHistory.EMPTY, TestPolicies.metadataLogExempt());

    assertThat(((RollDecision.Execute) plan.nextDecision()).targets()).containsOnlyKeys(0, 1, 2);
    assertThat(batches(plan).getFirst()).containsExactly(0, 1, 2);
  }

  @Test
  void shouldPlanExemptBrokerWhenPartitionsAreUnknown() {
    MockCluster cluster =
        MockCluster.create().brokers(0, 1).outdated(0).partitionsUnavailable(true);
    var exemptions =
        Planner.plan(cluster.snapshot(), RollHistory.EMPTY, PARALLEL).blocked().stream()
            .map(node -> new Exemption(node.nodeId(), node.reason().rule()))
            .collect(Collectors.toSet());

    RollPlan plan =
        Planner.plan(
            cluster.snapshot(),
            RollHistory.EMPTY,
            TestPolicies.withExemptions(PARALLEL, exemptions));

    assertThat(((RollDecision.Execute) plan.nextDecision()).targets()).containsOnlyKeys(0);
    assertThat(batches(plan)).containsExactly(List.of(0));
  }

  @Test
  void shouldSuggestRackSizedBatchesOnlyIfTheyHalveTheRoll() {
    var generator = new ReplicaPlacementGenerator(9, 1);
    var rackAware = generator.snapshot(generator.rackAware(600, 3, 3, 2, 0));
    var random = generator.snapshot(generator.random(600, 3, 2));
    var six = new ReplicaPlacementGenerator(6, 1);

    assertThat(hint(rackAware, RollPolicy.DEFAULT)).contains(new RollPlan.ParallelismHint(3, 9, 4));
    assertThat(hint(rackAware, PARALLEL)).isEmpty();
    assertThat(hint(random, RollPolicy.DEFAULT)).isEmpty();
    assertThat(hint(six.snapshot(six.rackAware(600, 3, 3, 2, 0)), RollPolicy.DEFAULT)).isEmpty();
  }

  @Test
  void shouldNotSuggestRestartingAllBrokersTogether() {
    var withoutTopics = MockCluster.create().brokers(0, 1, 2).allOutdated().snapshot();

    assertThat(hint(withoutTopics, RollPolicy.DEFAULT)).isEmpty();
  }

  private static Optional<RollPlan.ParallelismHint> hint(
      ClusterSnapshot snapshot, RollPolicy policy) {
    return Planner.plan(snapshot, RollHistory.EMPTY, policy).parallelismHint();
  }

  private static void assertPlanIsExecuted(MockCluster cluster, RollPolicy policy) {
    RollPlan plan = Planner.plan(cluster.snapshot(), RollHistory.EMPTY, policy);
    assertThat(batches(plan)).isEqualTo(RollTestDriver.run(cluster, policy).batches);
  }

  @Test
  void shouldPlanUnhealthyNodesAndReconfigurationsFirst() {
    ConfigOperation change =
        new ConfigOperation.Set("compression.type", ConfigUpdateMode.PER_BROKER, "gzip", false);
    MockCluster cluster =
        cluster().notRunning("bad option", 6).notReady(7).pendingUpdates(4, change);
    RollPlan plan = Planner.plan(cluster.snapshot(), RollHistory.EMPTY, PARALLEL);
    assertThat(plan.steps())
        .extracting(Step::stage)
        .startsWith(
            RollStage.NOT_RUNNING,
            RollStage.NOT_READY,
            RollStage.RECONFIGURE,
            RollStage.CONTROLLER);
    assertThat(plan.nextDecision()).isInstanceOf(RollDecision.Execute.class);
  }

  @Test
  void shouldListNextBatchFirstWhileLaterStepsAssumeRecovery() {
    MockCluster cluster = MockCluster.create().brokers(0, 1, 2, 3).outdated(0, 3);
    cluster.topic("a", 2, replicas(0, 1, 2), 0, 1).notReady(2).startedNow(2);

    RollPlan plan = Planner.plan(cluster.snapshot(), RollHistory.EMPTY, RollPolicy.DEFAULT);

    assertThat(((RollDecision.Execute) plan.nextDecision()).targets()).containsOnlyKeys(3);
    assertThat(batches(plan)).containsExactly(List.of(3), List.of(0));
  }

  @Test
  void shouldWarnAboutDamageAlthoughNothingIsToDo() {
    MockCluster cluster =
        MockCluster.create().brokers(0, 1, 2).topic("a", 2, replicas(0, 1, 2), 0, 1);
    assertThat(Planner.plan(cluster.snapshot(), RollHistory.EMPTY, PARALLEL).warnings()).isEmpty();
    cluster
        .offlineLogDirs(1, "/data/b")
        .topic("single", 1, replicas(1), 1)
        .leader("single", -1)
        .isr("a", 0);

    RollPlan plan = Planner.plan(cluster.snapshot(), RollHistory.EMPTY, PARALLEL);

    assertThat(plan.steps()).isEmpty();
    assertThat(plan.warnings())
        .satisfiesExactly(
            warning -> assertThat(warning).contains("/data/b", "node 1"),
            warning -> assertThat(warning).contains("single-0"),
            warning -> assertThat(warning).contains("a-0").doesNotContain("single-0"));
  }

  @Test
  void shouldReportBlockingPartitionAndUnavailableReplicas() {
    MockCluster cluster = MockCluster.create().brokers(0, 1, 2).allOutdated().recovering(2, 4, 40);
    RollPlan plan =
        Planner.plan(
            cluster.topic("a", 2, replicas(0, 1, 9), 0, 1).snapshot(),
            RollHistory.EMPTY,
            RollPolicy.DEFAULT.withSkippedNodes(Set.of(1)));
    assertThat(plan.steps()).isEmpty();
    assertThat(plan.blocked())
        .extracting(BlockedNode::message)
        .containsExactlyInAnyOrder(
            "node 1 is excluded from the roll",
            "node 2 is recovering: 4 logs and 40 segments left",
            "node 0 is needed to maintain min ISR for a-0 (ISR {0, 1}, replicas {0, 1, 9}, min ISR 2); node 9 is not managed by this roller");
  }

  @Test
  void shouldReportHaltAsNextDecision() {
    MockCluster cluster =
        MockCluster.create().brokers(0, 1, 2).outdated(0).notRunning("no image", 2);
    assertThat(
            Planner.plan(cluster.snapshot(), RollHistory.EMPTY, RollPolicy.DEFAULT).nextDecision())
        .isInstanceOf(RollDecision.Halt.class);
  }

  @Test
  void shouldFailRecheckWhenBatchBecomesUnsafe() {
    MockCluster cluster = MockCluster.create().brokers(0, 1, 2, 3).allOutdated();
    cluster.topic("a", 2, replicas(0, 1, 2, 3), 0, 1, 2, 3);
    RollHistory history = cluster.passFirstBroker();
    RollDecision.Execute action =
        (RollDecision.Execute) Planner.decide(cluster.snapshot(), history, PARALLEL);
    assertThat(action.targets()).containsOnlyKeys(0, 1);
    assertThat(Planner.recheck(action, cluster.snapshot(), history, PARALLEL)).isEmpty();
    assertThat(Planner.recheck(action, cluster.shrinkIsr("a", 3).snapshot(), history, PARALLEL))
        .hasSize(2)
        .allMatch(blocked -> blocked.reason() instanceof BlockReason.InsufficientIsr);
    assertThat(Planner.recheck(action, cluster.shrinkIsr("a", 2).snapshot(), history, PARALLEL))
        .hasSize(2)
        .allMatch(blocked -> blocked.reason() instanceof BlockReason.InsufficientIsr);
    assertThat(Planner.recheck(action, cluster.notReady(0).snapshot(), history, PARALLEL))
        .extracting(BlockedNode::message)
        .containsExactly("node 0 changed state after the decision to restart brokers");
  }

  @Test
  void shouldReportOldProcessAsReadyWhenRestartHasNoEffect() {
    MockCluster cluster = MockCluster.create().brokers(0, 1).allOutdated();
    RollHistory history =
        RollHistory.EMPTY.after(
            Planner.decide(cluster.snapshot(), RollHistory.EMPTY, RollPolicy.DEFAULT));

    RollDecision decision =
        Planner.decide(
            cluster.advanceTime(Duration.ofSeconds(1)).snapshot(), history, RollPolicy.DEFAULT);

    assertThat(decision.nodes().getFirst().isReady()).isTrue();
    assertThat(decision.message())
        .isEqualTo("waiting: restart in progress: node 0 has not stopped yet");
    assertThat(history.after(decision).forNode(0).progress())
        .isEqualTo(history.forNode(0).progress());
  }

  @Test
  void shouldOmitTimesWhenStopTimeIsUnknown() {
    MockCluster cluster = MockCluster.create().brokers(0).notRunning("", 0);
    cluster.now = PlatformStatus.UNKNOWN_SINCE;
    cluster.startedNow(0).advanceTime(Duration.ofDays(1));

    assertThat(
            Planner.assess(cluster.snapshot(), RollHistory.EMPTY, PARALLEL)
                .getFirst()
                .state()
                .message())
        .isEqualTo("not running: no reason reported; see its log");
  }
}
