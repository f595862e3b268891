// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.roller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.console.Terminal;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.RestartReason;
import dev.sluice.roller.planner.config.ConfigChange;
import dev.sluice.roller.planner.config.ConfigDiff;
import dev.sluice.roller.planner.config.CurrentConfigEntry.Source;
import dev.sluice.roller.planner.config.DynamicConfigSupport;
import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.FollowerStatus;
import dev.sluice.roller.planner.model.Incident;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.model.PartitionIsrStatus;
import dev.sluice.roller.planner.model.RequiredAction;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollPlan;
import dev.sluice.roller.planner.model.RollStage;
import dev.sluice.roller.planner.model.WaitReason;
import dev.sluice.roller.planner.snapshot.NodeChecks;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.ServerInfo;
import dev.sluice.roller.runtime.model.CanaryStats;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.model.RollOutcome;
import dev.sluice.roller.runtime.status.RollReport;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class RollTableTest {
  @Test
  void shouldExplainEmptyPlanAndMarkUnselectedNodes() {
    var done =
        new RollDecision.Done(
            Instant.EPOCH, List.of(readyNode(1), readyNode(2)), List.of(), List.of());

    assertThat(
            RollTable.format(
                new RollPlan(done, List.of(), List.of(), Optional.empty(), List.of()), List.of()))
        .contains(
            "1     broker  4.4      ready  no action required",
            "2     broker  -        ready  not selected",
            "Next: nothing to do");
  }

  @Test
  void shouldPrintDetailsOfStateBelowTable() {
    var reason =
        "cannot read the process status: " + "ssh: connection timed out; ".repeat(6).strip();
    var unknown =
        node(2, true, new NodeState.Unknown(reason), new RequiredAction.Undetermined(reason));

    assertThat(RollTable.format(List.of(readyNode(1), unknown)))
        .containsExactly(
            "NODE  ROLES   VERSION  STATE    ACTION",
            "1     broker  4.4      ready    no action required",
            "2     broker  -        unknown  cannot tell whether a restart is needed",
            "  node 2: in an unknown state: " + reason);
  }

  @Test
  void shouldPrintLongActionBelowTable() {
    var keys = List.of("log.dirs", "listeners", "advertised.listeners", "broker.rack");
    var restart = new RequiredAction.Restart(List.of(new RestartReason.StaticConfigChanged(keys)));

    assertThat(RollTable.format(List.of(node(2, true, new NodeState.Ready(), restart))))
        .containsExactly(
            "NODE  ROLES   VERSION  STATE  ACTION",
            "2     broker  -        ready  restart",
            "  node 2: " + restart.message());
  }

  @Test
  void shouldWarnOnceAboutUnknownKeyInPlanAndRun() {
    var change =
        new ConfigChange(
            "num.io.thread",
            "num.io.thread",
            ConfigChange.Action.RESTART,
            Source.STATIC,
            Source.STATIC,
            null,
            null,
            null,
            Optional.empty(),
            true);
    var diff =
        new ConfigDiff(
            List.of(),
            List.of(),
            List.of(change),
            Set.of(),
            Map.of(),
            List.of(),
            Optional.empty(),
            true,
            List.of(),
            List.of(),
            DynamicConfigSupport.WITH_LOG_DEFAULTS,
            Optional.empty());
    var node =
        new NodeAssessment(
            1,
            Set.of(NodeRole.BROKER),
            true,
            new NodeState.Ready(),
            new RequiredAction.None(),
            Optional.of(diff),
            Optional.empty(),
            0,
            false,
            false,
            new NodeChange.Untouched(),
            ServerInfo.UNKNOWN,
            NodeChecks.NONE,
            Optional.empty(),
            FollowerStatus.IN_SYNC);
    var output = new StringWriter();
    var printer =
        new RollProgressPrinter(
            new Terminal(new PrintWriter(output), new PrintWriter(output), false), false);
    var batch =
        new RollDecision.Execute(
            Instant.EPOCH,
            List.of(node),
            RollStage.BROKER,
            new TreeMap<>(
                Map.of(
                    1,
                    new RequiredAction.Restart(
                        List.of(new RestartReason.StaticConfigChanged(List.of(change.key())))))),
            List.of(),
            List.of(),
            List.of());

    printer.onBatchStarted(batch);
    printer.onBatchStarted(batch);

    var warning = "Kafka does not know the key num.io.thread";
    assertThat(String.join("\n", RollTable.formatConfigChanges(List.of(node, node))))
        .containsOnlyOnce(warning);
    assertThat(output.toString()).containsOnlyOnce(warning);
  }

  @Test
  void shouldListBlockedNodeOnceWithOnePartitionPerLine() {
    var partition =
        new PartitionIsrStatus("a", 0, List.of(1, 2), List.of(1), 1, 0, new TreeMap<>());
    var blocked =
        List.of(new BlockedNode(1, new BlockReason.InsufficientIsr(List.of(partition), 9)));
    var wait = new RollDecision.Wait(Instant.EPOCH, List.of(), new WaitReason.AllBlocked(blocked));

    for (var planBlocked : List.of(blocked, List.<BlockedNode>of())) {
      assertThat(
              RollTable.format(
                  new RollPlan(wait, List.of(), planBlocked, Optional.empty(), List.of()),
                  List.of()))
          .endsWith(
              "Next: wait, because all remaining actions are blocked",
              "  blocked: node 1 is needed to maintain min ISR for 9 partitions, including:",
              "    a-0 (ISR {1}, replicas {1, 2}, min ISR 1)");
    }
  }

  @Test
  void shouldListPartitionsOnceForNodesThatWaitForSameReplica() {
    var blocked = List.of(blockedBy(1, 8), blockedBy(2, 8), blockedBy(3, 9));
    var wait = new RollDecision.Wait(Instant.EPOCH, List.of(), new WaitReason.AllBlocked(blocked));
    var plan = new RollPlan(wait, List.of(), blocked, Optional.empty(), List.of());

    assertThat(RollTable.format(plan, List.of()))
        .endsWith(
            "  blocked: node 1 is needed to maintain min ISR for 1 partition:",
            "    a-1 (ISR {1}, replicas {1, 8}, min ISR 1)",
            "    node 8 is recovering",
            "  blocked: node 2 is needed to maintain min ISR for 1 partition, for the same reason as node 1",
            "  blocked: node 3 is needed to maintain min ISR for 1 partition:",
            "    a-3 (ISR {3}, replicas {3, 9}, min ISR 1)",
            "    node 9 is recovering");
  }

  private static BlockedNode blockedBy(int nodeId, int recoveringId) {
    var unavailable = new TreeMap<>(Map.of(recoveringId, "recovering"));
    var partition =
        new PartitionIsrStatus(
            "a", nodeId, List.of(nodeId, recoveringId), List.of(nodeId), 1, 0, unavailable);
    return new BlockedNode(nodeId, new BlockReason.InsufficientIsr(List.of(partition), 1));
  }

  @Test
  void shouldExplainSmallBatchOnlyWithBrokersOfItsRack() {
    var nodes = List.of(inRack(1, "a"), inRack(2, "b"), inRack(3, "a"), inRack(4, "a"));

    assertThat(conflictsOfFirstNode(nodes))
        .containsExactly(
            "node 3 cannot join this batch because of 1 partition: a {3}",
            "node 4 cannot join this batch because of 1 partition: a {4}");
  }

  @Test
  void shouldExplainSmallBatchWithOneBrokerIfThereAreNoRacks() {
    assertThat(conflictsOfFirstNode(List.of()))
        .containsExactly("node 2 cannot join this batch because of 1 partition: a {2}");
  }

  private static List<String> conflictsOfFirstNode(List<RollNode> nodes) {
    var conflicts = new ArrayList<RollPlan.BatchConflict>();
    for (int id : List.of(2, 3, 4)) {
      conflicts.add(new RollPlan.BatchConflict(id, new TreeMap<>(Map.of("a", List.of(id))), 1));
    }
    var targets = new TreeMap<Integer, RequiredAction>(Map.of(1, new RequiredAction.None()));
    var step = new RollPlan.Step(RollStage.BROKER, targets, conflicts, List.of());
    var done = new RollDecision.Done(Instant.EPOCH, List.of(), List.of(), List.of());
    var plan = new RollPlan(done, List.of(step), List.of(), Optional.empty(), List.of());
    return RollTable.format(plan, nodes).stream()
        .filter(line -> line.contains("cannot join"))
        .map(String::strip)
        .toList();
  }

  private static RollNode inRack(int id, String rack) {
    return new RollNode(id, Set.of(NodeRole.BROKER), Optional.empty()).withRack(Optional.of(rack));
  }

  @Test
  void shouldNameOptionThatShortensRoll() {
    var done = new RollDecision.Done(Instant.EPOCH, List.of(), List.of(), List.of());
    var hint = Optional.of(new RollPlan.ParallelismHint(2, 6, 3));

    assertThat(
            RollTable.format(new RollPlan(done, List.of(), List.of(), hint, List.of()), List.of())
                .getLast())
        .startsWith("With --max-parallel 2, the 6 brokers restart in 3 batches instead of 6.");
  }

  @Test
  void shouldListCanaryResultsOfEachBatchBelowBaseline() {
    var action = new RollReport.NodeAction(1, "restart", Optional.empty(), Optional.empty());
    var batch =
        new RollReport.Batch(
            Instant.EPOCH,
            RollStage.BROKER,
            List.of(action),
            List.of(),
            Optional.of(new CanaryStats(90, 2, Duration.ofMillis(4_200))));

    assertThat(
            RollTable.formatCanary(
                report(batch, Optional.of(new CanaryStats(12, 0, Duration.ofMillis(9))))))
        .containsExactly(
            "CANARY            ROUND TRIPS  ERRORS  LONGEST PAUSE",
            "baseline          12           0       9ms",
            "batch 1 (node 1)  90           2       4200ms");
    assertThat(RollTable.formatCanary(report(batch, Optional.empty()))).isEmpty();
  }

  @Test
  void shouldMentionUnrelatedOutageInSummary() {
    var batch =
        new RollReport.Batch(
            Instant.EPOCH, RollStage.BROKER, List.of(), List.of(), Optional.empty());
    var outage = new Incident(Incident.Type.OFFLINE, List.of(4), "a-0 went offline", Instant.EPOCH);
    var done = new RollDecision.Done(Instant.EPOCH, List.of(), List.of(), List.of());

    assertThat(
            RollTable.formatSummary(
                new RollOutcome.Finished(done), report(batch, Optional.empty(), outage)))
        .containsExactly(
            "1 batch in 0ms. The cluster had trouble that this roll did not cause.",
            "Not caused by this roll: a-0 went offline",
            "done");
  }

  private static RollReport report(
      RollReport.Batch batch, Optional<CanaryStats> baseline, Incident... unrelatedTrouble) {
    return new RollReport(
        Instant.EPOCH,
        Instant.EPOCH,
        List.of(batch),
        Map.of(),
        List.of(),
        Duration.ZERO,
        baseline,
        Map.of(),
        List.of(unrelatedTrouble));
  }

  static NodeAssessment readyNode(int id) {
    return node(id, id == 1, new NodeState.Ready(), new RequiredAction.None());
  }

  private static NodeAssessment node(
      int id, boolean selected, NodeState state, RequiredAction action) {
    return new NodeAssessment(
        id,
        Set.of(NodeRole.BROKER),
        selected,
        state,
        action,
        Optional.empty(),
        Optional.empty(),
        0,
        false,
        false,
        new NodeChange.Untouched(),
        new ServerInfo(Optional.of("4.4").filter(_ -> id == 1), Observed.missing("not observed")),
        NodeChecks.NONE,
        Optional.empty(),
        FollowerStatus.IN_SYNC);
  }
}
