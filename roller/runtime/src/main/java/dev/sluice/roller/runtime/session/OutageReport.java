// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.session;

import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.Steps;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.journal.UnfinishedRoll;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.observe.PlatformStatuses;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Tells the operator which nodes to start when no broker responds.
 *
 * <p>Sluice does not start such a cluster. The controllers that start first decide which metadata
 * log survives, and without Kafka, Sluice cannot tell which of them still have their logs.
 *
 * @param statuses by node ID; lacks the nodes whose process status could not be read
 * @param history the history of the unfinished roll, if there is one
 */
record OutageReport(
    List<RollNode> nodes, Map<Integer, PlatformStatus> statuses, RollHistory history) {

  private static final String EMPTY_LOG_WARNING =
      "Warning: controllers with empty logs can outvote the others and erase the cluster's metadata. If a controller has lost its metadata log, start the intact controllers first. Then start the empty ones one at a time, each after the previous one has caught up.";

  /** Asks the platform and the journal. Contacts no Kafka node and changes nothing. */
  static OutageReport read(RollEnvironment environment, Optional<String> clusterId)
      throws IOException, InterruptedException {
    SessionConfig config = environment.config();
    try (var connection = environment.openPlatform()) {
      // Without a cluster ID there is no saved state, but the configuration may list the nodes.
      var components = connection.forCluster(clusterId.orElse("unknown"));
      List<RollNode> nodes = components.listKnownNodes();
      Map<Integer, PlatformStatus> statuses = Map.of();
      if (config.hasPlatform()) {
        statuses =
            PlatformStatuses.read(components.createPlatform(), nodes, config.observationTimeout());
      }
      Optional<UnfinishedRoll> roll = Optional.empty();
      if (clusterId.isPresent()) {
        roll = components.createStore().readUnfinishedRoll();
      }
      return new OutageReport(
          nodes, statuses, roll.map(UnfinishedRoll::history).orElse(RollHistory.EMPTY));
    }
  }

  /** Returns whether every broker is stopped, and the unfinished roll did not stop them all. */
  boolean brokersStoppedOutsideRoll() {
    List<RollNode> brokers = nodes.stream().filter(RollNode::isBroker).toList();
    return brokers.stream().allMatch(this::isStopped)
        && !brokers.stream().allMatch(this::isBeingChanged);
  }

  /** Appends the instructions to a connection error, if stopped nodes may explain that error. */
  String explain(String error) {
    if (enoughNodesRun()) {
      return error;
    }
    List<String> lines = new ArrayList<>();
    lines.add(error);
    lines.add(
        "Nothing was changed. If the cluster is down, start its nodes yourself in this order, and then run the same command again:");
    List<Integer> controllers = new ArrayList<>();
    List<Integer> brokers = new ArrayList<>();
    for (RollNode node : nodes) {
      if (isRunning(node)) {
        continue;
      }
      if (isController(node)) {
        controllers.add(node.id());
      } else {
        brokers.add(node.id());
      }
    }
    if (nodes.isEmpty()) {
      lines.add("  all controllers, then all brokers");
    }
    if (!controllers.isEmpty()) {
      lines.add("  controllers: " + PlannerMessageFormat.nodes(controllers));
    }
    if (!brokers.isEmpty()) {
      lines.add("  brokers: " + PlannerMessageFormat.nodes(brokers));
    }
    if (nodes.isEmpty() || !controllers.isEmpty()) {
      lines.add(EMPTY_LOG_WARNING);
    }
    for (RollNode node : nodes) {
      Steps steps = history.forNode(node.id()).change().steps();
      if (!steps.isEmpty() && steps.current() == MaintenanceStep.WHILE_STOPPED) {
        lines.add(
            "Warning: the whileStopped hook of node %d is unfinished and may still be running. If the cluster can run without that node, leave it stopped, and the roll will start it after the hook."
                .formatted(node.id()));
      }
    }
    return String.join("\n", lines);
  }

  /** With a broker and a quorum running, the network or the client settings are at fault. */
  private boolean enoughNodesRun() {
    List<RollNode> controllers = nodes.stream().filter(OutageReport::isController).toList();
    long runningControllers = controllers.stream().filter(this::isRunning).count();
    boolean quorumPossible = controllers.isEmpty() || runningControllers > controllers.size() / 2;
    return quorumPossible && nodes.stream().anyMatch(node -> node.isBroker() && isRunning(node));
  }

  private boolean isRunning(RollNode node) {
    PlatformStatus status = statuses.get(node.id());
    return status != null && status.isRunning();
  }

  private boolean isStopped(RollNode node) {
    PlatformStatus status = statuses.get(node.id());
    return status != null && status.isStopped();
  }

  private boolean isBeingChanged(RollNode node) {
    return history.forNode(node.id()).change().unaccepted().isPresent();
  }

  private static boolean isController(RollNode node) {
    return node.roles().contains(NodeRole.CONTROLLER);
  }
}
