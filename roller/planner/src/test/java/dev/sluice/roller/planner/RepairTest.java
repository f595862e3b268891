// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static dev.sluice.roller.planner.MockCluster.replicas;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.RestartReason;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.Incident;
import dev.sluice.roller.planner.model.Outage;
import dev.sluice.roller.planner.model.Remedy;
import dev.sluice.roller.planner.model.RequiredAction;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollPlan;
import dev.sluice.roller.planner.model.SafetyRule;
import dev.sluice.roller.planner.policy.RollPolicy;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the runs that follow a halt which the restart of node 1 caused. */
class RepairTest {

  private static final Duration CHECK_TIMEOUT = RollPolicy.DEFAULT.timeouts().checkTimeout();

  private final MockCluster cluster =
      MockCluster.create()
          .combined(1, 2, 3)
          .activeController(3)
          .topic("a", 2, replicas(1, 2, 3), 1, 2, 3)
          .outdated(1, 2);

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void shouldRestartIsolatedLeaderFirstWithoutExemption(boolean sameRoll) {
    RollHistory halted = haltWith(() -> cluster.isr("a", 1));
    var roll = nextRun(sameRoll ? halted : halted.forNextRoll());

    assertThat(roll.runFor(CHECK_TIMEOUT).actions)
        .as("the earlier verdict is not enough to take a partition offline")
        .isEmpty();
    while (roll.actions.isEmpty()) {
      roll.runFor(RollTestDriver.POLL_INTERVAL);
    }
    var repair = roll.actions.getFirst();

    assertThat(repair.targets())
        .isEqualTo(Map.of(1, new RequiredAction.Restart(List.of(new RestartReason.Repair()))));
    assertThat(repair.exempted()).isEmpty();
    assertThat(repair.outages())
        .containsExactly(new Outage(Outage.Type.OFFLINE, List.of("a-0"), 1));

    cluster.exited(1).leader("a", -1);
    roll.step();
    cluster.started(1).leader("a", 1);
    assertThat(roll.step())
        .as("the followers get time to rejoin")
        .isInstanceOf(RollDecision.Wait.class);
    cluster.isr("a", 1, 2, 3);
    assertThat(roll.finish().isDone()).isTrue();
    assertThat(roll.restartOrder()).containsExactly(1, 2);
  }

  @Test
  void shouldNotRestartIsolatedLeaderUntilUncleanElectionsAreDisabled() {
    var roll = nextRun(haltWith(() -> cluster.isr("a", 1).uncleanElections("a", true)));

    roll.runFor(CHECK_TIMEOUT.multipliedBy(2));

    assertThat(roll.blockingRules()).containsExactly(SafetyRule.MIN_ISR);
    assertThat(roll.lastMessage()).contains("unclean.leader.election.enable=false on topic a");
    cluster.uncleanElections("a", false);
    assertThat(roll.finish().restartOrder()).containsExactly(1);
  }

  @ParameterizedTest(name = "last in-sync replica {0}, ELR {1}")
  @CsvSource({"1, false, false", "1, true, false", "2, false, true", "2, true, true"})
  void shouldExcuseOfflinePartitionOnlyIfRepairedNodeWasLastInSync(
      int lastId, boolean elr, boolean incident) {
    var roll = nextRun(haltWith(() -> cluster.isr("a", 1)));
    while (roll.actions.isEmpty()) {
      roll.runFor(RollTestDriver.POLL_INTERVAL);
    }

    int[] isr = elr ? new int[0] : new int[] {lastId};
    int[] eligible = elr ? new int[] {lastId} : new int[0];
    cluster.exited(1).topicWithElr("b", 1, replicas(2, 1), isr, eligible).leader("b", -1);
    roll.step();

    assertThat(roll.history.health().incidents())
        .filteredOn(found -> found.type() == Incident.Type.OFFLINE)
        .hasSize(incident ? 1 : 0);
  }

