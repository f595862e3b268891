package dev.sluice.planner;

import static dev.sluice.planner.MockCluster.replicas;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.planner.config.ConfigOperation;
import dev.sluice.planner.config.ConfigUpdateMode;
import dev.sluice.planner.history.RollHistory;
import dev.sluice.planner.model.HaltReason;
import dev.sluice.planner.model.RequiredAction;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.model.SafetyRule;
import dev.sluice.planner.policy.Exemption;
import dev.sluice.planner.policy.RollPolicy;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests restart order, failures and log recovery (checklist items P01 to P43). */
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
  @StrimziParity("P01")
  void shouldRestartBrokersInIdOrder() {
    assertThat(RollTestDriver.run(brokers()).restartOrder()).containsExactly(0, 1, 2, 3, 4);
  }

  @Test
  @StrimziParity("P02")
  void shouldRestartActiveControllerLast() {
    assertThat(RollTestDriver.run(controllers()).restartOrder()).containsExactly(0, 1, 3, 4, 2);
  }

  @Test
  @StrimziParity("P03")
  void shouldRestartControllersBeforeBrokers() {
    assertThat(RollTestDriver.run(brokersAndControllers()).restartOrder())
        .containsExactly(4, 5, 3, 0, 1, 2);
  }

  @Test
  @StrimziParity("P04")
  void shouldHaltWhenBrokerRestartTimesOut() {
    RollTestDriver roll = RollTestDriver.run(brokers().neverReadyAgain(0));
    assertThat(roll.restartOrder()).containsExactly(0);
    assertThat(roll.haltReason()).isInstanceOf(HaltReason.RestartTimedOut.class);
    assertThat(roll.lastMessage()).contains("server 0 did not come back after its restart");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  @StrimziParity({"P05", "P06"})
  void shouldRestartUnreadyBrokerFirstAndStayHaltedOnResume(int unreadyNodeId) {
    MockCluster cluster = brokers().notReady(unreadyNodeId).neverReadyAgain(unreadyNodeId);
    RollTestDriver first = RollTestDriver.run(cluster);
    assertThat(first.restartOrder()).containsExactly(unreadyNodeId);
    RollTestDriver second =
        RollTestDriver.run(cluster, RollPolicy.DEFAULT, first.history, (_, _) -> {});
    assertThat(second.restartOrder()).isEmpty();
    assertThat(second.haltReason()).isInstanceOf(HaltReason.RestartTimedOut.class);
  }

  @Test
  @StrimziParity(
      value = "P07",
      difference =
          "A controller that does not serve goes first also when it is the active one; healthy ones"
              + " are not restarted on the way to a failure that is there already.")
  void shouldRestartUnreadyActiveControllerFirst() {
    RollTestDriver roll = RollTestDriver.run(controllers().notReady(2).neverReadyAgain(2));
    assertThat(roll.restartOrder()).containsExactly(2);
    assertThat(roll.haltReason()).isInstanceOf(HaltReason.RestartTimedOut.class);
    assertThat(
            RollTestDriver.run(roll.cluster, RollPolicy.DEFAULT, roll.history, (_, _) -> {})
                .restartOrder())
        .isEmpty();
  }

  @Test
  @StrimziParity(value = "P08", difference = "As P07.")
  void shouldRestartUnreadyActiveCombinedNodeFirst() {
    RollTestDriver roll = RollTestDriver.run(combined().notReady(2).neverReadyAgain(2));
    assertThat(roll.restartOrder()).containsExactly(2);
    assertThat(roll.haltReason()).isInstanceOf(HaltReason.RestartTimedOut.class);
  }

  @Test
  @StrimziParity("P09")
  void shouldSupportNonConsecutiveNodeIds() {
    MockCluster cluster =
        MockCluster.create().controllers(10, 200, 30, 400, 500).activeController(30).allOutdated();
    assertThat(RollTestDriver.run(cluster).restartOrder()).containsExactly(10, 200, 400, 500, 30);
  }

  @Test
  @StrimziParity(
      value = "P10",
      difference = "What cannot be asked is unknown, and unknown is no reason to restart by force.")
  void shouldNotRestartBrokerInUnknownState() {
    assertUnknownNodeIsNotRestarted(brokers());
  }

  @Test
  @StrimziParity(value = "P11", difference = "As P10.")
  void shouldNotRestartCombinedNodeInUnknownState() {
    assertUnknownNodeIsNotRestarted(combined());
  }

  @Test
  @StrimziParity(value = "P12", difference = "As P10.")
  void shouldNotRestartControllerInUnknownState() {
    assertUnknownNodeIsNotRestarted(controllers());
  }

  private static void assertUnknownNodeIsNotRestarted(MockCluster cluster) {
    RollTestDriver roll = RollTestDriver.run(cluster.platformUnavailable(1));
    assertThat(roll.restartOrder()).doesNotContain(1).contains(0, 3, 4);
    assertThat(roll.lastMessage()).contains("server 1 may need something: its platform");
  }

  @Test
  @StrimziParity(
      value = "P13",
      difference = "One look at the quorum serves all: while it fails nobody is restarted.")
  void shouldWaitWhileQuorumIsUnknown() {
    RollTestDriver roll = rollWithTransientQuorumFailure(brokersAndControllers());
    assertThat(roll.decisions.getFirst().message())
        .contains("waits until the metadata quorum can be seen");
    assertThat(roll.restartOrder()).containsExactly(4, 5, 3, 0, 1, 2);
  }

  @Test
  @StrimziParity("P14")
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

  @Test
  @StrimziParity(value = "P15", difference = "Closing is the shell's; no decision depends on it.")
  void shouldRestartResponsiveBrokersInOrder() {
    assertThat(RollTestDriver.run(brokers()).restartOrder()).containsExactly(0, 1, 2, 3, 4);
  }

  @Test
  @StrimziParity(value = "P16", difference = "As P15.")
  void shouldRestartResponsiveControllersInOrder() {
    assertThat(RollTestDriver.run(controllers().activeController(3)).restartOrder())
        .containsExactly(0, 1, 2, 4, 3);
  }

  @Test
  @StrimziParity("P17")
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
  @StrimziParity("P18")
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
  @StrimziParity("P19")
  void shouldDeferControllerUntilOtherVotersCatchUp() {
    RollTestDriver roll =
        RollTestDriver.run(
            controllers().voterLag(3, 3_000).voterLag(4, 3_000),
            RollPolicy.DEFAULT,
            RollHistory.EMPTY,
            (liveCluster, decision) -> {
              if (decision instanceof RollDecision.Execute action
                  && action.targets().containsKey(4)) {
                liveCluster.voterLag(3, 0).voterLag(4, 0);
              }
            });
    assertThat(roll.restartOrder()).containsExactly(3, 4, 0, 1, 2);
  }

  @Test
  @StrimziParity("P20")
  void shouldHaltAndReportPartitionWhenBrokerStaysBlocked() {
    assertHaltsOnBlockedNode(brokers(), List.of(0, 2, 3, 4));
  }

  @Test
  @StrimziParity("P21")
  void shouldHaltAndReportPartitionWhenCombinedNodeStaysBlocked() {
    assertHaltsOnBlockedNode(combined(), List.of(0, 3, 4));
  }

  private static void assertHaltsOnBlockedNode(MockCluster cluster, List<Integer> expectedOrder) {
    RollTestDriver roll = RollTestDriver.run(cluster.topic("orders", 1, replicas(1, 9), 1));
    assertThat(roll.restartOrder()).containsExactlyElementsOf(expectedOrder);
    assertThat(roll.haltReason()).isInstanceOf(HaltReason.BlockedTimeout.class);
    assertThat(roll.lastMessage())
        .contains(
            "server 1 is needed by orders-0 (in sync {1} of {1, 9}, minimum 1; missing: 9, which"
                + " nobody looks at)");
    assertThat(
            RollTestDriver.run(cluster, RollPolicy.DEFAULT, roll.history, (_, _) -> {})
                .restartOrder())
        .isEmpty();
  }

  @Test
  @StrimziParity("P22")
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
        .contains("server 2 is needed by the quorum: of 5 voters only {0, 1, 2} are caught up");
  }

  @Test
  @StrimziParity(
      value = {"P23", "P24", "P25"},
      difference = "A restart may load a destructive config change, so it needs an exemption.")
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

  @Test
  @StrimziParity(
      value = "P26",
      difference =
          "A configuration that cannot be read is no reason to restart: it is asked again.")
  void shouldNotRestartBecauseConfigIsUnreadable() {
    MockCluster cluster =
        MockCluster.create().controllers(0, 1, 2).activeController(2).configUnreadable(true, 2);
    RollTestDriver roll = RollTestDriver.run(cluster);
    assertThat(roll.restartOrder()).isEmpty();
    assertThat(roll.lastMessage()).contains("server 2 may need something: its configuration");
  }

  @Test
  @StrimziParity("P27")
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
  @StrimziParity("P28")
  void shouldPreserveScopeOfConfigOperations() {
    ConfigOperation perBroker =
        new ConfigOperation.Delete("log.retention.ms", ConfigUpdateMode.PER_BROKER);
    RollTestDriver roll =
        RollTestDriver.run(
            MockCluster.create().brokers(0).pendingUpdates(0, CONFIG_UPDATE, perBroker));
    assertThat(roll.actions.getFirst().targets().get(0))
        .isEqualTo(new RequiredAction.Reconfigure(List.of(CONFIG_UPDATE, perBroker)));
  }

  @Test
  @StrimziParity(
      value = "P30",
      difference =
          "A change that does not show when it is read back is made again, three times; then a"
              + " restart is needed, with that as its reason; if that does not help, it is a loop.")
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

  @Test
  @StrimziParity(
      value = "P31",
      difference =
          "Without an active controller nobody is restarted: what would register it again?")
  void shouldNotRestartWhenAllControllersReportNoLeader() {
    RollTestDriver roll =
        RollTestDriver.run(
            MockCluster.create().combined(0, 1, 2).controllers(3, 4, 5).noLeader().allOutdated());
    assertThat(roll.restartOrder()).isEmpty();
    assertThat(roll.lastMessage()).contains("every controller says that there is none");
  }

  @Test
  @StrimziParity("P32")
  void shouldNotRestartControllerWithoutCaughtUpMajority() {
    MockCluster cluster =
        MockCluster.create().controllers(0, 1, 2).activeController(0).allOutdated();
    RollTestDriver roll =
        RollTestDriver.run(cluster.voterLag(1, -1).voterLag(2, -1).voterLag(0, -1));
    assertThat(roll.restartOrder()).isEmpty();
    assertThat(roll.lastMessage()).contains("of 3 voters only {} are caught up");
  }

  @Test
  @StrimziParity(
      value = "P33",
      difference = "The reason that is told is the partition or the quorum, not the order.")
  void shouldReportRootCauseWhenActiveControllerWaitsForBlockedNode() {
    RollTestDriver roll = RollTestDriver.run(combined().topic("orders", 1, replicas(3, 9), 3));
    assertThat(roll.restartOrder()).containsExactly(0, 1, 4);
    assertThat(roll.lastMessage())
        .contains("server 3 is needed by orders-0")
        .contains("server 2 is the active controller and goes after {3}");
  }

  @Test
  @StrimziParity("P34")
  void shouldRollOtherNodesWhileBrokerRecovers() {
    RollTestDriver roll = RollTestDriver.run(brokersAndControllers().recovering(0, 10, 100));
    assertThat(roll.restartOrder()).containsExactly(4, 5, 3, 1, 2);
    assertThat(roll.lastMessage())
        .contains("server 0 is recovering: 10 logs and 100 segments left");
  }

  @Test
  @StrimziParity("P35")
  void shouldRollOtherControllersWhileOneRecovers() {
    MockCluster cluster =
        MockCluster.create().controllers(0, 1, 2).activeController(2).allOutdated();
    RollTestDriver roll = RollTestDriver.run(cluster.recovering(0, 1, 5));
    assertThat(roll.restartOrder()).containsExactly(1, 2);
    assertThat(roll.lastMessage()).contains("server 0 is recovering");
  }

  @Test
  @StrimziParity(
      value = "P36",
      difference = "Brokers go on: what is safe is decided by safety, not by phase.")
  void shouldRollBrokersWhileCombinedNodeRecovers() {
    MockCluster cluster =
        MockCluster.create().brokers(0, 1, 2).combined(3, 4, 5).activeController(3).allOutdated();
    RollTestDriver roll = RollTestDriver.run(cluster.recovering(4, 10, 100));
    assertThat(roll.restartOrder()).containsExactly(5, 3, 0, 1, 2);
  }

  @Test
  @StrimziParity("P37")
  void shouldRestartOnlyOnceWhenNodeStaysUnready() {
    MockCluster cluster = MockCluster.create().brokers(0, 1).notReady(0).neverReadyAgain(0);
    RollTestDriver roll = RollTestDriver.run(cluster);
    assertThat(roll.restartOrder()).containsExactly(0);
    assertThat(roll.haltReason()).isInstanceOf(HaltReason.RestartTimedOut.class);
  }

  @Test
  @StrimziParity(
      value = "P38",
      difference =
          "A silent agent is not a denial: what may recover is never restarted, or the work of hours"
              + " is thrown away again and again.")
  void shouldNotRestartUnreadyNodeWhenAgentIsUnreachable() {
    RollTestDriver roll = RollTestDriver.run(brokers().notReady(0).agentUnavailable(0));
    assertThat(roll.restartOrder()).containsExactly(1, 2, 3, 4);
    assertThat(roll.lastMessage())
        .contains("whether it recovers is not known: the agent is silent");
  }

  @Test
  @StrimziParity(
      value = "P39",
      difference = "Readiness that cannot be read makes one server unknown, and ends nothing.")
  void shouldBlockOnlyNodeWithUnknownReadiness() {
    assertThat(RollTestDriver.run(brokers().platformUnavailable(4)).restartOrder())
        .containsExactly(0, 1, 2, 3);
  }

  @Test
  @StrimziParity(
      value = "P40",
      difference = "Pure controllers go before combined servers; ADR 0050 says why.")
  void shouldRestartControllersThenCombinedNodesThenBrokers() {
    assertThat(RollTestDriver.run(allRoles()).restartOrder())
        .containsExactly(7, 8, 3, 4, 5, 6, 0, 1, 2);
  }

  @Test
  @StrimziParity(
      value = "P41",
      difference = "As P40; what does not serve goes first in the same order.")
  void shouldRestartUnreadyNodesFirstRegardlessOfRole() {
    assertThat(RollTestDriver.run(allRoles().notReady(1, 4, 7)).restartOrder())
        .containsExactly(7, 4, 1, 8, 3, 5, 6, 0, 2);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"CrashLoopBackOff", "ImagePullBackOff", "ContainerCreating", "InvalidImageName"})
  @StrimziParity("P42")
  void shouldHaltWhenUpToDateNodeCannotStart(String reason) {
    RollTestDriver roll =
        RollTestDriver.run(
            MockCluster.create().brokers(0, 1, 2, 3, 4).outdated(0, 1, 2).notRunning(reason, 3));
    assertThat(roll.restartOrder()).isEmpty();
    assertThat(roll.haltReason()).isInstanceOf(HaltReason.UpToDateNodeDown.class);
    assertThat(roll.lastMessage()).contains(reason);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"CrashLoopBackOff", "ImagePullBackOff", "ContainerCreating", "InvalidImageName"})
  @StrimziParity(
      value = "P43",
      difference =
          "What is down goes first, so that a bad revision is found where it breaks nothing.")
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
    RollTestDriver roll =
        RollTestDriver.run(
            brokers(),
            RollPolicy.DEFAULT,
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
