// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static dev.sluice.roller.planner.MockCluster.replicas;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.config.ConfigOperation;
import dev.sluice.roller.planner.config.ConfigUpdateMode;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.RequiredAction;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.SafetyRule;
import dev.sluice.roller.planner.policy.Exemption;
import dev.sluice.roller.planner.policy.RollPolicy;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests restart order, failures and log recovery (checklist items P01 to P43). */
@Tag("integration")
class RollOrderParityTest {

  private static final ConfigOperation CONFIG_UPDATE =
      new ConfigOperation.Set("compression.type", ConfigUpdateMode.CLUSTER_WIDE, "gzip", false);

  private static MockCluster controllers() {
    return MockCluster.create().controllers(0, 1, 2, 3, 4).activeController(2).allOutdated();
  }

  private static MockCluster combined() {
    return MockCluster.create().combined(0, 1, 2, 3, 4).activeController(2).allOutdated();
  }

  private static MockCluster brokers() {
    return MockCluster.create().brokers(0, 1, 2, 3, 4).allOutdated();
  }

  private static MockCluster brokersAndControllers() {
    return MockCluster.create()
        .brokers(0, 1, 2)
        .controllers(3, 4, 5)
        .activeController(3)
        .allOutdated();
  }

  private static MockCluster allRoles() {
    return MockCluster.create()
        .brokers(0, 1, 2)
        .combined(3, 4, 5)
        .controllers(6, 7, 8)
        .activeController(6)
        .allOutdated();
  }

  @Test
  void shouldRestartBrokersInIdOrder() {
    assertThat(RollTestDriver.run(brokers()).restartOrder()).containsExactly(0, 1, 2, 3, 4);
  }

  @Test
  void shouldRestartActiveControllerLast() {
    assertThat(RollTestDriver.run(controllers()).restartOrder()).containsExactly(0, 1, 3, 4, 2);
  }

  @Test
  void shouldRestartControllersBeforeBrokers() {
    assertThat(RollTestDriver.run(brokersAndControllers()).restartOrder())
        .containsExactly(4, 5, 3, 0, 1, 2);
  }

  @Test
  void shouldHaltWhenBrokerRestartTimesOut() {
    RollTestDriver roll = RollTestDriver.run(brokers().neverReadyAgain(0));
    assertThat(roll.restartOrder()).containsExactly(0);
    assertThat(roll.haltReason()).isInstanceOf(HaltReason.RestartFailed.class);
    assertThat(roll.lastMessage()).contains("node 0 did not become ready after its restart");
  }

  /**
   * Differs from Strimzi. Each later run restarts the failed node once more, and no other node
   * until it is healthy.
   */
  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void shouldRestartUnreadyBrokerFirstAndStayHaltedOnResume(int unreadyNodeId) {
    MockCluster cluster = brokers().notReady(unreadyNodeId).neverReadyAgain(unreadyNodeId);
    RollTestDriver first = RollTestDriver.run(cluster);
    assertThat(first.restartOrder()).containsExactly(unreadyNodeId);
    RollTestDriver second = first.resume().finish();
    assertThat(second.restartOrder()).containsExactly(unreadyNodeId);
    assertThat(second.haltReason()).isInstanceOf(HaltReason.RestartFailed.class);
  }

  /**
   * Differs from Strimzi. An unready controller restarts first, even if it is the active one, so an
   * existing failure halts the roll before healthy nodes are restarted.
   */
  @Test
  void shouldRestartUnreadyActiveControllerFirst() {
    RollTestDriver roll = RollTestDriver.run(controllers().notReady(2).neverReadyAgain(2));
    assertThat(roll.restartOrder()).containsExactly(2);
    assertThat(roll.haltReason()).isInstanceOf(HaltReason.RestartFailed.class);
    assertThat(roll.resume().finish().restartOrder()).containsExactly(2);
  }

  /** Differs from Strimzi. See P07. */
  @Test
  void shouldRestartUnreadyActiveCombinedNodeFirst() {
    RollTestDriver roll = RollTestDriver.run(combined().notReady(2).neverReadyAgain(2));
    assertThat(roll.restartOrder()).containsExactly(2);
    assertThat(roll.haltReason()).isInstanceOf(HaltReason.RestartFailed.class);
  }

  @Test
  void shouldSupportNonConsecutiveNodeIds() {
    MockCluster cluster =
        MockCluster.create().controllers(10, 200, 30, 400, 500).activeController(30).allOutdated();
    assertThat(RollTestDriver.run(cluster).restartOrder()).containsExactly(10, 200, 400, 500, 30);
  }

