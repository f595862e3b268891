// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static dev.sluice.roller.planner.MockCluster.replicas;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.KnownHalt;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.SafetyRule;
import dev.sluice.roller.planner.policy.Exemption;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.PartitionVisibility;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class PartitionVisibilityTest {

  private static final PartitionVisibility DENIED =
      new PartitionVisibility(List.of("Describe on Topic payments"), Map.of());
  private static final RollPolicy EXEMPT =
      TestPolicies.withExemptions(
          RollPolicy.DEFAULT.withMaxParallel(2),
          Set.of(new Exemption(0, SafetyRule.VISIBILITY), new Exemption(1, SafetyRule.VISIBILITY)));

  private final MockCluster cluster = MockCluster.create().brokers(0, 1, 2).outdated(0, 1);

  private final PartitionTable.Builder partitions = PartitionTable.builder();

  @Test
  void shouldHaltBeforeRestartingControllers() {
    cluster.controllers(10, 11, 12).activeController(10).allOutdated();
    assertThat(decide(DENIED).message()).startsWith("halt").contains("Describe on Topic payments");
  }

  @Test
  void shouldNotStartStoppedBrokerThatHiddenTopicCouldElectUncleanly() {
    cluster.notRunning("crashed", 1);
    assertThat(decide(DENIED).message()).startsWith("halt").contains("Describe on Topic payments");
  }

  @Test
  void shouldStartStoppedBrokerThatCannotListItsReplicas() {
    cluster.notRunning("crashed", 1);
    var unverified = new PartitionVisibility(List.of(), Map.of(1, "timed out"));
    assertThat(((RollDecision.Execute) decide(unverified)).targets()).containsOnlyKeys(1);
  }

  @Test
  void shouldBlockOnlyUnverifiedBroker() {
    var action =
        (RollDecision.Execute) decide(new PartitionVisibility(List.of(), Map.of(0, "timed out")));
    assertThat(action.targets()).containsOnlyKeys(1);
  }

  @Test
  void shouldDropBatchWhenAclIsRevokedBeforeRecheck() {
    var action = (RollDecision.Execute) decide(PartitionVisibility.COMPLETE);
    assertThat(Planner.recheck(action, snapshot(DENIED), RollHistory.EMPTY, RollPolicy.DEFAULT))
        .isNotEmpty();
  }

  @Test
  void shouldRestartExemptBrokersOneAtATime() {
    RollHistory history = cluster.passFirstBroker();
    var action = (RollDecision.Execute) Planner.decide(snapshot(DENIED), history, EXEMPT);
    assertThat(action.targets()).hasSize(1);
    assertThat(action.exempted())
        .extracting(blocked -> blocked.reason().rule())
        .containsExactly(SafetyRule.VISIBILITY);
  }

  @Test
  void shouldProtectVisiblePartitionsOfExemptBrokers() {
    partitions.topic("app", 2).partition(0, 0, replicas(0, 1, 2), replicas(0, 1), new int[0]);
    assertThat(Planner.decide(snapshot(DENIED), RollHistory.EMPTY, EXEMPT))
        .isInstanceOf(RollDecision.Wait.class);
  }

  @Test
  void shouldStayHaltedUntilAclsAreGranted() {
    var halt = (RollDecision.Halt) decide(DENIED);
    var known = new KnownHalt(halt.reason());
    assertThat(known.wouldRecurAfter(decide(DENIED))).isTrue();
    assertThat(known.wouldRecurAfter(decide(PartitionVisibility.COMPLETE))).isFalse();
  }

  private RollDecision decide(PartitionVisibility visibility) {
    return Planner.decide(snapshot(visibility), RollHistory.EMPTY, RollPolicy.DEFAULT);
  }

  private ClusterSnapshot snapshot(PartitionVisibility visibility) {
    ClusterSnapshot snapshot = cluster.snapshot();
    return snapshot.withPartitions(
        Observed.known(partitions.visibility(visibility).build(), snapshot.now()));
  }
}
