package dev.sluice.planner;

import static dev.sluice.planner.MockCluster.replicas;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.planner.model.HaltReason;
import dev.sluice.planner.model.NodeState;
import dev.sluice.planner.model.NodeState.CatchingUp;
import dev.sluice.planner.model.NodeState.CatchingUp.Phase;
import dev.sluice.planner.model.SafetyRule;
import dev.sluice.planner.model.WaitReason;
import dev.sluice.planner.policy.RollPolicy;
import dev.sluice.planner.policy.RollTimeouts;
import dev.sluice.planner.snapshot.ReplicationStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.NullSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the conditions that restarted node 1 must meet before node 2 may stop. */
class RestartVerifierTest {

  private static final RollTimeouts TIMEOUTS = RollTimeouts.DEFAULT;

  private final MockCluster cluster =
      MockCluster.create()
          .combined(1, 2, 3)
          .activeController(3)
          .topic("a", 2, replicas(1, 2, 3), 1, 2, 3)
          .topic("single", 1, replicas(1), 1)
          .outdated(1, 2);

  @ParameterizedTest
  @EnumSource(
      value = Phase.class,
      mode = EnumSource.Mode.EXCLUDE,
      names = {"VERIFY_HOOK", "MIN_READY_TIME", "SOAK"})
  void shouldWaitAndThenHaltWhileConditionIsNotMet(Phase phase) {
    var roll = RollTestDriver.begin(cluster, RollPolicy.DEFAULT);
    violate(phase);

    roll.step();
    assertThat(roll.waitReason()).isInstanceOf(WaitReason.RestartInProgress.class);

    assertHaltedByNode1(roll.finish());
    assertThat(roll.stateOf(1))
        .isInstanceOfSatisfying(
            CatchingUp.class, state -> assertThat(state.phase()).isEqualTo(phase));
  }

  private MockCluster violate(Phase phase) {
    return switch (phase) {
      case FENCED -> cluster.fenced(true, 1);
      case QUORUM -> cluster.voterLag(1, 60_000);
      case LOG_DIRECTORIES_UNKNOWN -> cluster.logDirsUnavailable(1);
      case PARTITIONS_UNKNOWN -> cluster.partitionsUnavailable(true);
      case ISR -> cluster.shrinkIsr("a", 1);
      case OFFLINE_PARTITIONS -> cluster.leader("single", -1);
      case LEADERSHIP -> cluster.leader("a", 2);
      case FOLLOWERS -> cluster.shrinkIsr("a", 3);
      case REPLICATION -> cluster.replication(1, ReplicationStatus.STALLED);
      case LISTENERS -> cluster.checkedAt(MockCluster.START, 1);
      case CANARY -> cluster.withCanary().leadsCanary(false, 1);
      case VERIFY_HOOK -> throw new IllegalArgumentException("A failed hook halts sooner");
      case MIN_READY_TIME, SOAK -> throw new IllegalArgumentException("Time cannot be stopped");
    };
  }

  @Test
  void shouldHaltAtOnceOnOfflineLogDirectory() {
    var roll = RollTestDriver.begin(cluster, RollPolicy.DEFAULT);
    cluster.offlineLogDirs(1, "/data/b");

    assertFaulty(roll);
    assertThat(roll.lastMessage()).contains("/data/b");
  }

  @Test
  void shouldHaltAtOnceWhenItsPartitionsLoseTheirFollowers() {
    var roll = RollTestDriver.begin(cluster, RollPolicy.DEFAULT);
    cluster.isr("a", 1);

    assertFaulty(roll);
  }

  @ParameterizedTest
  @NullSource
  @ValueSource(strings = "3.9")
  void shouldHaltAtOnceUnlessExpectedVersionIsConfirmed(@Nullable String version) {
    var roll = RollTestDriver.begin(cluster, expecting("4.4"));
    cluster.version(1, Optional.ofNullable(version));

    assertFaulty(roll);
  }