  /**
   * Differs from Strimzi. A node that cannot be observed is in the unknown state and is not
   * force-restarted.
   */
  @Test
  void shouldNotRestartBrokerInUnknownState() {
    assertUnknownNodeIsNotRestarted(brokers());
  }

  /** Differs from Strimzi. See P10. */
  @Test
  void shouldNotRestartCombinedNodeInUnknownState() {
    assertUnknownNodeIsNotRestarted(combined());
  }

  /** Differs from Strimzi. See P10. */
  @Test
  void shouldNotRestartControllerInUnknownState() {
    assertUnknownNodeIsNotRestarted(controllers());
  }

  private static void assertUnknownNodeIsNotRestarted(MockCluster cluster) {
    RollTestDriver roll = RollTestDriver.run(cluster.platformUnavailable(1));
    assertThat(roll.restartOrder()).doesNotContain(1).contains(0, 3, 4);
    assertThat(roll.lastMessage())
        .contains("node 1 is in an unknown state: cannot read the process status");
  }

  /**
   * Differs from Strimzi. The quorum is described once for all nodes. Restarts wait while that
   * request fails.
   */
  @Test
  void shouldWaitWhileQuorumIsUnknown() {
    RollTestDriver roll = rollWithTransientQuorumFailure(brokersAndControllers());
    assertThat(roll.decisions.getFirst().message())
        .contains("is blocked until the metadata quorum can be described");
    assertThat(roll.restartOrder()).containsExactly(4, 5, 3, 0, 1, 2);
  }

  @Test
  void shouldKeepOrderAfterTransientQuorumFailure() {
    assertThat(rollWithTransientQuorumFailure(controllers()).restartOrder())
        .containsExactly(0, 1, 3, 4, 2);
  }

  private static RollTestDriver rollWithTransientQuorumFailure(MockCluster cluster) {
    return RollTestDriver.run(
        cluster.quorumUnavailable(true),
        RollPolicy.DEFAULT,
        RollHistory.EMPTY,
        (liveCluster, _) -> liveCluster.quorumUnavailable(false));
  }

  /**
   * Differs from Strimzi. The runtime closes the Admin clients, so a failure to close one does not
   * affect planning.
   */
  @Test
  void shouldRestartResponsiveBrokersInOrder() {
    assertThat(RollTestDriver.run(brokers()).restartOrder()).containsExactly(0, 1, 2, 3, 4);
  }

  /** Differs from Strimzi. See P15. */
  @Test
  void shouldRestartResponsiveControllersInOrder() {
    assertThat(RollTestDriver.run(controllers().activeController(3)).restartOrder())
        .containsExactly(0, 1, 2, 4, 3);
  }

  @Test
  void shouldDeferTemporarilyBlockedBroker() {
    MockCluster cluster = brokers().topic("orders", 1, replicas(1, 2), 1);
    RollTestDriver roll =
        RollTestDriver.run(
            cluster,
            RollPolicy.DEFAULT,
            RollHistory.EMPTY,
            (liveCluster, decision) -> {
              if (decision instanceof RollDecision.Execute action
                  && action.targets().containsKey(4)) {
                liveCluster.expandIsr("orders", 2);
              }
            });
    assertThat(roll.restartOrder()).containsExactly(0, 2, 3, 4, 1);
    assertThat(roll.isDone()).isTrue();
  }

  @Test
  void shouldRestartDeferredCombinedNodeBeforeActiveController() {
    MockCluster cluster = combined().topic("orders", 1, replicas(1, 2), 1);
    RollTestDriver roll =
        RollTestDriver.run(
            cluster,
            RollPolicy.DEFAULT,
            RollHistory.EMPTY,
            (liveCluster, decision) -> {
              if (decision instanceof RollDecision.Execute action
                  && action.targets().containsKey(4)) {
                liveCluster.expandIsr("orders", 2);
              }
            });
    assertThat(roll.restartOrder()).containsExactly(0, 3, 4, 1, 2);
  }

  @Test
  void shouldDeferControllerUntilOtherVotersCatchUp() {
    RollTestDriver roll =
        RollTestDriver.run(
            controllers().voterLag(3, 3_000).voterLag(4, 3_000),
            RollPolicy.DEFAULT,
            RollHistory.EMPTY,
            (liveCluster, decision) -> {
              if (decision instanceof RollDecision.Execute action
                  && action.targets().containsKey(3)) {
                liveCluster.voterLag(3, 0);
              } else if (decision instanceof RollDecision.Execute action
                  && action.targets().containsKey(4)) {
                liveCluster.voterLag(4, 0);
              }
            });
    assertThat(roll.restartOrder()).containsExactly(3, 0, 1, 4, 2);
  }