  @Test
  void shouldNotAdviseKillingRepairWhoseOutageWasAnnounced() {
    RollHistory halted = haltWith(() -> cluster.isr("a", 1));
    RollHistory history =
        nextRun(halted).runFor(CHECK_TIMEOUT).history.withSteps(List.of(MaintenanceStep.RESTART));
    history = history.after(Planner.decide(cluster.snapshot(), history, RollPolicy.DEFAULT));

    cluster.advanceTime(Duration.ofSeconds(1));

    assertThat(Planner.decide(cluster.snapshot(), history, RollPolicy.DEFAULT).message())
        .isEqualTo("waiting: restart command of node 1");
  }

  @Test
  void shouldPlanRepairAndRemainingRestarts() {
    RollHistory halted = haltWith(() -> cluster.isr("a", 1));

    RollHistory watched = nextRun(halted).runFor(CHECK_TIMEOUT).history;
    RollPlan plan = Planner.plan(cluster.snapshot(), watched, RollPolicy.DEFAULT);

    assertThat(plan.isBlocked()).isFalse();
    assertThat(plan.steps()).extracting(step -> step.targets().firstKey()).containsExactly(1, 2);
    assertThat(plan.steps().getFirst().outages())
        .extracting(Outage::type)
        .containsExactly(Outage.Type.OFFLINE);
  }

