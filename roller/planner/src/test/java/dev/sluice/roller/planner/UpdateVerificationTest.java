// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static dev.sluice.roller.planner.MockCluster.replicas;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.change.Check;
import dev.sluice.roller.planner.config.ConfigOperation;
import dev.sluice.roller.planner.config.ConfigUpdateMode;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.NodeState.CatchingUp;
import dev.sluice.roller.planner.model.Remedy;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.UpdateInForce;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.policy.VerifyPolicy;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the dynamic config update of node 1 is verified before node 2 gets it. */
class UpdateVerificationTest {

  private static final ConfigOperation UPDATE =
      new ConfigOperation.Set("message.max.bytes", ConfigUpdateMode.PER_BROKER, "100", false);
  private static final ConfigOperation CORRECTION =
      new ConfigOperation.Delete("message.max.bytes", ConfigUpdateMode.PER_BROKER);

  private final MockCluster cluster =
      MockCluster.create()
          .brokers(1, 2, 3)
          .topic("a", 2, replicas(1, 2, 3), 1, 2, 3)
          .pendingUpdates(1, UPDATE)
          .pendingUpdates(2, UPDATE)
          .withCanary()
          .withVerifyHook();

  @ParameterizedTest
  @EnumSource
  void shouldUpdateNoOtherNodeIfCheckFails(ClientChecksTest.Fault check) {
    var roll = RollTestDriver.begin(cluster, RollPolicy.DEFAULT);
    check.fail(true, cluster);

    assertThat(roll.finish().lastMessage()).contains("node 1 failed verification: " + check.defect);
    assertThat(roll.actions).hasSize(1);
  }

  @Test
  void shouldNameUpdateIfFailedNodeNoLongerReportsItsConfig() {
    var roll = RollTestDriver.begin(cluster, RollPolicy.DEFAULT);
    cluster.brokenListeners(1, "CLIENT").configUnreadable(true, 1);

    var update = new UpdateInForce.Unreadable(1, List.of(UPDATE.key()));
    assertThat(roll.finish().remedies()).contains(new Remedy.Correct(Optional.of(update)));
  }

  @Test
  void shouldNotAcceptResultsFromBeforeUpdateTookEffect() {
    var roll = RollTestDriver.begin(cluster, RollPolicy.DEFAULT);
    cluster.checkedAt(cluster.now.minusSeconds(1), 1);

    assertThat(roll.finish().haltReason().nodeIds()).containsExactly(1);
    assertThat(roll.actions).hasSize(1);
  }

  @Test
  void shouldSoakOnlyFirstUpdatedNode() {
    Duration soak = Duration.ofMinutes(30);

    var roll =
        RollTestDriver.run(
            cluster,
            TestPolicies.withVerify(RollPolicy.DEFAULT, new VerifyPolicy(soak, Set.of(), false)));

    assertThat(roll.isDone()).isTrue();
    assertThat(List.of(roll.actions.getLast().time(), cluster.now))
        .allSatisfy(
            time ->
                assertThat(Duration.between(MockCluster.START, time))
                    .isBetween(soak, soak.plusMinutes(1)));
  }

  @Test
  void shouldMoveLeadershipBackForCanary() {
    var roll =
        RollTestDriver.begin(cluster.leader("a", 2).leadsCanary(false, 1), RollPolicy.DEFAULT);

    assertThat(roll.runFor(Duration.ofMinutes(1)).stateOf(1))
        .isEqualTo(new CatchingUp(Check.LEADERSHIP, "not yet the leader of 1 partition", 1));

    cluster.leader("a", 1).leadsCanary(true, 1);
    assertThat(roll.finish().isDone()).isTrue();
  }