  @Test
  void shouldRequireExpectedVersionOfSelectedNodesThatNeededNoRestart() {
    cluster.version(3, Optional.of("3.9"));

    assertThat(RollTestDriver.run(cluster, expecting("4.4")).haltReason())
        .isInstanceOf(HaltReason.ClusterDegraded.class);
    assertThat(RollTestDriver.run(cluster, expecting("4.4").withSkippedNodes(Set.of(3))).isDone())
        .isTrue();
  }

  @ParameterizedTest
  @EnumSource(names = {"ADVANCING", "IDLE"})
  void shouldLeadLongerIfNoWritesProveThatFollowersFetch(ReplicationStatus replication) {
    var roll = RollTestDriver.begin(cluster.replication(1, replication), RollPolicy.DEFAULT);

    assertNextStopAfter(
        roll,
        replication == ReplicationStatus.IDLE ? TIMEOUTS.idleReadyTime() : TIMEOUTS.minReadyTime());
  }

  @Test
  void shouldCountReadyTimeFromLatestReturnOfLeadership() {
    var roll = RollTestDriver.begin(cluster, RollPolicy.DEFAULT);
    roll.step();
    cluster.leader("a", 2);
    roll.step();
    cluster.leader("a", 1);

    assertNextStopAfter(roll, TIMEOUTS.minReadyTime());
  }

  @ParameterizedTest
  @EnumSource(names = {"LOG_DIRECTORY", "LEADERSHIP"})
  void shouldSkipExemptCondition(SafetyRule rule) {
    var roll = RollTestDriver.begin(cluster, TestPolicies.exempting(1, rule));
    if (rule == SafetyRule.LEADERSHIP) {
      cluster.leader("a", 2);
    } else {
      cluster.offlineLogDirs(1, "/data/b");
    }

    assertThat(roll.finish().isDone()).isTrue();
  }

  @Test
  void shouldTolerateFollowerThatLaggedBeforeRoll() {
    cluster.brokers(4).topic("wide", 2, replicas(1, 2, 3, 4), 1, 2, 3);

    assertThat(RollTestDriver.run(cluster).isDone()).isTrue();
  }

  @Test
  void shouldNotLetEarlierLagExcuseNewLagOfFollower() {
    cluster
        .brokers(4)
        .topic("old", 1, replicas(3, 4), 3)
        .topic("new", 1, replicas(1, 3, 4), 1, 3, 4);
    var roll = RollTestDriver.begin(cluster, RollPolicy.DEFAULT);
    cluster.shrinkIsr("new", 4);

    assertHaltedByNode1(roll.finish());
  }

  @Test
  void shouldNotBlameNodeForFollowerThatIsDown() {
    cluster.brokers(4).topic("pair", 1, replicas(1, 4), 1, 4);
    var roll = RollTestDriver.begin(cluster, RollPolicy.DEFAULT);
    cluster.fenced(true, 4).isr("pair", 1);

    assertThat(roll.finish().haltReason()).isInstanceOf(HaltReason.ClusterDegraded.class);
    assertThat(roll.stateOf(1)).isInstanceOf(NodeState.Ready.class);
  }

  private static RollPolicy expecting(String version) {
    return RollPolicy.DEFAULT.withExpectedVersion(Optional.of(version));
  }

  private void assertNextStopAfter(RollTestDriver roll, Duration readyTime) {
    Instant earliest = cluster.now.plus(readyTime);

    assertThat(roll.finish().restartOrder()).containsExactly(1, 2);
    assertThat(roll.actions.getLast().time())
        .isBetween(earliest, earliest.plus(RollTestDriver.POLL_INTERVAL));
  }

  private static void assertFaulty(RollTestDriver roll) {
    roll.step();
    assertHaltedByNode1(roll);
    assertThat(roll.stateOf(1)).isInstanceOf(NodeState.Faulty.class);
  }

  private static void assertHaltedByNode1(RollTestDriver roll) {
    assertThat(roll.haltReason()).isInstanceOf(HaltReason.RestartFailed.class);
    assertThat(roll.haltReason().nodeIds()).containsExactly(1);
    assertThat(roll.restartOrder()).containsExactly(1);
  }
}
