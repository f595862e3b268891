// SPDX-License-Identifier: Apache-2.0
package dev.sluice.tools.demo;

import dev.sluice.app.cli.roller.RollProgressPrinter;
import dev.sluice.app.cli.roller.RollTable;
import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.roller.ConfiguredRollEnvironment;
import dev.sluice.app.roller.config.RollConfig;
import dev.sluice.app.roller.config.RollConfigLoader;
import dev.sluice.app.roller.config.RollConfigLoader.Result.Accepted;
import dev.sluice.app.roller.config.RollConfigLoader.Result.Rejected;
import dev.sluice.localcluster.ProcessStatus;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollPlan;
import dev.sluice.roller.planner.model.RollStage;
import dev.sluice.roller.planner.model.SafetyRule;
import dev.sluice.roller.runtime.model.RollOutcome;
import dev.sluice.roller.runtime.session.CompositeRollListener;
import dev.sluice.roller.runtime.session.RollOptions;
import dev.sluice.roller.runtime.session.RollSession;
import dev.sluice.roller.runtime.status.RollStatusTracker;
import dev.sluice.tools.demo.RestartOrderRecorder.Batch;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Demo steps that plan and run a roll of a Kafka cluster in which one node has been killed. */
final class DemoRoll {

  private static final String REASON = "OS patch";
  private static final RollOptions OPTIONS = RollOptions.of(Optional.of(REASON), Set.of());

  private DemoRoll() {}

  /** Succeeds if the plan starts the killed node first, and blocks the other nodes. */
  static DemoStep.Result plan(DemoEnvironment env) throws InterruptedException {
    int killedId = killedNodeId(env);
    try (var session = openSession(env, "plan")) {
      var plan = session.runner().preview().plan(OPTIONS);
      var lines = new ArrayList<String>();
      lines.add("Next: " + plan.nextDecision().message());
      for (BlockedNode node : plan.blocked()) {
        lines.add("blocked: " + node.message());
      }
      return verifyPlan(plan, killedId).withObservations(lines);
    } catch (IOException e) {
      return DemoStep.Result.failure(String.valueOf(e.getMessage()));
    }
  }

  static DemoStep.Result verifyPlan(RollPlan plan, int killedId) {
    boolean startsKilledNode =
        plan.nextDecision() instanceof RollDecision.Execute next
            && next.stage() == RollStage.NOT_RUNNING
            && next.targets().keySet().equals(Set.of(killedId));
    if (!startsKilledNode) {
      return DemoStep.Result.failure("The plan does not start node " + killedId + " first");
    }
    var neededByQuorum = new HashSet<Integer>();
    for (BlockedNode node : plan.blocked()) {
      if (node.reason().rule() == SafetyRule.QUORUM) {
        neededByQuorum.add(node.nodeId());
      }
    }
    if (neededByQuorum.size() != Playground.NODE_COUNT - 1) {
      return DemoStep.Result.failure(
          "The plan would let a running node stop, although the quorum needs it");
    }
    return DemoStep.Result.success("no other node may stop until node " + killedId + " is back");
  }

  /** Succeeds if the roll finishes in a safe order, and no partition drops below its min ISR. */
  static DemoStep.Result run(DemoEnvironment env) throws InterruptedException {
    int killedId = killedNodeId(env);
    try (var session = openSession(env, "run")) {
      var tracker = new RollStatusTracker();
      var order = new RestartOrderRecorder(killedId);
      var progress = new RollProgressPrinter(env.progressTerminal(), false);
      var listener = new CompositeRollListener(List.of(tracker, order, progress));
      var outcome = session.runner().run(OPTIONS, listener, env::printDetail, (_, _, _) -> {});
      var report = tracker.status().orElseThrow().report();
      RollTable.formatSummary(outcome, report).forEach(env::printDetail);
      if (!(outcome instanceof RollOutcome.Finished)) {
        return DemoStep.Result.failure(outcome.message());
      }
      if (!report.underMinIsr().isEmpty()) {
        return DemoStep.Result.failure(
            "Partitions dropped below min.insync.replicas: " + report.underMinIsr());
      }
      var states = String.join(" -> ", order.killedNodeStates());
      return verifyOrder(order.batches(), killedId)
          .withObservations(
              List.of(
                  "The roller saw node %d as: %s".formatted(killedId, states),
                  "It saw no partition below min.insync.replicas."));
    } catch (IOException e) {
      return DemoStep.Result.failure(String.valueOf(e.getMessage()));
    }
  }

  static DemoStep.Result verifyOrder(List<Batch> batches, int killedId) {
    if (!restartsEachNodeOnceAndAlone(batches)) {
      return DemoStep.Result.failure("The nodes did not restart once and alone: " + batches);
    }
    if (!batches.getFirst().nodeIds().contains(killedId)) {
      return DemoStep.Result.failure("Node " + killedId + " did not start first: " + batches);
    }
    for (Batch batch : batches.subList(1, batches.size())) {
      if (!batch.othersReady()) {
        return DemoStep.Result.failure("A node stopped while another was not ready: " + batches);
      }
    }
    var controllerBatches = batches.stream().filter(Batch::includesActiveController).toList();
    if (!controllerBatches.equals(List.of(batches.getLast()))) {
      return DemoStep.Result.failure("The active controller did not restart last: " + batches);
    }
    return DemoStep.Result.success(
        "node %d was ready before another node stopped, and the active controller came last"
            .formatted(killedId));
  }

  private static boolean restartsEachNodeOnceAndAlone(List<Batch> batches) {
    var restartedIds = new HashSet<Integer>();
    for (Batch batch : batches) {
      if (batch.nodeIds().size() != 1 || !restartedIds.addAll(batch.nodeIds())) {
        return false;
      }
    }
    return restartedIds.size() == Playground.NODE_COUNT;
  }

  private static int killedNodeId(DemoEnvironment env) {
    for (ProcessStatus status : env.kafka().statuses()) {
      if (!status.alive()) {
        return status.id();
      }
    }
    throw new IllegalStateException("No Kafka node has been killed");
  }

  private static RollSession openSession(DemoEnvironment env, String command)
      throws IOException, InterruptedException {
    var file = PlaygroundRollConfigWriter.write(env.kafka());
    env.printDetail("$ sluice roll %s -c %s --reason '%s'".formatted(command, file, REASON));
    return ConfiguredRollEnvironment.openSession(loadConfig(file));
  }

  private static RollConfig loadConfig(Path file) {
    var result = new RollConfigLoader(ConfigSchema.loadRoll(), _ -> Optional.empty()).load(file);
    return switch (result) {
      case Accepted(var config, _) -> config;
      case Rejected(var issues) ->
          throw new IllegalStateException("Invalid roll configuration: " + issues);
    };
  }
}
