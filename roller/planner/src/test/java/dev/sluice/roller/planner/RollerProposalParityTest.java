// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static dev.sluice.roller.planner.MockCluster.replicas;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.config.ConfigOperation;
import dev.sluice.roller.planner.config.ConfigUpdateMode;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollState;
import dev.sluice.roller.planner.model.SafetyRule;
import dev.sluice.roller.planner.policy.Exemption;
import dev.sluice.roller.planner.policy.MaintenanceWindow;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests the behaviors in Strimzi's proposal for a new roller (checklist section 3.7). */
class RollerProposalParityTest {

  private static final ConfigOperation CONFIG_UPDATE =
      new ConfigOperation.Set("compression.type", ConfigUpdateMode.PER_BROKER, "gzip", false);
  private static final RollPolicy PARALLEL = RollPolicy.DEFAULT.withMaxParallel(10);

  private static MockCluster dedicatedControllerCluster() {
    return MockCluster.create().brokers(0, 1, 2).controllers(3, 4, 5).activeController(3);
  }

  @Test
  void shouldRestartEachNodeOnceOnRequest() {
    RollTestDriver roll =
        RollTestDriver.run(
            dedicatedControllerCluster().requestRestart("a new disk", 0, 1, 2, 3, 4, 5));
    assertThat(roll.restartOrder()).containsExactly(4, 5, 3, 0, 1, 2);
    assertThat(roll.isDone()).isTrue();
    assertThat(roll.actions.getFirst().message()).contains("on request").contains("a new disk");
  }

  @Test
  void shouldRestartCombinedNodesSinglyWithActiveControllerLast() {
    RollTestDriver roll =
        RollTestDriver.run(
            MockCluster.create()
                .combined(0, 1, 2)
                .activeController(0)
                .requestRestart("OS patch", 0, 1, 2));
    assertThat(roll.batches).containsExactly(List.of(1), List.of(2), List.of(0));
  }

  @Test
  void shouldRestartBrokerWithoutPartitions() {
    MockCluster cluster = MockCluster.create().brokers(0, 1, 2).requestRestart("now", 0);
    assertThat(RollTestDriver.run(cluster.topic("a", 2, replicas(1, 2, 3), 1)).restartOrder())
        .containsExactly(0);
  }

  @Test
  void shouldRestartUnreadyNodeFirstOnRequest() {
    RollTestDriver roll =
        RollTestDriver.run(
            MockCluster.create().brokers(0, 1, 2).notReady(2).requestRestart("now", 0, 1, 2));
    assertThat(roll.restartOrder()).containsExactly(2, 0, 1);
  }

  @Test
  void shouldStartStoppedControllersTogetherBeforeOtherNodes() {
    MockCluster cluster =
        MockCluster.create()
            .controllers(0, 1, 2)
            .brokers(3, 4)
            .allOutdated()
            .activeController(1)
            .noLeader();
    RollTestDriver roll =
        RollTestDriver.run(
            cluster.notRunning("bad option", 0, 2, 4),
            TestPolicies.metadataLogExempt(),
            RollHistory.EMPTY,
            (liveCluster, decision) -> {
              if (decision instanceof RollDecision.Execute) {
                liveCluster.activeController(1);
              }
            });
    assertThat(roll.batches).containsExactly(List.of(0, 2), List.of(4), List.of(1), List.of(3));
  }

  @Test
  void shouldRestartUnresponsiveNodesInRoleOrder() {
    MockCluster cluster =
        MockCluster.create().brokers(0).combined(1).controllers(2, 3, 4, 5).activeController(3);
    RollTestDriver roll = RollTestDriver.run(cluster.unresponsive(0, 1, 2));
    assertThat(roll.restartOrder()).containsExactly(2, 1, 0);
    assertThat(roll.actions.getFirst().message())
        .contains("not ready: no response to Kafka requests");
  }

  @Test
  void shouldRestartWhenReadOnlyConfigChanges() {
    RollTestDriver roll =
        RollTestDriver.run(MockCluster.create().brokers(0, 1).readOnlyKeys(1, "log.dirs"));
    assertThat(roll.restartOrder()).containsExactly(1);
    assertThat(roll.actions.getFirst().message())
        .contains("needed to apply static config: log.dirs");
  }

