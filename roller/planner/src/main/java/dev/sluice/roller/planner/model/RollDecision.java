// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.model;

import dev.sluice.roller.planner.change.RestartReason;
import dev.sluice.roller.planner.config.ConfigChange;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.PodStatus;
import dev.sluice.roller.planner.snapshot.ReplicaLag;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The next step of a roll and the reason for it. */
public sealed interface RollDecision {

  /** Returns the time of the snapshot on which the decision is based. */
  Instant time();

  /** Returns the assessment of every node, ordered by node ID. */
  List<NodeAssessment> nodes();

  /** Describes the decision in one line. */
  String message();

  /** A dead Kubernetes node often explains the rest of a message, so it comes first. */
  private static String describeUnreadyNodes(List<NodeAssessment> nodes) {
    return PodStatus.describeUnreadyNodes(
        nodes.stream().flatMap(node -> node.platform().stream()).toList());
  }

  /**
   * Appends the warning Events of up to two pods to a message.
   *
   * @param subjectIds the nodes that the message is about, besides those that are not ready
   */
  private static String quoteWarnings(
      String message, List<NodeAssessment> nodes, List<Integer> subjectIds) {
    String quotes =
        nodes.stream()
            .filter(node -> subjectIds.contains(node.nodeId()) || !node.isReady())
            .sorted(Comparator.comparing(node -> !subjectIds.contains(node.nodeId())))
            .flatMap(node -> node.pod().flatMap(PodStatus::latestWarning).stream())
            .distinct()
            .limit(2)
            .collect(Collectors.joining(" "));
    if (quotes.isEmpty()) {
      return message;
    }
    return message + (message.endsWith(".") ? " " : ". ") + quotes;
  }

  /** Returns {@link Done#otherHooks}, which only a complete roll can tell. */
  default List<String> otherHooks() {
    return List.of();
  }

  /**
   * The roll is complete.
   *
   * @param skippedNodes nodes that require an action but are excluded by the policy
   * @param waivers what the operator has accepted during the roll
   * @param otherHooks describes the nodes that an earlier run has restarted with other hooks
   */
  record Done(
      Instant time,
      List<NodeAssessment> nodes,
      List<BlockedNode> skippedNodes,
      List<String> waivers,
      List<String> otherHooks)
      implements RollDecision {
    public Done {
      nodes = List.copyOf(nodes);
      skippedNodes = List.copyOf(skippedNodes);
    }

    public Done(
        Instant time,
        List<NodeAssessment> nodes,
        List<BlockedNode> skippedNodes,
        List<String> waivers) {
      this(time, nodes, skippedNodes, waivers, List.of());
    }

    @Override
    public String message() {
      List<String> drift = NodeAssessment.configKeys(nodes, ConfigChange.Action.DRIFT);
      return "done"
          + BlockedNode.formatSuffix(skippedNodes)
          + (waivers.isEmpty() ? "" : "; accepted by a waiver: " + String.join("; ", waivers))
          + (drift.isEmpty()
              ? ""
              : "; dynamic config drift left unchanged: " + String.join(", ", drift));
    }
  }

  /** The roller must wait and observe the cluster again. */
  record Wait(Instant time, List<NodeAssessment> nodes, WaitReason reason) implements RollDecision {
    public Wait {
      nodes = List.copyOf(nodes);
    }

    @Override
    public String message() {
      return "waiting: " + cause();
    }

    /** Says what the roll waits for. */
    public String cause() {
      return describeUnreadyNodes(nodes) + quoteWarnings(reason.message(), nodes, List.of());
    }

    /** Returns the lag of the replicas whose catching up can unblock the roll. */
    public List<ReplicaLag> awaitedReplicas() {
      List<ReplicaLag> awaited = new ArrayList<>();
      boolean needsLargerIsr = reason instanceof WaitReason.ClusterDegraded;
      if (reason instanceof WaitReason.AllBlocked(List<BlockedNode> blocked)) {
        for (BlockedNode node : blocked) {
          needsLargerIsr |=
              !node.reason().examples().isEmpty()
                  || node.reason() instanceof BlockReason.LeaderLostFollowers;
          if (node.reason() instanceof BlockReason.ReassignmentInProgress(_, var lag)) {
            lag.ifPresent(awaited::add);
          }
        }
      }
      if (needsLargerIsr) {
        // A replica that falls ever further behind will never unblock the roll.
        for (NodeAssessment node : nodes) {
          node.checks().lag().filter(ReplicaLag::isShrinking).ifPresent(awaited::add);
        }
      }
      return awaited;
    }
  }

