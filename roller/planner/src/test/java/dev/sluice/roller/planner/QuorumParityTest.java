// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.QuorumStatus;
import dev.sluice.roller.planner.snapshot.QuorumStatus.Replica;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests whether the quorum checks allow a controller to restart (checklist items Q1 to Q14). */
class QuorumParityTest {

  private static MockCluster quorum(int size) {
    MockCluster cluster = MockCluster.create();
    for (int id = 1; id <= size; id++) {
      cluster.controllers(id);
    }
    return cluster.activeController(1);
  }

  private static boolean canRestart(MockCluster cluster, int id) {
    return Planner.decide(cluster.outdated(id).snapshot(), RollHistory.EMPTY, RollPolicy.DEFAULT)
        instanceof RollDecision.Execute;
  }

  @Test
  void shouldRestartLeaderOfThreeWhenFollowersAreCaughtUp() {
    assertThat(canRestart(quorum(3).voterLag(2, 500).voterLag(3, 300), 1)).isTrue();
  }

  @Test
  void shouldRestartLeaderOfFourWhenFollowersAreCaughtUp() {
    assertThat(canRestart(quorum(4).voterLag(2, 500).voterLag(3, 300).voterLag(4, 300), 1))
        .isTrue();
  }

  @Test
  void shouldBlockLeaderOfThreeWhenFollowerLags() {
    assertThat(canRestart(quorum(3).voterLag(2, 3_000), 1)).isFalse();
  }

  @Test
  void shouldBlockLeaderOfFourWhenFollowerLags() {
    assertThat(canRestart(quorum(4).voterLag(2, 3_000), 1)).isFalse();
  }

  @Test
  void shouldRestartLaggingVoter() {
    assertThat(canRestart(quorum(3).voterLag(2, 3_000), 2)).isTrue();
  }

  @Test
  void shouldBlockVoterWhenAnotherLags() {
    assertThat(canRestart(quorum(3).voterLag(3, 3_000), 2)).isFalse();
  }

  @Test
  void shouldBlockWhenAllTimestampsAreUnknown() {
    assertThat(canRestart(quorum(3).voterLag(1, -1).voterLag(2, -1).voterLag(3, -1), 2)).isFalse();
  }

  /**
   * Differs from Strimzi. Controller restarts wait until the quorum can be described, and the error
   * is reported.
   */
  @Test
  void shouldBlockWhenQuorumCannotBeDescribed() {
    MockCluster cluster = quorum(3).quorumUnavailable(true).outdated(2);
    assertThat(Planner.decide(cluster.snapshot(), RollHistory.EMPTY, RollPolicy.DEFAULT).message())
        .contains(
            "node 2 is blocked until the metadata quorum can be described: DescribeQuorum timed out");
  }

  @Test
  void shouldWarnWhenRestartingOnlyVoter() {
    MockCluster cluster = quorum(1).outdated(1);
    assertThat(Planner.decide(cluster.snapshot(), RollHistory.EMPTY, RollPolicy.DEFAULT).message())
        .contains("the metadata quorum will be unavailable");
  }

  @Test
  void shouldRestartOneOfTwoVotersWhenOtherIsCaughtUp() {
    assertThat(canRestart(quorum(2), 1)).isTrue();
  }

  @Test
  void shouldBlockOneOfTwoVotersWhenOtherLags() {
    assertThat(canRestart(quorum(2).voterLag(2, 3_000), 1)).isFalse();
  }

  @Test
  void shouldNotCountVoterWithUnknownTimestamp() {
    assertThat(canRestart(quorum(3).voterLag(3, -1), 2)).isFalse();
  }

  @Test
  void shouldBlockWithoutLeader() {
    assertThat(canRestart(quorum(3).noLeader(), 2)).isFalse();
  }

  @Test
  void shouldUseFetchTimeoutOfQuorum() {
    assertThat(canRestart(quorum(3).quorum(quorumWithLag(50)), 2)).isTrue();
    assertThat(canRestart(quorum(3).quorum(quorumWithLag(150)), 2)).isFalse();
  }

  private static QuorumStatus quorumWithLag(long lagMs) {
    UUID directoryId = QuorumStatus.NO_DIRECTORY_ID;
    return new QuorumStatus(
        OptionalInt.of(1),
        List.of(
            new Replica(1, directoryId, 10_000),
            new Replica(2, directoryId, 10_000),
            new Replica(3, directoryId, 10_000 - lagMs)),
        List.of(),
        Duration.ofMillis(100));
  }