  @Test
  void shouldRestartAfterThreeFailedReconfigurations() {
    RollTestDriver roll =
        RollTestDriver.run(
            MockCluster.create()
                .brokers(0)
                .pendingUpdates(0, CONFIG_UPDATE)
                .rejectsConfigUpdates(0));
    assertThat(roll.reconfigurations).hasSize(3);
    assertThat(roll.restartOrder()).containsExactly(0);
  }

  /**
   * Differs from Strimzi. Sluice retries reading the configuration instead of restarting the node.
   */
  @Test
  void shouldNotRestartWhenConfigCannotBeDescribed() {
    assertThat(
            RollTestDriver.run(MockCluster.create().brokers(0).configUnreadable(true, 0))
                .restartOrder())
        .isEmpty();
  }

  /** Differs from Strimzi. The roll halts after one restart if the same reason persists. */
  @Test
  void shouldHaltWhenReasonPersistsAfterRestart() {
    RollTestDriver roll =
        RollTestDriver.run(MockCluster.create().brokers(0, 1).allOutdated().keepsRevision(0));
    assertThat(roll.restartOrder()).containsExactly(0);
    assertThat(roll.haltReason()).isInstanceOf(HaltReason.RestartLoop.class);
    assertThat(roll.lastMessage())
        .contains(
            "node 0 was restarted but still needs a restart for the same reason: revision changed from '1' to");
  }

  @Test
  void shouldHaltAfterThreeRestartsForSameKindOfReason() {
    int[] revision = {1};
    RollTestDriver roll =
        RollTestDriver.run(
            MockCluster.create().brokers(0),
            RollPolicy.DEFAULT,
            RollHistory.EMPTY,
            (liveCluster, decision) -> {
              if (decision instanceof RollDecision.Execute || revision[0] == 1) {
                liveCluster.desiredRevision("r" + ++revision[0]);
              }
            });
    assertThat(roll.isDone()).as("no action is required initially").isTrue();
    RollTestDriver secondRoll =
        RollTestDriver.run(
            MockCluster.create().brokers(0).desiredRevision("2"),
            RollPolicy.DEFAULT,
            RollHistory.EMPTY,
            (liveCluster, decision) -> {
              if (decision instanceof RollDecision.Wait) {
                liveCluster.desiredRevision("r" + ++revision[0]);
              }
            });
    assertThat(secondRoll.restartOrder()).containsExactly(0, 0, 0);
    assertThat(secondRoll.haltReason()).isInstanceOf(HaltReason.TooManyRestarts.class);
  }

  /**
   * Differs from Strimzi. A ready node is restarted. An unready node is not, because it may be in
   * log recovery.
   */
  @Test
  void shouldRestartReadyNodeWhenAgentIsUnreachable() {
    assertThat(
            RollTestDriver.run(dedicatedControllerCluster().allOutdated().agentUnavailable(0, 1, 2))
                .restartOrder())
        .containsExactly(4, 5, 3, 0, 1, 2);
  }

  @Test
  void shouldRollTwoVoterQuorumWithActiveControllerLast() {
    assertThat(
            RollTestDriver.run(
                    MockCluster.create().controllers(1, 2).activeController(1).allOutdated())
                .restartOrder())
        .containsExactly(2, 1);
  }

  /**
   * Differs from Strimzi. The lagging voter may restart, because the other voter has all committed
   * records.
   */
  @Test
  void shouldRestartOnlyLaggingVoterOfTwo() {
    RollTestDriver roll =
        RollTestDriver.run(
            MockCluster.create()
                .controllers(1, 2)
                .activeController(1)
                .voterLag(2, 9_000)
                .allOutdated());
    assertThat(roll.restartOrder()).containsExactly(2);
    assertThat(roll.haltReason().nodeIds()).as("the voter that still lags").containsExactly(2);
  }

  @Test
  void shouldRollSingleVoterQuorum() {
    assertThat(RollTestDriver.run(MockCluster.create().controllers(1).allOutdated()).restartOrder())
        .containsExactly(1);
  }