  /**
   * The roller must act on the target nodes concurrently.
   *
   * @param targets the actions by node ID; either restarts or a single reconfiguration
   * @param warnings the expected impact on availability
   * @param exempted the rule violations that the operator's exemptions allow
   * @param blocked the nodes that were passed over
   */
  record Execute(
      Instant time,
      List<NodeAssessment> nodes,
      RollStage stage,
      SortedMap<Integer, RequiredAction> targets,
      List<AvailabilityWarning> warnings,
      List<BlockedNode> exempted,
      List<BlockedNode> blocked)
      implements RollDecision {

    /**
     * Creates a batch.
     *
     * @throws IllegalArgumentException if there is no node
     */
    public Execute {
      nodes = List.copyOf(nodes);
      targets = Collections.unmodifiableSortedMap(new TreeMap<>(targets));
      warnings = List.copyOf(warnings);
      exempted = List.copyOf(exempted);
      blocked = List.copyOf(blocked);
      if (targets.isEmpty()) {
        throw new IllegalArgumentException("A batch requires at least one node");
      }
    }

    /** Returns a copy whose nodes get their baselines from a later observation. */
    public Execute withChecksFrom(ClusterSnapshot snapshot) {
      List<NodeAssessment> updated = new ArrayList<>();
      for (NodeAssessment node : nodes) {
        updated.add(node.withChecks(snapshot.node(node.nodeId()).checks()));
      }
      return new Execute(time, updated, stage, targets, warnings, exempted, blocked);
    }

    /** Returns whether the node restarts only because a broken node on its host needs that. */
    private boolean joinsBrokenNode(NodeAssessment node) {
      Optional<RestartReason.HostRestart> host = actionFor(node.nodeId()).hostRestart();
      if (stage.stopsHealthyNodes() || host.isEmpty()) {
        return false;
      }
      return nodes.stream()
          .anyMatch(
              other -> other.isBrokenByRoll() && host.get().nodeIds().contains(other.nodeId()));
    }

    /**
     * Returns whether the batch helps to repair a node that the roll broke, and touches no healthy
     * node on another host. That includes starting other nodes that are down, because the repair
     * may need them.
     */
    public boolean isRepair() {
      boolean repairDue = false;
      for (NodeAssessment node : nodes) {
        if (node.isBrokenByRoll()) {
          repairDue |= node.isDueForRepair();
        } else if (targets.containsKey(node.nodeId())
            && !node.isConfirmedDown()
            && !joinsBrokenNode(node)) {
          return false;
        }
      }
      return repairDue;
    }

    public List<Outage> outages() {
      List<Outage> outages = new ArrayList<>();
      for (AvailabilityWarning warning : warnings) {
        if (warning instanceof AvailabilityWarning.ExpectedOutage(Outage outage)) {
          outages.add(outage);
        }
      }
      return outages;
    }

    /**
     * Returns what this batch does to a node.
     *
     * @throws IllegalArgumentException if the node is not in this batch
     */
    public RequiredAction actionFor(int nodeId) {
      RequiredAction requiredAction = targets.get(nodeId);
      if (requiredAction == null) {
        throw new IllegalArgumentException(
            "Node " + nodeId + " is not in batch " + targets.keySet());
      }
      return requiredAction;
    }

    @Override
    public String message() {
      StringBuilder message = new StringBuilder(stage.describe(targets.values()));
      targets.forEach(
          (id, requiredAction) ->
              message.append("; node ").append(id).append(": ").append(requiredAction.message()));
      warnings.forEach(warning -> message.append("; ").append(warning.message()));
      exempted.forEach(
          exemption ->
              message
                  .append("; safety check bypassed by an exemption: ")
                  .append(exemption.message()));
      return message.toString();
    }
  }

  /**
   * The roll must stop until the operator intervenes.
   *
   * @param remedies the ways out. A waiver comes last, as the last resort.
   */
  record Halt(Instant time, List<NodeAssessment> nodes, HaltReason reason, List<Remedy> remedies)
      implements RollDecision {

    public Halt(Instant time, List<NodeAssessment> nodes, HaltReason reason) {
      this(time, nodes, reason, reason.remedies());
    }

    @Override
    public String message() {
      return (reason instanceof HaltReason.RolledBack ? "rolled back: " : "halted: ")
          + describeUnreadyNodes(nodes)
          + describeSharedCause()
          + quoteWarnings(reason.message(), nodes, reason.nodeIds());
    }

    /** What the failures of several nodes have in common is the first thing to look into. */
    private String describeSharedCause() {
      for (NodeAssessment node : nodes) {
        if (node.sharedCause().isPresent() && reason.nodeIds().contains(node.nodeId())) {
          return node.sharedCause().get() + "; ";
        }
      }
      return "";
    }
  }
}