  @Test
  void shouldSayWhyProcessLastEndedIfItIsStartingAgainAtHalt() {
    var cluster = MockCluster.create().brokers(0, 1, 2).allOutdated().notRunning("exit code 1", 0);
    cluster.readyAgain(0).neverReadyAgain(0);
    var roll = RollTestDriver.begin(cluster, RollPolicy.DEFAULT);

    // The platform starts the crashing process again and again.
    for (int i = 0; i < 200 && !(roll.step() instanceof RollDecision.Halt); i++) {
      cluster.startedNow(0);
    }

    assertThat(roll.lastMessage()).contains("it is starting", "exit code 1");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void shouldStopNoOtherNodeIfRepairDoesNotHelp(boolean sameRoll) {
    RollHistory halted = haltWith(() -> cluster.isr("a", 1));

    var roll = nextRun(sameRoll ? halted : halted.forNextRoll()).finish();

    assertThat(roll.restartOrder()).containsExactly(1);
    assertThat(roll.haltReason()).isInstanceOf(HaltReason.RestartFailed.class);
  }

  @Test
  void shouldNotRestartNodeThatHasRecovered() {
    var roll = nextRun(haltWith(() -> cluster.isr("a", 1)));
    cluster.isr("a", 1, 2, 3);

    assertThat(roll.finish().isDone()).isTrue();
    assertThat(roll.restartOrder()).containsExactly(2);
  }

  @Test
  void shouldNotTakeNodeForHealthyIfRepairNeverBegan() {
    RollHistory halted = haltWith(() -> cluster.offlineLogDirs(1, "/data/b"));
    RollDecision repair = Planner.decide(cluster.snapshot(), halted, RollPolicy.DEFAULT);
    cluster.advanceTime(Duration.ofSeconds(1));

    var roll = nextRun(halted.after(repair)).finish();

    assertThat(roll.restartOrder()).containsExactly(1);
    assertThat(roll.haltReason().nodeIds()).containsExactly(1);
  }

  @Test
  void shouldKeepMinIsrOfPartitionsThatOtherNodesLead() {
    assertRepairBlocked(() -> cluster.topic("b", 2, replicas(2, 1, 3), 2, 1), SafetyRule.MIN_ISR);
  }

  @Test
  void shouldNotStopOnlyInSyncReplicaWhileFollowerIsDown() {
    assertRepairBlocked(() -> cluster.isr("a", 1).fenced(true, 3), SafetyRule.MIN_ISR);
  }

  @Test
  void shouldNotStopOnlyInSyncReplicaWhileFollowerCatchesUp() {
    var roll = nextRun(haltWith(() -> cluster.offlineLogDirs(1, "/data/b")));
    cluster.isr("a", 1).fetches(true, 3);

    roll.runFor(Duration.ofHours(1));

    assertThat(roll.blockingRules()).containsExactly(SafetyRule.MIN_ISR);
    cluster.fetches(false, 3);
    assertThat(roll.finish().restartOrder()).containsExactly(1);
  }

  @Test
  void shouldKeepMinIsrOfOwnPartitionThatStillAcceptsWrites() {
    assertRepairBlocked(() -> cluster.shrinkIsr("a", 3).fetches(true, 3), SafetyRule.MIN_ISR);
  }

  @Test
  void shouldWaitForAdvancingFollowersToRepairLeaderDespiteIncident() {
    RollHistory halted = haltWith(() -> cluster.isr("a", 1));
    var roll = nextRun(halted);
    cluster.fallsBehind(2).fallsBehind(3).isr("a", 1, 2);
    roll.step();
    cluster.isr("a", 1);

    roll.runFor(Duration.ofMinutes(15));

    assertThat(roll.history.blockingIncidents()).isNotEmpty();

    assertThat(roll.blockingRules()).containsExactly(SafetyRule.MIN_ISR);
    assertThat(roll.actions).isEmpty();
  }

  @Test
  void shouldPrintExemptionIfChangeLocksOutOneFollower() {
    RollHistory halted = haltWith(() -> cluster.isr("a", 1, 3));
    Instant retriedAt = cluster.now;

    var roll = nextRun(halted).finish();

    assertThat(cluster.now).isBefore(retriedAt.plus(CHECK_TIMEOUT.multipliedBy(2)));
    assertThat(roll.lastMessage()).contains("cannot rejoin until node 1 restarts");
    assertThat(roll.remedies())
        .contains(
            new Remedy.Exempt(
                1, "take 1 partition (a-0) below min ISR, where acks=all writes fail"));
    var exempt =
        new RollTestDriver(
            cluster, TestPolicies.exempting(1, SafetyRule.MIN_ISR), roll.history.afterRetry());
    assertThat(exempt.finish().restartOrder()).containsExactly(1);
  }

  @ParameterizedTest(name = "replicas of the other partition: {0}, its min ISR: {1}")
  @CsvSource({"3, 2, true", "3, 1, false", "2, 2, false"})
  void shouldTakeWritablePartitionOfflineOnlyIfAnotherRejectsWritesAndTwoFollowersStall(
      int replicaCount, int minIsr, boolean restarts) {
    int[] replicas = Arrays.copyOf(replicas(1, 2, 3), replicaCount);
    cluster.topic("a", minIsr, replicas, replicas).topic("writable", 1, replicas(1, 2), 1, 2);

    var roll = nextRun(haltWith(() -> cluster.isr("a", 1).isr("writable", 1))).finish();

    assertThat(roll.restartOrder()).hasSize(restarts ? 1 : 0);
  }

  @Test
  void shouldKeepQuorum() {
    assertRepairBlocked(() -> cluster.voterLag(2, 60_000), SafetyRule.QUORUM);
  }

  @Test
  void shouldRequireLock() {
    assertRepairBlocked(cluster::lockLost, SafetyRule.PLATFORM);
  }

  @Test
  void shouldNotCauseForbiddenOutage() {
    RollHistory halted = haltWith(() -> cluster.isr("a", 1));

    var roll =
        new RollTestDriver(cluster, RollPolicy.DEFAULT.withOutagesForbidden(), halted).finish();

    assertThat(roll.restartOrder()).isEmpty();
    assertThat(roll.haltReason()).isInstanceOf(HaltReason.OutageForbidden.class);
  }

  private void assertRepairBlocked(Runnable hazard, SafetyRule rule) {
    var roll = nextRun(haltWith(() -> cluster.offlineLogDirs(1, "/data/b")));
    hazard.run();

    roll.runFor(CHECK_TIMEOUT.multipliedBy(2));

    assertThat(roll.blockingRules()).containsExactly(rule);
  }

  private RollHistory haltWith(Runnable defect) {
    var roll = RollTestDriver.begin(cluster, RollPolicy.DEFAULT);
    defect.run();
    assertThat(roll.finish().haltReason()).isInstanceOf(HaltReason.RestartFailed.class);
    return roll.history.afterRetry();
  }

  private RollTestDriver nextRun(RollHistory history) {
    return new RollTestDriver(cluster, RollPolicy.DEFAULT, history);
  }
}
