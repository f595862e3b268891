package dev.sluice.planner;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.planner.snapshot.ClusterSnapshot;
import dev.sluice.planner.snapshot.NodeStatus;
import dev.sluice.planner.snapshot.PlatformStatus;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests planning when the platform forbids a restart. */
class ForbiddenByPlatformTest {

  private static final String WHY = "the disruption budget allows nothing now";

  @Test
  void a_server_that_its_platform_would_not_let_go_waits_and_says_why() {
    ClusterSnapshot view = forbidden(outdated(), 0, 1);

    assertThat(Planner.next(view, RollHistory.EMPTY, RollPolicy.DEFAULT).sentence())
        .startsWith("hold: nothing may be done now")
        .contains("server 0 may not be restarted: " + WHY);
  }

  @Test
  void another_that_may_go_goes() {
    RollDecision plan =
        Planner.next(forbidden(outdated(), 0), RollHistory.EMPTY, RollPolicy.DEFAULT);

    assertThat(plan).isInstanceOf(RollDecision.Act.class);
    assertThat(((RollDecision.Act) plan).targets()).containsOnlyKeys(1);
    assertThat(((RollDecision.Act) plan).blocked())
        .contains(new BlockedNode(0, new BlockReason.ForbiddenByPlatform(WHY)));
  }

  @Test
  void a_platform_that_changed_its_mind_is_heard_before_the_action() {
    RollDecision.Act act =
        (RollDecision.Act) Planner.next(outdated(), RollHistory.EMPTY, RollPolicy.DEFAULT);

    assertThat(
            Planner.recheck(
                act, forbidden(outdated(), 0, 1), RollHistory.EMPTY, RollPolicy.DEFAULT))
        .contains(new BlockedNode(0, new BlockReason.ForbiddenByPlatform(WHY)));
  }

  private static ClusterSnapshot outdated() {
    return SimCluster.of().brokers(0, 1).outdated(0, 1).view();
  }

  private static ClusterSnapshot forbidden(ClusterSnapshot view, int... servers) {
    TreeMap<Integer, NodeStatus> readings = new TreeMap<>(view.servers());
    for (int id : servers) {
      readings.computeIfPresent(
          id,
          (_, server) ->
              new NodeStatus(
                  id,
                  server.roles(),
                  server.platform().map(ForbiddenByPlatformTest::forbidden),
                  server.recovery(),
                  server.answering(),
                  server.fenced(),
                  server.configuration()));
    }
    return new ClusterSnapshot(
        view.now(),
        readings,
        view.quorum(),
        view.partitions(),
        view.reassignments(),
        view.anotherRoll());
  }

  private static PlatformStatus forbidden(PlatformStatus reading) {
    return new PlatformStatus(
        reading.phase(),
        reading.since(),
        reading.ready(),
        reading.why(),
        reading.revisionRunning(),
        reading.revisionDesired(),
        reading.asked(),
        Optional.of(WHY));
  }
}
