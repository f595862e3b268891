// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static dev.sluice.roller.planner.MockCluster.replicas;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.change.Failure;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.UnverifiedChecks;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.policy.RollTimeouts;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.CoordinatorReport;
import dev.sluice.roller.planner.snapshot.CoordinatorReport.Fault;
import dev.sluice.roller.planner.snapshot.NodeChecks;
import dev.sluice.roller.planner.snapshot.VerificationGap;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests the verdict on restarted node 1 for each report on the coordinators. */
class CoordinatorCheckTest {
  private static final Duration LONG = Duration.ofHours(1);

  private final MockCluster cluster =
      MockCluster.create().brokers(1, 2, 3).topic("a", 2, replicas(1, 2, 3), 1, 2, 3).outdated(1);
  private RollHistory history = RollTestDriver.begin(cluster, RollPolicy.DEFAULT).history;

  @Test
  void shouldFailLeaderOfPartitionUntilFailureIsWaived() {
    RollDecision halt = run(failedLoadOn(1), LONG);

    assertThat(failure().type()).isEqualTo(Failure.Type.DEFECT);
    assertThat(halt.message()).contains("failed to load __consumer_offsets-0", "stop node 1");

    history = history.afterWaivers(history.waivable().keySet()).afterRetry();
    assertThat(run(failedLoadOn(1), LONG)).isInstanceOf(RollDecision.Done.class);
  }

  @Test
  void shouldPassLeaderThatLoadsPartitionWithinCheckTimeout() {
    Duration blip = RollTimeouts.DEFAULT.checkTimeout().minus(RollTestDriver.POLL_INTERVAL);

    assertThat(run(failedLoadOn(1), blip)).isInstanceOf(RollDecision.Wait.class);
    assertThat(run(CoordinatorReport.EMPTY, LONG)).isInstanceOf(RollDecision.Done.class);
  }

  @Test
  void shouldHaltWithoutBlameIfPartitionHasMovedToBrokerThatCannotLoadIt() {
    RollDecision halt = run(failedLoadOn(2), LONG);

    assertThat(failure().type()).isEqualTo(Failure.Type.UNCONFIRMED);
    assertThat(halt.message()).contains("node 2 has failed to load", "stop node 2");
  }

  @Test
  void shouldPassNodeAndReportGap() {
    var report =
        new CoordinatorReport(List.of(), Set.of(), Optional.of(VerificationGap.warning("no ACL")));

    RollDecision done = run(report, LONG);

    assertThat(done).isInstanceOf(RollDecision.Done.class);
    assertThat(UnverifiedChecks.describe(done.nodes()))
        .containsExactly("the coordinators check of node 1: no ACL");
  }

  private Failure failure() {
    return ((NodeChange.Failed) history.forNode(1).change()).failure();
  }

  private static CoordinatorReport failedLoadOn(int leaderId) {
    var fault = new Fault("__consumer_offsets-0", leaderId, CoordinatorReport.Type.FAILED_LOAD);
    return new CoordinatorReport(List.of(fault), Set.of(), Optional.empty());
  }

  /** Returns the first decision that is not a wait, or the last one within the duration. */
  private RollDecision run(CoordinatorReport report, Duration duration) {
    Instant end = cluster.now.plus(duration);
    RollDecision decision;
    do {
      ClusterSnapshot snapshot = snapshotWith(report);
      RollHistory tracked = Planner.track(snapshot, history, RollPolicy.DEFAULT);
      decision = Planner.decide(snapshot, tracked, RollPolicy.DEFAULT);
      history = tracked.after(decision);
      cluster.advanceTime(RollTestDriver.POLL_INTERVAL);
    } while (decision instanceof RollDecision.Wait && cluster.now.isBefore(end));
    return decision;
  }

  private ClusterSnapshot snapshotWith(CoordinatorReport report) {
    ClusterSnapshot snapshot = cluster.snapshot();
    NodeChecks checks = snapshot.node(1).checks();
    var withReport =
        new NodeChecks(
            checks.listeners(),
            checks.canaries(),
            checks.hook(),
            checks.storage(),
            checks.shutdown(),
            checks.lag(),
            checks.followerLag(),
            checks.coordinatorsLoaded(),
            report,
            checks.remoteReads(),
            checks.temporaryDirs());
    var nodes = new TreeMap<>(snapshot.nodes());
    nodes.put(1, snapshot.node(1).withChecks(withReport));
    return new ClusterSnapshot(
        snapshot.now(),
        nodes,
        snapshot.quorum(),
        snapshot.partitions(),
        snapshot.reassignments(),
        snapshot.obstacles());
  }
}