  @Test
  void shouldNotRestartWithoutReason() {
    RollTestDriver roll = RollTestDriver.run(dedicatedControllerCluster());
    assertThat(roll.decisions).hasSize(1);
    assertThat(roll.isDone()).isTrue();
  }

  @Test
  void shouldHaltWhenNodeIsNotReadyAfterRestart() {
    RollTestDriver roll =
        RollTestDriver.run(dedicatedControllerCluster().outdated(0, 1).neverReadyAgain(0));
    assertThat(roll.restartOrder()).containsExactly(0);
    assertThat(roll.haltReason()).isInstanceOf(HaltReason.RestartFailed.class);
  }

  /**
   * Differs from Strimzi. An unready node that is known not to be in log recovery is restarted
   * once.
   */
  @Test
  void shouldRestartUnreadyNodeOnce() {
    assertThat(RollTestDriver.run(dedicatedControllerCluster().notReady(0)).restartOrder())
        .containsExactly(0);
  }

  @Test
  void shouldNotRestartControllerNeededForMajority() {
    RollTestDriver roll =
        RollTestDriver.run(
            dedicatedControllerCluster().requestRestart("now", 4).voterLag(5, 9_000));
    assertThat(roll.restartOrder()).isEmpty();
    assertThat(roll.haltReason()).isInstanceOf(HaltReason.BlockedTimeout.class);
  }

  @Test
  void shouldNotRestartBrokerWhenAtMinIsr() {
    assertThat(
            RollTestDriver.run(
                    dedicatedControllerCluster()
                        .requestRestart("now", 0)
                        .topic("a", 2, replicas(0, 1, 2), 0, 1))
                .restartOrder())
        .isEmpty();
  }

  @Test
  void shouldApplyQuorumAndIsrChecksToCombinedNode() {
    MockCluster quorum =
        MockCluster.create().combined(0, 1, 2).activeController(0).requestRestart("now", 1);
    assertThat(RollTestDriver.run(quorum.voterLag(2, 9_000)).restartOrder()).isEmpty();
    MockCluster partitions =
        MockCluster.create().combined(0, 1, 2).activeController(0).requestRestart("now", 1);
    assertThat(RollTestDriver.run(partitions.topic("a", 2, replicas(0, 1, 2), 0, 1)).restartOrder())
        .isEmpty();
  }

  @Test
  void shouldNotRestartBrokerInLogRecovery() {
    assertThat(
            RollTestDriver.run(
                    dedicatedControllerCluster().requestRestart("now", 0).recovering(0, 3, 9))
                .restartOrder())
        .isEmpty();
  }

  @Test
  void shouldNotRestartControllerInLogRecovery() {
    assertThat(
            RollTestDriver.run(
                    dedicatedControllerCluster().requestRestart("now", 4).recovering(4, 3, 9))
                .restartOrder())
        .isEmpty();
  }

  @Test
  void shouldNotRestartCaughtUpVoterWhenTwoOfFourLag() {
    MockCluster cluster =
        MockCluster.create().controllers(0, 1, 2, 3).activeController(0).requestRestart("now", 1);
    assertThat(RollTestDriver.run(cluster.voterLag(2, 9_000).voterLag(3, 9_000)).restartOrder())
        .isEmpty();
  }

  @Test
  void shouldNotRestartControllerWhenTimestampsAreUnknown() {
    MockCluster cluster =
        dedicatedControllerCluster()
            .requestRestart("now", 4)
            .voterLag(3, -1)
            .voterLag(4, -1)
            .voterLag(5, -1);
    assertThat(RollTestDriver.run(cluster).restartOrder()).isEmpty();
  }

  @Test
  void shouldNotRestartWhenQuorumHasNoLeader() {
    assertThat(
            RollTestDriver.run(dedicatedControllerCluster().allOutdated().noLeader())
                .restartOrder())
        .isEmpty();
  }

  @Test
  void shouldNotRestartWhenClusterIsUnreachable() {
    MockCluster cluster =
        dedicatedControllerCluster()
            .allOutdated()
            .quorumUnavailable(true)
            .partitionsUnavailable(true);
    assertThat(RollTestDriver.run(cluster).restartOrder()).isEmpty();
  }

