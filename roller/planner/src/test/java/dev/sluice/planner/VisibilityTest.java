package dev.sluice.planner;

import static dev.sluice.planner.SimCluster.on;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.planner.snapshot.ClusterSnapshot;
import dev.sluice.planner.snapshot.Observed;
import dev.sluice.planner.snapshot.PartitionTable;
import dev.sluice.planner.snapshot.Visibility;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class VisibilityTest {

  private static final Visibility DENIED =
      new Visibility(List.of("Describe on Topic payments"), Map.of());
  private static final RollPolicy EXEMPT =
      RollPolicy.DEFAULT
          .withMaxParallel(2)
          .withExemptions(
              Set.of(
                  new Exemption(0, SafetyRule.VISIBILITY),
                  new Exemption(1, SafetyRule.VISIBILITY)));

  private final SimCluster cluster = SimCluster.of().brokers(0, 1, 2).outdated(0, 1);
  private final PartitionTable.Builder partitions = PartitionTable.builder();

  @Test
  void shouldHaltBeforeRestartingControllers() {
    cluster.controllers(10, 11, 12).active(10).allOutdated();
    assertThat(plan(DENIED).sentence()).startsWith("halt").contains("Describe on Topic payments");
  }

  @Test
  void shouldStartStoppedBrokerDespiteMissingAcls() {
    cluster.notRunning("crashed", 1);
    assertThat(((RollDecision.Act) plan(DENIED)).targets()).containsOnlyKeys(1);
  }

  @Test
  void shouldBlockOnlyUnverifiedBroker() {
    var act = (RollDecision.Act) plan(new Visibility(List.of(), Map.of(0, "timed out")));
    assertThat(act.targets()).containsOnlyKeys(1);
  }

  @Test
  void shouldDropBatchWhenAclIsRevokedBeforeRecheck() {
    var act = (RollDecision.Act) plan(Visibility.COMPLETE);
    assertThat(Planner.recheck(act, view(DENIED), RollHistory.EMPTY, RollPolicy.DEFAULT))
        .isNotEmpty();
  }

  @Test
  void shouldRestartExemptBrokersOneAtATime() {
    var act = (RollDecision.Act) Planner.next(view(DENIED), RollHistory.EMPTY, EXEMPT);
    assertThat(act.targets()).hasSize(1);
    assertThat(act.exempted())
        .extracting(blocked -> blocked.why().rule())
        .containsExactly(SafetyRule.VISIBILITY);
  }

  @Test
  void shouldProtectVisiblePartitionsOfExemptBrokers() {
    partitions.topic("app", 2).partition(0, on(0, 1, 2), on(0, 1));
    assertThat(Planner.next(view(DENIED), RollHistory.EMPTY, EXEMPT))
        .isInstanceOf(RollDecision.Hold.class);
  }

  @Test
  void shouldStayHaltedUntilAclsAreGranted() {
    var halt = (RollDecision.Halt) plan(DENIED);
    var mark = HaltSnapshot.of(halt.why(), halt);
    assertThat(mark.isOver(plan(DENIED))).isFalse();
    assertThat(mark.isOver(plan(Visibility.COMPLETE))).isTrue();
  }

  private RollDecision plan(Visibility visibility) {
    return Planner.next(view(visibility), RollHistory.EMPTY, RollPolicy.DEFAULT);
  }

  private ClusterSnapshot view(Visibility visibility) {
    ClusterSnapshot view = cluster.view();
    return view.withPartitions(
        Observed.known(partitions.visibility(visibility).build(), view.now()));
  }
}
