// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static dev.sluice.roller.planner.MockCluster.replicas;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.NodeEvent;
import dev.sluice.roller.planner.change.StepResult;
import dev.sluice.roller.planner.config.ConfigOperation;
import dev.sluice.roller.planner.config.ConfigUpdateMode;
import dev.sluice.roller.planner.journal.HealthHistory;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.Incident;
import dev.sluice.roller.planner.policy.RollPolicy;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests the answers to "why was this node not restarted?". */
class DecisionExplainerTest {

  private static final ConfigOperation UPDATE =
      new ConfigOperation.Set("compression.type", ConfigUpdateMode.PER_BROKER, "gzip", false);

  private final MockCluster cluster =
      MockCluster.create()
          .brokers(1, 2, 3)
          .controllers(7, 8, 9)
          .activeController(9)
          .topic("a", 2, replicas(1, 2, 3), 1, 2, 3);

  @Test
  void shouldFollowBrokerThroughRoll() {
    cluster.outdated(1, 2, 3, 7);

    var roll = RollTestDriver.run(cluster, RollPolicy.DEFAULT.withMaxParallel(2));

    assertThat(roll.explanations)
        .containsSubsequence(
            "Node 3 waits, because the roll must first restart a controller",
            "Node 3 waits for node 7 to be done",
            "Node 3 is not in the next batch, because the first broker tries the change alone",
            "Node 3 is not in the next batch, because its partitions may not be able to spare it together with that batch",
            "Node 3 has yet to pass its checks, and is healthy, and watched for another 10s",
            "Node 3 is done");
  }

  @Test
  void shouldExplainNodesOutsideBatch() {
    cluster.outdated(1, 2, 3);

    var roll = RollTestDriver.begin(cluster, RollPolicy.DEFAULT.withSkippedNodes(Set.of(3)));

    assertThat(roll.explanations.getFirst()).startsWith("Node 1 is in the next batch (restart: ");
    assertThat(roll.explanations)
        .contains(
            "Node 2 is not in the next batch, because maxParallel is 1",
            "Node 3 is excluded from the roll",
            "Node 7 needs no restart: no request is pending for it, and no change was detected");
  }

  @Test
  void shouldNameBlockingRuleAndThenHalt() {
    var roll = RollTestDriver.run(cluster.outdated(1).shrinkIsr("a", 3));

    assertThat(roll.explanations.getFirst()).startsWith("Node 1 is needed to maintain min ISR");
    assertThat(roll.explanations)
        .anyMatch(line -> line.startsWith("Node 1 is left alone, because the roll has halted"));
  }

  @Test
  void shouldNameConcurrentRoll() {
    cluster.outdated(1).concurrentRoll("Ansible");

    assertThat(explain(RollHistory.EMPTY))
        .contains("Node 1 waits, because another roll may be in progress: Ansible");
  }

  @Test
  void shouldDeferHealthyNodeAfterIncident() {
    cluster.outdated(1, 2).pendingUpdates(3, UPDATE).notReady(1);
    var incident = new Incident(Incident.Type.OFFLINE, List.of(), "a test", cluster.now);
    var health = new HealthHistory(Optional.empty(), Optional.empty(), List.of(incident));

    assertThat(explain(RollHistory.EMPTY.withHealth(health)))
        .contains(
            "Node 2 waits, because only broken nodes are changed until the incidents are waived");
  }

  @Test
  void shouldDeferToRepair() {
    var roll = RollTestDriver.run(cluster.outdated(1, 2).neverReadyAgain(1));
    assertThat(roll.explanations).anyMatch(line -> line.startsWith("Node 1 did not become ready"));

    assertThat(explain(roll.history.afterRetry()))
        .contains("Node 2 waits, because node 1 must be repaired first");
  }

  @Test
  void shouldDeferToIncompleteUpdate() {
    cluster.outdated(1).pendingUpdates(2, UPDATE).rejectsConfigUpdates(2);

    assertThat(RollTestDriver.run(cluster).explanations)
        .containsSubsequence(
            "Node 1 waits, because the config update of node 2 must be retried first",
            "Node 1 waits, because node 2 must restart first, after an incomplete config update");
  }

  @Test
  void shouldDeferToMaintenanceThatHasBegun() {
    cluster.outdated(1, 2);
    var steps = List.of(MaintenanceStep.BEFORE_STOP, MaintenanceStep.RESTART);
    RollHistory inHook = RollHistory.EMPTY.after(2, new NodeEvent.HookBegan(cluster.now, steps));
    assertThat(explain(inHook)).contains("Node 2 waits for its beforeStop hook");

    var hookEnded = new NodeEvent.StepEnded(cluster.now, new StepResult.Succeeded());

    assertThat(explain(inHook.after(2, hookEnded)))
        .contains("Node 1 waits, because the maintenance of node 2 must end first");
  }

  private List<String> explain(RollHistory history) {
    var roll = new RollTestDriver(cluster, RollPolicy.DEFAULT, history);
    roll.step();
    return roll.explanations;
  }
}