  /**
   * Differs from Strimzi. Sluice has no such option. A node can be excluded from the roll entirely,
   * which is reported.
   */
  @Test
  void shouldReportSkippedNodeWithoutChangingIt() {
    RollTestDriver roll =
        RollTestDriver.run(
            dedicatedControllerCluster().allOutdated().pendingUpdates(0, CONFIG_UPDATE),
            RollPolicy.DEFAULT.withSkippedNodes(Set.of(0)));
    assertThat(roll.reconfigurations).isEmpty();
    assertThat(roll.restartOrder()).containsExactly(4, 5, 3, 1, 2);
    assertThat(roll.lastMessage()).isEqualTo("done: node 0 is excluded from the roll");
  }

  @Test
  void shouldNotRestartWhenReconfigurationSucceeds() {
    RollTestDriver roll =
        RollTestDriver.run(dedicatedControllerCluster().pendingUpdates(0, CONFIG_UPDATE));
    assertThat(roll.restartOrder()).isEmpty();
    assertThat(roll.reconfigurations).containsExactly(List.of(0));
  }

  /** Differs from Strimzi. Batches of equal size are ordered by their lowest node ID. */
  @Test
  void shouldBatchBrokersOfSameRack() {
    MockCluster cluster =
        MockCluster.create()
            .controllers(0, 1, 2)
            .activeController(1)
            .brokers(3, 4, 5, 6, 7, 8)
            .allOutdated();
    addRackAwareTopics(cluster);
    assertThat(RollTestDriver.runAfterFirstBroker(cluster, PARALLEL).batches)
        .containsExactly(
            List.of(0), List.of(2), List.of(1), List.of(3, 6), List.of(4, 7), List.of(5, 8));
  }

  @Test
  void shouldNotBatchCombinedNodes() {
    MockCluster cluster =
        MockCluster.create().combined(3, 4, 5, 6, 7, 8).activeController(3).allOutdated();
    addRackAwareTopics(cluster);
    // Node 6 is the only other node that leads partitions.
    assertThat(RollTestDriver.run(cluster, PARALLEL).batches)
        .containsExactly(List.of(6), List.of(4), List.of(5), List.of(7), List.of(8), List.of(3));
  }

  @Test
  void shouldReportBrokersBlockedByPartitionAtMinIsr() {
    MockCluster cluster = MockCluster.create().brokers(3, 4, 5, 6, 7, 8).allOutdated();
    addRackAwareTopics(cluster);
    RollTestDriver roll =
        RollTestDriver.runAfterFirstBroker(
            cluster.topic("thin", 2, replicas(3, 4, 5), 3, 4), PARALLEL);
    assertThat(roll.restartOrder()).containsExactlyInAnyOrder(5, 6, 7, 8);
    assertThat(roll.batches.getFirst()).containsExactly(5, 8);
    assertThat(roll.lastMessage())
        .contains("node 3 is needed to maintain min ISR for thin-0")
        .contains("likewise node 4");
  }

  /**
   * Differs from Strimzi. Brokers that share a partition can restart together if min ISR and {@code
   * minIsrMargin} allow it.
   */
  @Test
  void shouldBatchReplicasOfOnePartitionOnlyWithSlack() {
    MockCluster withoutSlack = MockCluster.create().brokers(0, 1, 2).allOutdated();
    assertThat(
            RollTestDriver.runAfterFirstBroker(
                    withoutSlack.topic("a", 1, replicas(0, 1), 0, 1), PARALLEL)
                .batches)
        .containsExactly(List.of(0, 2), List.of(1));
    MockCluster withSlack = MockCluster.create().brokers(0, 1, 2).allOutdated();
    assertThat(
            RollTestDriver.runAfterFirstBroker(
                    withSlack.topic("a", 1, replicas(0, 1, 2), 0, 1, 2), PARALLEL)
                .batches)
        .containsExactly(List.of(0, 1), List.of(2));
  }

  @Test
  void shouldAddBrokerWithoutReplicasToLargestBatch() {
    MockCluster cluster = MockCluster.create().brokers(0, 1, 2).allOutdated();
    assertThat(
            RollTestDriver.runAfterFirstBroker(
                    cluster.topic("a", 1, replicas(0, 1), 0, 1), PARALLEL)
                .batches
                .getFirst())
        .contains(2);
  }

