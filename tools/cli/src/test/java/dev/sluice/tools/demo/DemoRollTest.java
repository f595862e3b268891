// SPDX-License-Identifier: Apache-2.0
package dev.sluice.tools.demo;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.RequiredAction;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollPlan;
import dev.sluice.roller.planner.model.RollStage;
import dev.sluice.tools.demo.RestartOrderRecorder.Batch;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class DemoRollTest {

  private static final int KILLED_ID = 3;
  private static final Batch KILLED = new Batch(Set.of(KILLED_ID), false, true);
  private static final Batch FOLLOWER = new Batch(Set.of(1), false, true);
  private static final Batch ACTIVE_CONTROLLER = new Batch(Set.of(2), true, true);

  @Test
  void shouldAcceptOnlyPlanThatStartsKilledNodeAndBlocksOthers() {
    assertThat(acceptsPlan(KILLED_ID, List.of(1, 2))).isTrue();
    assertThat(acceptsPlan(KILLED_ID, List.of(1))).isFalse();
    assertThat(acceptsPlan(1, List.of(1, 2))).isFalse();
  }

  @Test
  void shouldAcceptOnlyKilledNodeFirstAndActiveControllerLast() {
    assertThat(acceptsOrder(KILLED, FOLLOWER, ACTIVE_CONTROLLER)).isTrue();
    assertThat(acceptsOrder(FOLLOWER, KILLED, ACTIVE_CONTROLLER)).isFalse();
    assertThat(acceptsOrder(KILLED, ACTIVE_CONTROLLER, FOLLOWER)).isFalse();
  }

  @Test
  void shouldRejectStopBeforeKilledNodeIsReady() {
    var tooEarly = new Batch(Set.of(1), false, /* othersReady= */ false);

    assertThat(acceptsOrder(KILLED, tooEarly, ACTIVE_CONTROLLER)).isFalse();
  }

  @Test
  void shouldRejectMissingRepeatedOrConcurrentRestarts() {
    assertThat(acceptsOrder()).isFalse();
    assertThat(acceptsOrder(KILLED, ACTIVE_CONTROLLER)).isFalse();
    assertThat(acceptsOrder(KILLED, FOLLOWER, FOLLOWER, ACTIVE_CONTROLLER)).isFalse();
    assertThat(acceptsOrder(KILLED, new Batch(Set.of(1, 2), true, true))).isFalse();
  }

  private static boolean acceptsOrder(Batch... batches) {
    return DemoRoll.verifyOrder(List.of(batches), KILLED_ID).succeeded();
  }

  private static boolean acceptsPlan(int firstId, List<Integer> blockedIds) {
    var targets = new TreeMap<Integer, RequiredAction>();
    targets.put(firstId, new RequiredAction.None());
    var next =
        new RollDecision.Execute(
            Instant.EPOCH,
            List.of(),
            RollStage.NOT_RUNNING,
            targets,
            List.of(),
            List.of(),
            List.of());
    var reason = new BlockReason.InsufficientVoters(List.of(1, 2), 3);
    var blocked = blockedIds.stream().map(id -> new BlockedNode(id, reason)).toList();
    var plan = new RollPlan(next, List.of(), blocked, Optional.empty(), List.of());
    return DemoRoll.verifyPlan(plan, KILLED_ID).succeeded();
  }
}
