// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static dev.sluice.roller.planner.MockCluster.replicas;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.Remedy;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ShutdownReport;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests that a waiver accepts what its halt has listed, and does nothing else. */
class WaiverTest {

  private static final Map<String, String> WITH_AUTHORIZER =
      Map.of("authorizer.class.name", "StandardAuthorizer");
  private static final Map<String, String> WITHOUT_AUTHORIZER = Map.of("authorizer.class.name", "");

  private final MockCluster cluster =
      MockCluster.create()
          .brokers(1, 2, 3)
          .topic("a", 2, replicas(1, 2, 3), 1, 2, 3)
          .security(1, WITH_AUTHORIZER)
          .outdated(1);

  @Test
  void shouldEndHaltWithOneRoundOfWaiversAndNoRestart() {
    var roll = RollTestDriver.begin(cluster.withVerifyHook(), RollPolicy.DEFAULT);
    cluster.brokenListeners(1, "CLIENT").security(1, WITHOUT_AUTHORIZER).hookFails(true, 1);

    assertThat(roll.finish().lastMessage())
        .contains("listener CLIENT", "authorizer.class.name", "verify hook");
    assertThat(waiverIds(roll)).hasSize(3);
    var next = resume(roll, waiverIds(roll)).finish();
    assertThat(next.isDone()).as(next.lastMessage()).isTrue();
    assertThat(next.restartOrder()).isEmpty();
  }

  @Test
  void shouldHaltAgainWithoutRestartAtCheckThatWasNotWaived() {
    var roll = RollTestDriver.begin(cluster, RollPolicy.DEFAULT);
    cluster.brokenListeners(1, "CLIENT").security(1, WITHOUT_AUTHORIZER);

    var next = resume(roll.finish(), waiverIds(roll).subList(0, 1)).finish();

    assertThat(next.lastMessage()).contains("authorizer.class.name").doesNotContain("CLIENT");
    assertThat(next.restartOrder()).isEmpty();
  }

  @Test
  void shouldGiveLaterLossOfAnotherListenerNewId() {
    var roll = RollTestDriver.begin(cluster, RollPolicy.DEFAULT);
    cluster.brokenListeners(1, "CLIENT");
    List<String> waived = waiverIds(roll.finish());
    cluster.brokenListeners(1, "CLIENT", "INTERNAL");

    var next = resume(roll, waived).finish();

    assertThat(next.lastMessage()).contains("listener INTERNAL").doesNotContain("CLIENT");
    assertThat(waiverIds(next)).isNotEmpty().doesNotContainAnyElementsOf(waived);
  }

  @Test
  void shouldKeepWaiversThroughRepair() {
    var roll = RollTestDriver.begin(cluster.withVerifyHook(), RollPolicy.DEFAULT);
    cluster.brokenListeners(1, "CLIENT").hookFails(true, 1);
    roll.finish();
    cluster.offlineLogDirs(1, "/data/b");
    var repair = resume(roll, waiverIds(roll)).finish().resume();
    repair.step();
    cluster.offlineLogDirs(1);

    assertThat(repair.finish().isDone()).as(repair.lastMessage()).isTrue();
    assertThat(repair.restartOrder()).containsExactly(1);
  }

  @Test
  void shouldNameEachKillAtFirstHaltWithItsOwnId() {
    cluster.shutdown(1, Optional.of(ShutdownReport.uncontrolled("it was killed")));
    var roll = RollTestDriver.begin(cluster, RollPolicy.DEFAULT);
    cluster.offlineLogDirs(1, "/data/b");
    assertThat(waiverIds(roll.finish())).singleElement().asString().startsWith("unclean-shutdown-");

    assertThat(waiverIds(roll.resume().finish())).hasSize(2).doesNotHaveDuplicates();
  }

  @Test
  void shouldCheckShutdownOfNodeThatServesAlthoughItIsNotReady() {
    cluster.notReady(1).shutdown(1, Optional.of(ShutdownReport.uncontrolled("it was killed")));

    assertThat(RollTestDriver.run(cluster).lastMessage())
        .contains("not shut down in a controlled way");
  }

  private static List<String> waiverIds(RollTestDriver halted) {
    return ((Remedy.Waive) halted.remedies().getLast()).ids();
  }

  private RollTestDriver resume(RollTestDriver halted, List<String> ids) {
    RollHistory history = halted.history.afterWaivers(Set.copyOf(ids)).afterRetry();
    return new RollTestDriver(cluster, RollPolicy.DEFAULT, history);
  }
}