  private static void addRackAwareTopics(MockCluster cluster) {
    cluster.topic("a", 2, replicas(3, 4, 5), 3, 4, 5);
    cluster.topic("b", 2, replicas(6, 7, 8), 6, 7, 8);
    cluster.topic("c", 2, replicas(3, 7, 8), 3, 7, 8);
    cluster.topic("d", 2, replicas(6, 4, 5), 6, 4, 5);
    cluster.topic("e", 2, replicas(6, 7, 5), 6, 7, 5);
    cluster.topic("f", 2, replicas(3, 4, 8), 3, 4, 8);
  }

  @Test
  void shouldApplyAndReportExemption() {
    MockCluster cluster =
        MockCluster.create().brokers(0, 1).allOutdated().topic("a", 1, replicas(0, 1), 0);
    RollPolicy policy =
        TestPolicies.withExemptions(
            RollPolicy.DEFAULT, Set.of(new Exemption(0, SafetyRule.MIN_ISR)));
    RollDecision.Execute action =
        (RollDecision.Execute) Planner.decide(cluster.snapshot(), RollHistory.EMPTY, policy);
    assertThat(action.targets()).containsOnlyKeys(0);
    assertThat(action.exempted()).hasSize(1);
    assertThat(action.message())
        .contains("safety check bypassed by an exemption: node 0 is needed");
  }

  @Test
  void shouldStartActionsOnlyInMaintenanceWindow() {
    MaintenanceWindow window =
        new MaintenanceWindow(
            Set.of(DayOfWeek.SUNDAY), LocalTime.of(2, 0), Duration.ofMinutes(1), ZoneOffset.UTC);
    // The clock starts on a Sunday.
    MockCluster cluster = MockCluster.create().brokers(0, 1, 2, 3, 4, 5).allOutdated();
    RollPolicy policy = TestPolicies.withMaintenanceWindows(RollPolicy.DEFAULT, List.of(window));
    RollDecision beforeWindow = Planner.decide(cluster.snapshot(), RollHistory.EMPTY, policy);
    assertThat(beforeWindow.message()).contains("the next opens at 2026-03-01T02:00:00Z");
    assertThat(RollState.of(beforeWindow)).isInstanceOf(RollState.OutOfWindow.class);
    cluster.advanceTime(Duration.ofHours(2));
    RollTestDriver roll =
        RollTestDriver.run(
            cluster,
            policy,
            RollHistory.EMPTY,
            (liveCluster, decision) -> {
              if (RollState.of(decision) instanceof RollState.OutOfWindow) {
                liveCluster.advanceTime(
                    Duration.between(liveCluster.now, window.nextOpening(liveCluster.now)));
              }
            });
    assertThat(roll.actions).isNotEmpty().allMatch(action -> window.contains(action.time()));
    assertThat(roll.isDone()).isTrue();
  }

  @Test
  void shouldAllowLoweringMinIsrWhileRestartsAreBlocked() {
    ConfigOperation lowerMinIsr =
        new ConfigOperation.Set("min.insync.replicas", ConfigUpdateMode.CLUSTER_WIDE, "1", false);
    MockCluster cluster = MockCluster.create().brokers(0, 1, 2).topic("a", 2, replicas(0, 1, 2), 0);
    assertThat(RollTestDriver.run(cluster.pendingUpdates(0, lowerMinIsr)).reconfigurations)
        .containsExactly(List.of(0));
  }

  @Test
  void shouldWaitForConcurrentRoll() {
    RollDecision decision =
        Planner.decide(
            dedicatedControllerCluster()
                .allOutdated()
                .concurrentRoll("another operator")
                .snapshot(),
            RollHistory.EMPTY,
            RollPolicy.DEFAULT);
    assertThat(decision.message())
        .isEqualTo("waiting: another roll may be in progress: another operator");
  }

