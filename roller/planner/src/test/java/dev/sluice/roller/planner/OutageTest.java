// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static dev.sluice.roller.planner.MockCluster.replicas;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.Outage;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollPlan;
import dev.sluice.roller.planner.model.SafetyRule;
import dev.sluice.roller.planner.policy.Exemption;
import dev.sluice.roller.planner.policy.RollPolicy;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class OutageTest {

  private static final RollPolicy FORBID = RollPolicy.DEFAULT.withOutagesForbidden();
  private static final Outage OFFLINE = new Outage(Outage.Type.OFFLINE, List.of("single-0"), 1);
  private static final Outage UNDER_MIN_ISR =
      new Outage(Outage.Type.UNDER_MIN_ISR, List.of("pair-0"), 1);

  private final MockCluster cluster =
      MockCluster.create()
          .brokers(1, 2)
          .topic("single", 1, replicas(2), 2)
          .topic("pair", 2, replicas(1, 2), 1, 2);

  @Test
  void shouldListOutagesOfEveryStepAndKeepReplicatedPartitionOnline() {
    RollHistory history = cluster.controllers(7).allOutdated().passFirstBroker();
    var plan = Planner.plan(cluster.snapshot(), history, RollPolicy.DEFAULT.withMaxParallel(2));

    assertThat(plan.isBlocked()).isFalse();
    assertThat(plan.steps())
        .extracting(RollPlan.Step::outages)
        .containsExactly(
            List.of(new Outage(Outage.Type.QUORUM, List.of(), 0)),
            List.of(UNDER_MIN_ISR),
            List.of(OFFLINE, UNDER_MIN_ISR));
  }

  @Test
  void shouldHaltBeforeAnyRestartIfOutagesAreForbidden() {
    var roll = RollTestDriver.run(cluster.controllers(7, 8, 9).allOutdated(), FORBID);

    assertThat(roll.decisions).hasSize(1);
    assertThat(roll.lastMessage()).contains("outages are forbidden", "single-0", "pair-0");
  }

  @Test
  void shouldReportExemptOutage() {
    var policy = TestPolicies.withExemptions(FORBID, Set.of(new Exemption(1, SafetyRule.OUTAGE)));
    var roll = RollTestDriver.run(cluster.outdated(1), policy);

    assertThat(roll.isDone()).isTrue();
    assertThat(roll.actions.getFirst().exempted()).hasSize(1);
    assertThat(roll.actions.getFirst().outages()).containsExactly(UNDER_MIN_ISR);
    assertThat(Planner.checkStop(Set.of(1), cluster.snapshot(), policy).isSafe()).isTrue();
    assertThat(Planner.checkStop(Set.of(2), cluster.snapshot(), policy).permanentError())
        .containsInstanceOf(HaltReason.OutageForbidden.class);
  }

  @Test
  void shouldDropBatchIfOutageAppearsAfterDecision() {
    var batch =
        (RollDecision.Execute)
            Planner.decide(cluster.brokers(3).outdated(3).snapshot(), RollHistory.EMPTY, FORBID);
    cluster.topic("new", 1, replicas(3), 3);

    assertThat(Planner.recheck(batch, cluster.snapshot(), RollHistory.EMPTY, FORBID)).hasSize(1);
  }

  @Test
  void shouldDecideAgainToAnnounceOutageThatAppearsAfterDecision() {
    RollPolicy policy = RollPolicy.DEFAULT;
    var batch =
        (RollDecision.Execute)
            Planner.decide(cluster.outdated(1).snapshot(), RollHistory.EMPTY, policy);
    cluster.topic("new", 1, replicas(1), 1);

    assertThat(Planner.recheck(batch, cluster.snapshot(), RollHistory.EMPTY, policy)).hasSize(1);
  }
}