  @Test
  void shouldHaltAndReportPartitionWhenBrokerStaysBlocked() {
    assertHaltsOnBlockedNode(brokers(), List.of(0, 2, 3, 4));
  }

  @Test
  void shouldHaltAndReportPartitionWhenCombinedNodeStaysBlocked() {
    assertHaltsOnBlockedNode(combined(), List.of(0, 3, 4));
  }

  private static void assertHaltsOnBlockedNode(MockCluster cluster, List<Integer> expectedOrder) {
    RollTestDriver roll = RollTestDriver.run(cluster.topic("orders", 1, replicas(1, 9), 1));
    assertThat(roll.restartOrder()).containsExactlyElementsOf(expectedOrder);
    assertThat(roll.haltReason()).isInstanceOf(HaltReason.BlockedTimeout.class);
    assertThat(roll.lastMessage())
        .contains(
            "node 1 is needed to maintain min ISR for orders-0 (ISR {1}, replicas {1, 9}, min ISR 1)",
            "node 9 is not managed by this roller");
    assertThat(
            RollTestDriver.run(cluster, RollPolicy.DEFAULT, roll.history, (_, _) -> {})
                .restartOrder())
        .isEmpty();
  }

  @Test
  void shouldNotRestartActiveControllerNeededForMajority() {
    MockCluster cluster =
        MockCluster.create()
            .controllers(0, 1, 2, 3, 4)
            .activeController(2)
            .outdated(2)
            .voterLag(3, 9_000);
    RollTestDriver roll = RollTestDriver.run(cluster.voterLag(4, 9_000));
    assertThat(roll.restartOrder()).isEmpty();
    assertThat(roll.lastMessage())
        .contains("node 2 is needed by the quorum: of 5 voters only {0, 1, 2} are caught up");
  }

  /**
   * Differs from Strimzi. A restart may load a destructive config change, so it needs an exemption.
   */
  @Test
  void shouldRestartNodeWithUnreadableConfigOnlyWhenExempted() {
    assertThat(RollTestDriver.run(brokers().configUnreadable(true, 1)).restartOrder())
        .containsExactly(0, 2, 3, 4);
    RollPolicy exempt =
        TestPolicies.withExemptions(
            RollPolicy.DEFAULT, Set.of(new Exemption(1, SafetyRule.UNKNOWN)));
    assertThat(RollTestDriver.run(brokers().configUnreadable(true, 1), exempt).restartOrder())
        .containsExactly(0, 1, 2, 3, 4);
    assertThat(RollTestDriver.run(combined().configUnreadable(true, 1), exempt).restartOrder())
        .containsExactly(0, 1, 3, 4, 2);
    assertThat(RollTestDriver.run(controllers().configUnreadable(true, 1), exempt).restartOrder())
        .containsExactly(0, 1, 3, 4, 2);
  }

  /**
   * Differs from Strimzi. Sluice retries reading the configuration instead of restarting the node.
   */
  @Test
  void shouldNotRestartBecauseConfigIsUnreadable() {
    MockCluster cluster =
        MockCluster.create().controllers(0, 1, 2).activeController(2).configUnreadable(true, 2);
    RollTestDriver roll = RollTestDriver.run(cluster);
    assertThat(roll.restartOrder()).isEmpty();
    assertThat(roll.lastMessage())
        .contains(
            "node 2 could not be checked for pending changes: cannot compare the configuration");
  }

  @Test
  void shouldApplyDynamicUpdateWithoutRestart() {
    MockCluster cluster =
        MockCluster.create().brokers(0, 1, 2).combined(3, 4, 5).controllers(6, 7, 8);
    for (int id = 0; id < 9; id++) {
      cluster.pendingUpdates(id, CONFIG_UPDATE);
    }
    RollTestDriver roll = RollTestDriver.run(cluster);
    assertThat(roll.restartOrder()).isEmpty();
    assertThat(roll.reconfigurations).hasSize(9);
    assertThat(roll.isDone()).isTrue();
  }

  @Test
  void shouldPreserveScopeOfConfigOperations() {
    ConfigOperation perBroker =
        new ConfigOperation.Delete("log.retention.ms", ConfigUpdateMode.PER_BROKER);
    RollTestDriver roll =
        RollTestDriver.run(
            MockCluster.create().brokers(0).pendingUpdates(0, CONFIG_UPDATE, perBroker));
    assertThat(roll.actions.getFirst().targets().get(0))
        .isEqualTo(new RequiredAction.Reconfigure(List.of(CONFIG_UPDATE, perBroker)));
  }

