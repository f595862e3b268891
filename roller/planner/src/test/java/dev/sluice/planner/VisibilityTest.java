package dev.sluice.planner;

import static dev.sluice.planner.SimCluster.on;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.planner.reading.Fact;
import dev.sluice.planner.reading.Partitions;
import dev.sluice.planner.reading.View;
import dev.sluice.planner.reading.Visibility;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class VisibilityTest {

  private static final Visibility DENIED =
      new Visibility(List.of("Describe on Topic payments"), Map.of());
  private static final Policy EXEMPT =
      Policy.DEFAULT
          .withMaxParallel(2)
          .withExemptions(
              Set.of(new Exemption(0, Rule.VISIBILITY), new Exemption(1, Rule.VISIBILITY)));

  private final SimCluster cluster = SimCluster.of().brokers(0, 1, 2).outdated(0, 1);
  private final Partitions.Builder partitions = Partitions.builder();

  @Test
  void shouldHaltBeforeRestartingControllers() {
    cluster.controllers(10, 11, 12).active(10).allOutdated();
    assertThat(plan(DENIED).sentence()).startsWith("halt").contains("Describe on Topic payments");
  }

  @Test
  void shouldStartStoppedBrokerDespiteMissingAcls() {
    cluster.notRunning("crashed", 1);
    assertThat(((Plan.Act) plan(DENIED)).targets()).containsOnlyKeys(1);
  }

  @Test
  void shouldBlockOnlyUnverifiedBroker() {
    var act = (Plan.Act) plan(new Visibility(List.of(), Map.of(0, "timed out")));
    assertThat(act.targets()).containsOnlyKeys(1);
  }

  @Test
  void shouldDropBatchWhenAclIsRevokedBeforeRecheck() {
    var act = (Plan.Act) plan(Visibility.COMPLETE);
    assertThat(Planner.recheck(act, view(DENIED), Memory.EMPTY, Policy.DEFAULT)).isNotEmpty();
  }

  @Test
  void shouldRestartExemptBrokersOneAtATime() {
    var act = (Plan.Act) Planner.next(view(DENIED), Memory.EMPTY, EXEMPT);
    assertThat(act.targets()).hasSize(1);
    assertThat(act.exempted())
        .extracting(blocked -> blocked.why().rule())
        .containsExactly(Rule.VISIBILITY);
  }

  @Test
  void shouldProtectVisiblePartitionsOfExemptBrokers() {
    partitions.topic("app", 2).partition(0, on(0, 1, 2), on(0, 1));
    assertThat(Planner.next(view(DENIED), Memory.EMPTY, EXEMPT)).isInstanceOf(Plan.Hold.class);
  }

  @Test
  void shouldStayHaltedUntilAclsAreGranted() {
    var halt = (Plan.Halt) plan(DENIED);
    var mark = HaltMark.of(halt.why(), halt);
    assertThat(mark.isOver(plan(DENIED))).isFalse();
    assertThat(mark.isOver(plan(Visibility.COMPLETE))).isTrue();
  }

  private Plan plan(Visibility visibility) {
    return Planner.next(view(visibility), Memory.EMPTY, Policy.DEFAULT);
  }

  private View view(Visibility visibility) {
    View view = cluster.view();
    return view.withPartitions(Fact.known(partitions.visibility(visibility).build(), view.now()));
  }
}