  @Test
  void shouldTreatVoterWithNewDirectoryAsObserver() {
    UUID newDirectoryId = new UUID(7, 7);
    QuorumStatus status =
        new QuorumStatus(
            OptionalInt.of(1),
            List.of(
                new Replica(1, new UUID(1, 1), 10_000),
                new Replica(2, new UUID(2, 2), 10_000),
                new Replica(3, new UUID(3, 3), 10_000)),
            List.of(new Replica(3, newDirectoryId, 10_000)),
            Duration.ofSeconds(2));
    assertThat(canRestart(quorum(3).quorum(status), 2)).isFalse();
    assertThat(canRestart(quorum(3).quorum(status), 3)).isTrue();
  }

  @Test
  void shouldNotCountVoterWhoseNewDirectoryHasNotCaughtUpYet() {
    var loading = new Replica(3, new UUID(7, 7), QuorumStatus.UNKNOWN_TIMESTAMP, 10_000);
    QuorumStatus status = dynamicQuorum(10_000, 9_000, loading);

    assertThat(canRestart(quorum(3).quorum(status), 2)).isFalse();
    assertThat(status.isCaughtUp(3)).isFalse();
  }

  @Test
  void shouldCountVoterThatWasAddedAgainWithNewDirectory() {
    var removed = new Replica(3, new UUID(7, 7), 9_000);

    assertThat(canRestart(quorum(3).quorum(dynamicQuorum(1_000, 10_000, removed)), 3)).isFalse();
    assertThat(canRestart(quorum(3).quorum(dynamicQuorum(10_000, 10_000, removed)), 2)).isTrue();
  }

  private static QuorumStatus dynamicQuorum(long secondAtMs, long thirdAtMs, Replica observer) {
    return new QuorumStatus(
        OptionalInt.of(1),
        List.of(
            new Replica(1, new UUID(1, 1), 10_000),
            new Replica(2, new UUID(2, 2), secondAtMs),
            new Replica(3, new UUID(3, 3), thirdAtMs)),
        List.of(observer),
        Duration.ofSeconds(2));
  }

  @Test
  void shouldStartStoppedVotersTogetherWhenQuorumIsLost() {
    MockCluster cluster = quorum(3).allOutdated().notRunning("bad option", 2, 3).noLeader();
    RollDecision decision =
        Planner.decide(cluster.snapshot(), RollHistory.EMPTY, TestPolicies.metadataLogExempt());
    assertThat(((RollDecision.Execute) decision).targets()).containsOnlyKeys(2, 3);
  }

  @Test
  void shouldStartStoppedVotersTogetherBeforeLeaderWithoutMajorityResigns() {
    MockCluster cluster =
        quorum(5).allOutdated().notRunning("bad option", 2, 3, 4, 5).activeController(1);
    RollDecision decision =
        Planner.decide(cluster.snapshot(), RollHistory.EMPTY, TestPolicies.metadataLogExempt());
    assertThat(((RollDecision.Execute) decision).targets()).containsOnlyKeys(2, 3, 4, 5);
  }

  @Test
  void shouldStartStoppedVotersOneAtATimeWhileMajorityIsCaughtUp() {
    MockCluster cluster =
        quorum(5).allOutdated().notRunning("bad option", 2, 3).activeController(1);
    RollDecision decision =
        Planner.decide(cluster.snapshot(), RollHistory.EMPTY, RollPolicy.DEFAULT);
    assertThat(((RollDecision.Execute) decision).targets()).containsOnlyKeys(2);
  }

  /** Running voters are not restarted, because an unknown quorum may be healthy. */
  @Test
  void shouldStartStoppedVotersTogetherWhenQuorumIsUnknown() {
    MockCluster cluster =
        quorum(5).allOutdated().notRunning("killed", 3, 4, 5).quorumUnavailable(true);
    RollDecision decision =
        Planner.decide(cluster.snapshot(), RollHistory.EMPTY, TestPolicies.metadataLogExempt());
    assertThat(((RollDecision.Execute) decision).targets()).containsOnlyKeys(3, 4, 5);
  }
}