  /**
   * Differs from Strimzi. An update that does not take effect is attempted three times, and then
   * the node is restarted. If the config still differs, the roll halts.
   */
  @Test
  void shouldRestartThenHaltWhenReconfigurationHasNoEffect() {
    RollTestDriver roll =
        RollTestDriver.run(
            MockCluster.create()
                .brokers(0, 1)
                .pendingUpdates(0, CONFIG_UPDATE)
                .rejectsConfigUpdates(0));
    assertThat(roll.reconfigurations).hasSize(3);
    assertThat(roll.restartOrder()).containsExactly(0);
    assertThat(roll.haltReason()).isInstanceOf(HaltReason.RestartLoop.class);
    assertThat(roll.lastMessage()).contains("had no effect: compression.type");
  }

  /**
   * Differs from Strimzi. Running nodes are not restarted without an active controller, because
   * brokers could not register again.
   */
  @Test
  void shouldNotRestartWhenAllControllersReportNoLeader() {
    RollTestDriver roll =
        RollTestDriver.run(
            MockCluster.create().combined(0, 1, 2).controllers(3, 4, 5).noLeader().allOutdated());
    assertThat(roll.restartOrder()).isEmpty();
    assertThat(roll.lastMessage()).contains("the metadata quorum has no leader");
  }

  @Test
  void shouldNotRestartControllerWithoutCaughtUpMajority() {
    MockCluster cluster =
        MockCluster.create().controllers(0, 1, 2).activeController(0).allOutdated();
    RollTestDriver roll =
        RollTestDriver.run(cluster.voterLag(1, -1).voterLag(2, -1).voterLag(0, -1));
    assertThat(roll.restartOrder()).isEmpty();
    assertThat(roll.lastMessage()).contains("of 3 voters only {} are caught up");
  }

  /**
   * Differs from Strimzi. Sluice reports the partition or quorum that blocks the roll, as well as
   * the restart order.
   */
  @Test
  void shouldReportRootCauseWhenActiveControllerWaitsForBlockedNode() {
    RollTestDriver roll = RollTestDriver.run(combined().topic("orders", 1, replicas(3, 9), 3));
    assertThat(roll.restartOrder()).containsExactly(0, 1, 4);
    assertThat(roll.lastMessage())
        .contains("node 3 is needed to maintain min ISR for orders-0")
        .contains("node 2 is the active controller and must restart after controllers {3}");
  }

  @Test
  void shouldRollOtherNodesWhileBrokerRecovers() {
    RollTestDriver roll = RollTestDriver.run(brokersAndControllers().recovering(0, 10, 100));
    assertThat(roll.restartOrder()).containsExactly(4, 5, 3, 1, 2);
    assertThat(roll.lastMessage()).contains("node 0 is recovering: 10 logs and 100 segments left");
  }

  @Test
  void shouldRollOtherControllersWhileOneRecovers() {
    MockCluster cluster =
        MockCluster.create().controllers(0, 1, 2).activeController(2).allOutdated();
    RollTestDriver roll = RollTestDriver.run(cluster.recovering(0, 1, 5));
    assertThat(roll.restartOrder()).containsExactly(1, 2);
    assertThat(roll.lastMessage()).contains("node 0 is recovering");
  }

  /**
   * Differs from Strimzi. Brokers that pass the safety checks are restarted while a combined node
   * recovers.
   */
  @Test
  void shouldRollBrokersWhileCombinedNodeRecovers() {
    MockCluster cluster =
        MockCluster.create().brokers(0, 1, 2).combined(3, 4, 5).activeController(3).allOutdated();
    RollTestDriver roll = RollTestDriver.run(cluster.recovering(4, 10, 100));
    assertThat(roll.restartOrder()).containsExactly(5, 3, 0, 1, 2);
  }

  @Test
  void shouldRestartOnlyOnceWhenNodeStaysUnready() {
    MockCluster cluster = MockCluster.create().brokers(0, 1).notReady(0).neverReadyAgain(0);
    RollTestDriver roll = RollTestDriver.run(cluster);
    assertThat(roll.restartOrder()).containsExactly(0);
    assertThat(roll.haltReason()).isInstanceOf(HaltReason.RestartFailed.class);
  }

  /**
   * Differs from Strimzi. If the agent is unreachable, an unready node may be in log recovery. It
   * is not restarted, because that could discard hours of recovery work.
   */
  @Test
  void shouldNotRestartUnreadyNodeWhenAgentIsUnreachable() {
    RollTestDriver roll = RollTestDriver.run(brokers().notReady(0).agentUnavailable(0));
    assertThat(roll.restartOrder()).containsExactly(1, 2, 3, 4);
    assertThat(roll.lastMessage())
        .contains("log recovery cannot be ruled out: the agent is unreachable");
  }