  @Test
  void shouldIgnoreStaleObservations() {
    MockCluster cluster = MockCluster.create().brokers(0, 1).allOutdated();
    ClusterSnapshot snapshot = cluster.snapshot();
    RollDecision first = Planner.decide(snapshot, RollHistory.EMPTY, RollPolicy.DEFAULT);
    RollHistory history = RollHistory.EMPTY.after(first);
    assertThat(first).isInstanceOf(RollDecision.Execute.class);
    assertThat(Planner.decide(snapshot, history, RollPolicy.DEFAULT))
        .isInstanceOf(RollDecision.Wait.class);
    ClusterSnapshot stale =
        new ClusterSnapshot(
            snapshot.now().plusSeconds(31),
            snapshot.nodes(),
            snapshot.quorum(),
            snapshot.partitions(),
            snapshot.reassignments(),
            snapshot.obstacles());
    assertThat(Planner.decide(stale, RollHistory.EMPTY, RollPolicy.DEFAULT).message())
        .contains("is too old");
  }

  @Test
  void shouldRetryJournaledRestartThatNeverStarted() {
    MockCluster cluster = MockCluster.create().brokers(0, 1).allOutdated();
    RollDecision decision =
        Planner.decide(cluster.snapshot(), RollHistory.EMPTY, RollPolicy.DEFAULT);
    // The roller crashes before executing the decision.
    RollHistory journaled = RollHistory.EMPTY.after(decision);
    cluster.advanceTime(Duration.ofSeconds(30));
    RollTestDriver roll = RollTestDriver.run(cluster, RollPolicy.DEFAULT, journaled, (_, _) -> {});
    assertThat(roll.restartOrder()).containsExactly(0, 1);
    assertThat(roll.isDone()).isTrue();
  }

  @Test
  void shouldNotRepeatRestartAfterRollerCrash() {
    MockCluster cluster = MockCluster.create().brokers(0, 1).allOutdated();
    RollDecision.Execute decision =
        (RollDecision.Execute)
            Planner.decide(cluster.snapshot(), RollHistory.EMPTY, RollPolicy.DEFAULT);
    RollHistory journaled = RollHistory.EMPTY.after(decision);
    cluster.execute(decision);
    cluster.advanceTime(Duration.ofSeconds(30));
    RollTestDriver roll = RollTestDriver.run(cluster, RollPolicy.DEFAULT, journaled, (_, _) -> {});
    assertThat(roll.restartOrder()).containsExactly(1);
  }

  @Test
  void shouldCompleteRestartOnlyAfterNodeRejoinsIsr() {
    MockCluster cluster = MockCluster.create().brokers(0, 1, 2).outdated(0);
    cluster.topic("a", 2, replicas(0, 1, 2), 0, 1, 2);
    RollDecision.Execute action =
        (RollDecision.Execute)
            Planner.decide(cluster.snapshot(), RollHistory.EMPTY, RollPolicy.DEFAULT);
    RollHistory history = RollHistory.EMPTY.after(action);
    cluster.execute(action);
    cluster.shrinkIsr("a", 0).advanceTime(Duration.ofSeconds(60));
    RollDecision awaitingIsr = Planner.decide(cluster.snapshot(), history, RollPolicy.DEFAULT);
    assertThat(awaitingIsr.message()).contains("not yet in the ISR of 1 partition");
    history = history.after(awaitingIsr);
    cluster.expandIsr("a", 0).advanceTime(Duration.ofSeconds(6));
    RollDecision awaitingMinReadyTime =
        Planner.decide(cluster.snapshot(), history, RollPolicy.DEFAULT);
    assertThat(awaitingMinReadyTime.message()).contains("healthy, and watched for another 10s");
    history = history.after(awaitingMinReadyTime);
    cluster.advanceTime(Duration.ofSeconds(10));
    assertThat(Planner.decide(cluster.snapshot(), history, RollPolicy.DEFAULT))
        .isInstanceOf(RollDecision.Done.class);
  }

  @Test
  void shouldReportStalledRecoveryWithoutRestarting() {
    MockCluster cluster = MockCluster.create().brokers(0, 1).outdated(0).recovering(0, 2, 50);
    RollTestDriver roll = RollTestDriver.run(cluster);
    assertThat(roll.restartOrder()).isEmpty();
    assertThat(roll.lastMessage()).contains("recovering: 2 logs and 50 segments left, stalled");
  }