  @Test
  void shouldHaltIfPartOfRejectedUpdateBreaksNode() {
    var roll = RollTestDriver.begin(cluster.rejectsConfigUpdates(1), RollPolicy.DEFAULT);
    cluster.brokenListeners(1, "CLIENT");

    assertThat(roll.finish().lastMessage()).contains("node 1 failed verification");
    assertThat(roll.reconfigurations).containsOnly(List.of(1));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void shouldCorrectFailedNodeFirstAlthoughCanaryFails(boolean sameRoll) {
    RollHistory halted = haltWith(() -> cluster.canaryFails(true, 1));
    cluster.pendingUpdates(1, CORRECTION);
    var roll =
        new RollTestDriver(cluster, RollPolicy.DEFAULT, sameRoll ? halted : halted.forNextRoll());

    roll.step();
    cluster.canaryFails(false, 1);

    assertThat(roll.finish().isDone()).isTrue();
    assertThat(roll.reconfigurations).containsExactly(List.of(1), List.of(2));
    assertThat(roll.batches).isEmpty();
  }

  @Test
  void shouldRestartNodeThatRejectsUpdateBeforeUpdatingAnother() {
    var roll = RollTestDriver.begin(cluster.rejectsConfigUpdates(1), RollPolicy.DEFAULT);
    while (roll.batches.isEmpty()) {
      assertThat(roll.step()).isNotInstanceOfAny(RollDecision.Done.class, RollDecision.Halt.class);
    }

    assertThat(roll.reconfigurations).containsOnly(List.of(1));
    assertThat(roll.batches).containsExactly(List.of(1));
  }

  @Test
  void shouldRestartOnlyFailedNodeIfUpdateIsNotCorrected() {
    RollHistory halted = haltWith(() -> cluster.brokenListeners(1, "CLIENT"));

    var roll = new RollTestDriver(cluster, RollPolicy.DEFAULT, halted).finish();

    assertThat(roll.lastMessage()).contains("node 1 failed verification");
    assertThat(roll.restartOrder()).containsExactly(1);
    assertThat(roll.reconfigurations).isEmpty();
  }

  @Test
  void shouldStartNodeThatCrashedAfterItsUpdateInNextRun() {
    RollHistory halted = haltWith(() -> cluster.notRunning("crashed", 1));

    var roll = new RollTestDriver(cluster, RollPolicy.DEFAULT, halted).finish();

    assertThat(roll.isDone()).isTrue();
    assertThat(roll.restartOrder()).containsExactly(1);
  }

  @Test
  void shouldNotTimeOutUpdateWhileNoRollerRan() {
    var roll = RollTestDriver.begin(cluster, RollPolicy.DEFAULT);
    cluster.advanceTime(Duration.ofHours(1)).platformUnavailable(1);
    roll.runFor(Duration.ofMinutes(1));
    cluster.readyAgain(1);

    assertThat(roll.finish().isDone()).isTrue();
  }

  @Test
  void shouldNotWaitForRejectedUpdateOfExcludedNode() {
    RollHistory inherited =
        RollTestDriver.begin(cluster.rejectsConfigUpdates(1), RollPolicy.DEFAULT)
            .history
            .forNextRoll();

    var roll =
        new RollTestDriver(cluster, RollPolicy.DEFAULT.withSkippedNodes(Set.of(1)), inherited)
            .finish();

    assertThat(roll.isDone()).isTrue();
    assertThat(roll.reconfigurations).containsExactly(List.of(2));
  }

  @Test
  void shouldUpdateNoOtherNodeWhileFailedOneIsExcluded() {
    RollHistory halted = haltWith(() -> cluster.canaryErrorsPerSecond(2, 1));
    cluster.pendingUpdates(1, CORRECTION);

    var roll =
        new RollTestDriver(
                cluster, RollPolicy.DEFAULT.withSkippedNodes(Set.of(1)), halted.forNextRoll())
            .finish();

    assertThat(roll.haltReason().nodeIds()).containsExactly(1);
    assertThat(roll.actions).isEmpty();
  }

  @Test
  void shouldNotUpdateNodeBeforeItsListenersAreKnown() {
    cluster.pendingUpdates(2).startedNow(1).listenersUnavailable(true, 1);

    assertThat(RollTestDriver.run(cluster).actions).isEmpty();
  }

  private RollHistory haltWith(Runnable defect) {
    var roll = RollTestDriver.begin(cluster, RollPolicy.DEFAULT);
    defect.run();
    assertThat(roll.finish().haltReason()).isInstanceOf(HaltReason.RestartFailed.class);
    return roll.history.afterRetry();
  }
}