  /**
   * Differs from Strimzi. A failure to read readiness blocks only that node, and the roll
   * continues.
   */
  @Test
  void shouldBlockOnlyNodeWithUnknownReadiness() {
    assertThat(RollTestDriver.run(brokers().platformUnavailable(4)).restartOrder())
        .containsExactly(0, 1, 2, 3);
  }

  /** Differs from Strimzi. Dedicated controllers restart before combined nodes. */
  @Test
  void shouldRestartControllersThenCombinedNodesThenBrokers() {
    assertThat(RollTestDriver.run(allRoles()).restartOrder())
        .containsExactly(7, 8, 3, 4, 5, 6, 0, 1, 2);
  }

  /** Differs from Strimzi. See P40. Unready nodes restart first, in the same role order. */
  @Test
  void shouldRestartUnreadyNodesFirstRegardlessOfRole() {
    assertThat(RollTestDriver.run(allRoles().notReady(1, 4, 7)).restartOrder())
        .containsExactly(7, 4, 1, 8, 3, 5, 6, 0, 2);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"CrashLoopBackOff", "ImagePullBackOff", "ContainerCreating", "InvalidImageName"})
  void shouldHaltWhenUpToDateNodeCannotStart(String reason) {
    RollTestDriver roll =
        RollTestDriver.run(
            MockCluster.create().brokers(0, 1, 2, 3, 4).outdated(0, 1, 2).notRunning(reason, 3));
    assertThat(roll.restartOrder()).isEmpty();
    assertThat(roll.haltReason()).isInstanceOf(HaltReason.UpToDateNodeDown.class);
    assertThat(roll.lastMessage()).contains(reason);
  }

  /**
   * Differs from Strimzi. Nodes that are down restart first, so a bad revision is detected before
   * it affects a healthy node.
   */
  @ParameterizedTest
  @ValueSource(
      strings = {"CrashLoopBackOff", "ImagePullBackOff", "ContainerCreating", "InvalidImageName"})
  void shouldRestartOutdatedNodeFirstWhenItCannotStart(String reason) {
    RollTestDriver roll = RollTestDriver.run(brokers().notRunning(reason, 3));
    assertThat(roll.restartOrder()).containsExactly(3, 0, 1, 2, 4);
  }

  @Test
  void shouldTreatAbsentNodeAsDownAfterStartupTimeout() {
    MockCluster cluster = MockCluster.create().brokers(0, 1).notRunning("", 1).outdated(0);
    RollTestDriver roll = RollTestDriver.run(cluster);
    assertThat(roll.haltReason()).isInstanceOf(HaltReason.UpToDateNodeDown.class);
    RollTestDriver withinStartupTimeout =
        RollTestDriver.run(
            MockCluster.create().brokers(0, 1).notRunning("", 1).startedNow(1).outdated(0),
            RollPolicy.DEFAULT,
            RollHistory.EMPTY,
            (liveCluster, decision) -> {
              if (decision instanceof RollDecision.Execute) {
                liveCluster.readyAgain(1);
              }
            });
    assertThat(withinStartupTimeout.restartOrder()).containsExactly(0);
    assertThat(withinStartupTimeout.isDone()).isTrue();
  }

  @Test
  void shouldKeepWaitingWhileRecoveryMakesProgress() {
    Duration[] recoveryTime = {Duration.ZERO};
    // The recovery shows that node 0 did not shut down cleanly, which would halt the roll.
    RollTestDriver roll =
        RollTestDriver.run(
            brokers(),
            TestPolicies.exempting(0, SafetyRule.CONTROLLED_SHUTDOWN),
            RollHistory.EMPTY,
            (liveCluster, decision) -> {
              boolean inFirstHour =
                  decision.time().isBefore(MockCluster.START.plus(Duration.ofHours(1)));
              if (inFirstHour) {
                recoveryTime[0] = Duration.between(MockCluster.START, decision.time());
                liveCluster.recovering(0, 1, (int) (10_000 - recoveryTime[0].toSeconds()));
              } else {
                liveCluster.recovered(0);
              }
            });
    assertThat(recoveryTime[0]).isGreaterThan(Duration.ofMinutes(59));
    assertThat(roll.restartOrder()).containsExactly(0, 1, 2, 3, 4);
    assertThat(roll.isDone()).isTrue();
  }
}