  @Test
  void shouldRestartUnreadyLaggingVoterWithoutMajority() {
    MockCluster cluster =
        MockCluster.create().controllers(0, 1, 2, 3).activeController(0).notReady(1, 3);
    cluster.voterLag(1, 60_000).voterLag(3, 60_000);
    RollDecision decision =
        Planner.decide(cluster.snapshot(), RollHistory.EMPTY, RollPolicy.DEFAULT);
    assertThat(((RollDecision.Execute) decision).targets()).containsOnlyKeys(1);
    RollDecision afterCatchUp =
        Planner.decide(cluster.voterLag(1, 0).snapshot(), RollHistory.EMPTY, RollPolicy.DEFAULT);
    assertThat(((RollDecision.Execute) afterCatchUp).targets()).containsOnlyKeys(3);
  }

  @Test
  void shouldRestartUnreadyLastIsrMemberOnlyWhenFenced() {
    MockCluster cluster =
        MockCluster.create().brokers(0, 1).notReady(0).topic("a", 1, replicas(0, 1), 0);
    assertThat(Planner.decide(cluster.snapshot(), RollHistory.EMPTY, RollPolicy.DEFAULT))
        .isInstanceOf(RollDecision.Wait.class);
    assertThat(
            Planner.decide(
                cluster.fenced(true, 0).snapshot(), RollHistory.EMPTY, RollPolicy.DEFAULT))
        .isInstanceOf(RollDecision.Execute.class);
  }

  @Test
  void shouldRestartWithUnknownQuorumOnlyWhenAllControllersAreDown() {
    MockCluster cluster =
        MockCluster.create().controllers(0, 1, 2).notReady(0, 1, 2).quorumUnavailable(true);
    RollDecision decision =
        Planner.decide(cluster.snapshot(), RollHistory.EMPTY, TestPolicies.metadataLogExempt());
    assertThat(((RollDecision.Execute) decision).targets()).containsOnlyKeys(0);
    assertThat(
            Planner.decide(
                cluster.agentUnavailable(2).snapshot(),
                RollHistory.EMPTY,
                TestPolicies.metadataLogExempt()))
        .isInstanceOf(RollDecision.Wait.class);
  }

  @Test
  void shouldHaltWhenReconfigurationIsRevertedRepeatedly() {
    MockCluster cluster = MockCluster.create().brokers(0, 1).pendingUpdates(0, CONFIG_UPDATE);
    RollTestDriver roll =
        RollTestDriver.run(
            cluster,
            RollPolicy.DEFAULT,
            RollHistory.EMPTY,
            (liveCluster, decision) -> {
              if (decision instanceof RollDecision.Execute action) {
                liveCluster.pendingUpdates(1 - action.targets().firstKey(), CONFIG_UPDATE);
              }
            });
    assertThat(roll.reconfigurations).hasSize(6);
    assertThat(roll.batches).isEmpty();
    assertThat(roll.lastMessage()).contains("was reconfigured 3 times", "compression.type");
  }

  @Test
  void shouldNotRestartHealthyNodeWhoseConfigCannotBeCompared() {
    RollTestDriver roll =
        RollTestDriver.run(MockCluster.create().brokers(0).allOutdated().configUnreadable(true, 0));
    assertThat(roll.batches).isEmpty();
    assertThat(roll.lastMessage()).contains("DescribeConfigs failed");
  }

  @Test
  void shouldDropReconfigurationWhoseOperationsAreOutdated() {
    ConfigOperation other =
        new ConfigOperation.Set("num.io.threads", ConfigUpdateMode.PER_BROKER, "16", false);
    MockCluster cluster = MockCluster.create().brokers(0).pendingUpdates(0, CONFIG_UPDATE, other);
    var action =
        (RollDecision.Execute)
            Planner.decide(cluster.snapshot(), RollHistory.EMPTY, RollPolicy.DEFAULT);
    assertThat(
            Planner.recheck(
                action,
                cluster.pendingUpdates(0, other).snapshot(),
                RollHistory.EMPTY,
                RollPolicy.DEFAULT))
        .isNotEmpty();
  }
}
