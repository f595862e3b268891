// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.model;

import dev.sluice.roller.planner.change.MaintenanceStep;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The reason why a roll is waiting. */
public sealed interface WaitReason {

  String message();

  /** Returns whether the wait counts toward the blocked timeout. */
  default boolean isBlocked() {
    return this instanceof AllBlocked || this instanceof ClusterDegraded;
  }

  /** Restarted nodes are not ready yet. */
  record RestartInProgress(List<NodeAssessment> nodes) implements WaitReason {
    public RestartInProgress {
      nodes = List.copyOf(nodes);
    }

    @Override
    public String message() {
      var message = new StringJoiner("; ", "restart in progress: ", "");
      for (NodeAssessment node : nodes) {
        String status = node.isReady() ? "has not stopped yet" : "is " + node.stateMessage();
        message.add("node " + node.nodeId() + " " + status);
      }
      if (hasPodThatFailsToStart()) {
        message.add("if your change is the cause, you can undo it without waiting for a halt");
      }
      return message.toString();
    }

    public boolean hasPodThatFailsToStart() {
      return nodes.stream()
          .anyMatch(node -> node.pod().isPresent() && node.state() instanceof NodeState.NotRunning);
    }
  }

  /**
   * Nodes are in the given maintenance steps.
   *
   * @param unsafe the nodes that still serve, and that a running command can no longer stop safely
   * @param heldStarts the stopped nodes whose start command waits for another broker
   */
  record MaintenanceInProgress(
      SortedMap<Integer, MaintenanceStep> steps,
      List<BlockedNode> unsafe,
      List<BlockedNode> heldStarts)
      implements WaitReason {
    public MaintenanceInProgress {
      steps = Collections.unmodifiableSortedMap(new TreeMap<>(steps));
      unsafe = List.copyOf(unsafe);
      heldStarts = List.copyOf(heldStarts);
    }

    /** Returns a warning if a running command is about to stop a node unsafely. */
    public Optional<String> warning() {
      if (unsafe.isEmpty()) {
        return Optional.empty();
      }
      return Optional.of(
          "the stop or restart command is already running, but stopping is no longer safe%s. Kill that command if it has not stopped the node yet"
              .formatted(BlockedNode.formatSuffix(unsafe)));
    }

    @Override
    public String message() {
      return steps.entrySet().stream()
              .map(entry -> entry.getValue().description() + " of node " + entry.getKey())
              .collect(Collectors.joining(", "))
          + BlockedNode.formatSuffix(heldStarts)
          + warning().map(warning -> "; " + warning).orElse("");
    }
  }

  /** All required actions are blocked. */
  record AllBlocked(List<BlockedNode> blocked) implements WaitReason {
    public AllBlocked {
      blocked = List.copyOf(blocked);
    }

    @Override
    public String message() {
      return "all remaining actions are blocked" + BlockedNode.formatSuffix(blocked);
    }
  }

  /** A drain, a cordon or a failed Kubernetes node holds up the roll. This wait has no timeout. */
  record WaitsForKubernetes(String message) implements WaitReason {}

  /** No maintenance window is open. */
  record OutOfWindow(Instant nextOpening) implements WaitReason {
    @Override
    public String message() {
      return "no maintenance window is open; the next opens at " + nextOpening;
    }
  }

  /** The operator has paused the roll. */
  record Paused(String howToResume) implements WaitReason {
    @Override
    public String message() {
      return "the roll is paused. " + howToResume;
    }
  }

  /** Another tool or operator is restarting nodes of this cluster. */
  record ConcurrentRoll(String owner) implements WaitReason {
    @Override
    public String message() {
      return "another roll may be in progress: " + owner;
    }
  }

  /**
   * All actions are done, but a selected node is not ready, or the cluster is less healthy than
   * before.
   */
  record ClusterDegraded(List<String> problems) implements WaitReason {
    @Override
    public String message() {
      return "all nodes are done, but " + String.join("; ", problems);
    }
  }
}
