// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.model;

import dev.sluice.roller.planner.snapshot.OtherRoll;
import dev.sluice.roller.planner.snapshot.ReplicaLag;
import java.util.List;
import java.util.Optional;

/** The reason why a node's required action cannot be taken now. */
public sealed interface BlockReason {

  /** Returns the rule that blocks the action. */
  SafetyRule rule();

  /** Returns a clause to print after the node's name. */
  String message();

  /**
   * Returns a sample of the partitions that block the action; empty if the cause is no partition.
   */
  default List<PartitionIsrStatus> examples() {
    return List.of();
  }

  /**
   * The restart would leave partitions with too few in-sync replicas.
   *
   * @param examples a sample of the partitions
   * @param count the total number of affected partitions
   */
  record InsufficientIsr(List<PartitionIsrStatus> examples, int count) implements BlockReason {
    public InsufficientIsr {
      examples = List.copyOf(examples);
    }

    @Override
    public SafetyRule rule() {
      return SafetyRule.MIN_ISR;
    }

    @Override
    public String message() {
      return "is needed to maintain min ISR for " + formatPartitions(examples, count);
    }
  }

  /** The node may hold the only complete log of a partition that is below min ISR (KIP-966). */
  record EligibleLeaderReplica(List<PartitionIsrStatus> examples, int count)
      implements BlockReason {
    public EligibleLeaderReplica {
      examples = List.copyOf(examples);
    }

    @Override
    public SafetyRule rule() {
      return SafetyRule.ELIGIBLE_LEADER;
    }

    @Override
    public String message() {
      return "is an eligible leader replica and may hold the only complete log of "
          + formatPartitions(examples, count);
    }
  }

  /**
   * The start could make the node the leader of partitions whose records it lacks.
   *
   * @param bestCopyIds the brokers that led the partitions last
   */
  record BestCopyFirst(Obstacle obstacle, List<Integer> bestCopyIds, PartitionSet partitions)
      implements BlockReason {

    /** Why the partitions have no leader yet. */
    public enum Obstacle {
      NOT_BACK_YET,
      CANNOT_BE_STARTED,
      OPPOSITE_ORDERS,
      MAY_BE_EMPTY,
      UNKNOWN
    }

    public BestCopyFirst {
      bestCopyIds = List.copyOf(bestCopyIds);
    }

    @Override
    public SafetyRule rule() {
      return SafetyRule.ELIGIBLE_LEADER;
    }

    @Override
    public String message() {
      return describeRisk() + ". " + offerExemptionFromStartOrder();
    }

    /** Returns the risk and the safe order, in a clause to print after the node's name. */
    public String describeRisk() {
      String best = PlannerMessageFormat.nodes(bestCopyIds);
      String advice =
          switch (obstacle) {
            case NOT_BACK_YET -> "The last leader (%s) must be back first".formatted(best);
            case CANNOT_BE_STARTED ->
                "This roll cannot bring the last leader back, so start %s first, or repair it"
                    .formatted(best);
            case OPPOSITE_ORDERS ->
                "The last leader (%s) cannot start first either, because other partitions need the opposite order. Set unclean.leader.election.enable=false on these topics until all brokers are back"
                    .formatted(best);
            case MAY_BE_EMPTY ->
                "The last leader (%s) may come back empty, so start the broker with the longest log yourself"
                    .formatted(best);
            case UNKNOWN ->
                "Kafka does not name the last leader, so start the broker with the longest log yourself";
          };
      return "could lose records of %s by starting now, because Kafka would elect it without them. %s"
          .formatted(partitions.describe(), advice);
    }
  }

  /** It is unknown whether another broker must start first. */
  record StartOrderUnknown(String reason) implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.ELIGIBLE_LEADER;
    }

    @Override
    public String message() {
      return "is not started until the partitions can be described (%s), because another broker may have to start first. If all brokers are down, start them yourself, beginning with the one that stopped last. %s"
          .formatted(reason, offerExemptionFromStartOrder());
    }
  }

  /** The restart would cause an outage, which the policy forbids. */
  record OutageForbidden(Outage outage) implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.OUTAGE;
    }

    @Override
    public String message() {
      return "cannot stop without an outage: " + outage.message();
    }
  }

  /** The restart would leave too few caught-up voters. */
  record InsufficientVoters(List<Integer> caughtUpVoters, int voterCount) implements BlockReason {
    public InsufficientVoters {
      caughtUpVoters = List.copyOf(caughtUpVoters);
    }

    @Override
    public SafetyRule rule() {
      return SafetyRule.QUORUM;
    }

    @Override
    public String message() {
      if (caughtUpVoters.size() == voterCount) {
        return "is needed by the quorum: stopping these nodes together would leave fewer than %d of the %d voters"
            .formatted(voterCount / 2 + 1, voterCount);
      }
      return "is needed by the quorum: of %d voters only %s are caught up and healthy"
          .formatted(voterCount, PlannerMessageFormat.set(caughtUpVoters));
    }
  }

  /** The restart would load a static voter set with which the quorum can fail or split. */
  record UnsafeVoterChange(List<Integer> current, List<Integer> desired) implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.QUORUM;
    }

    @Override
    public String message() {
      return "would change controller.quorum.voters from %s to %s. Add or remove one voter at a time, start a new voter first, and keep a majority of the new voters running"
          .formatted(PlannerMessageFormat.set(current), PlannerMessageFormat.set(desired));
    }
  }

  /** Controllers with empty logs can elect one of them, and the others then truncate theirs. */
  record MetadataLogUnknown() implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.METADATA_LOG;
    }

    @Override
    public String message() {
      return "is one of a majority of controllers that are down. Start them yourself (on Kubernetes, delete their pods). Controllers with empty logs can erase the metadata, so start the intact ones first, and then any empty ones one at a time";
    }
  }

  /** Another roller could stop a node at the same time. */
  record LockNotHeld(String reason) implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.PLATFORM;
    }

    @Override
    public String message() {
      return "is blocked until this roller holds the lock: " + reason;
    }
  }

  /** A roll keeps a script or a drain from stopping the node. */
  record HeldByRoll(OtherRoll roll) implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.PLATFORM;
    }

    @Override
    public String message() {
      return "must wait, because " + roll.description();
    }
  }

  /** It is unknown whether there is an active controller. */
  record QuorumUnknown(String reason) implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.QUORUM;
    }

    @Override
    public String message() {
      return "is blocked until the metadata quorum can be described: " + reason;
    }
  }

  /** Every controller reports that the quorum has no leader. */
  record QuorumLost() implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.QUORUM;
    }

    @Override
    public String message() {
      return "is blocked because the metadata quorum has no leader";
    }
  }

  /** The active controller restarts after the other controllers, to avoid repeated elections. */
  record OtherControllersPending(List<Integer> controllerIds) implements BlockReason {
    public OtherControllersPending {
      controllerIds = List.copyOf(controllerIds);
    }

    @Override
    public SafetyRule rule() {
      return SafetyRule.QUORUM;
    }

    @Override
    public String message() {
      return "is the active controller and must restart after controllers "
          + PlannerMessageFormat.set(controllerIds);
    }
  }

  /** The partitions could not be described. */
  record PartitionsUnknown(String reason) implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.MIN_ISR;
    }

    @Override
    public String message() {
      return "is blocked until its partitions can be described: " + reason;
    }
  }

  /** The broker may host partitions that are missing from the observation. */
  record IncompleteVisibility(String reason) implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.VISIBILITY;
    }

    @Override
    public String message() {
      return "may host partitions that cannot be checked: " + reason;
    }
  }

  /**
   * A partition reassignment involves the node.
   *
   * @param partition one such partition
   * @param lag how much all reassignments of the cluster have left to copy, if that is known
   */
  record ReassignmentInProgress(String partition, Optional<ReplicaLag> lag) implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.REASSIGNMENT;
    }

    @Override
    public String message() {
      String clause = "takes part in the reassignment of " + partition;
      if (lag.isEmpty()) {
        return clause;
      }
      String records = PlannerMessageFormat.count(lag.get().records(), "record");
      return "%s (all reassignments: %s left to copy, %s)"
          .formatted(clause, records, PlannerMessageFormat.timeLeft(lag.get()));
    }
  }

  /** The reassignments could not be listed. */
  record ReassignmentsUnknown(String reason) implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.REASSIGNMENT;
    }

    @Override
    public String message() {
      return "is blocked until the partition reassignments can be listed: " + reason;
    }
  }

  /** The platform would reject the restart. */
  record ForbiddenByPlatform(String reason) implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.PLATFORM;
    }

    @Override
    public String message() {
      return "cannot be restarted: " + reason;
    }
  }

  /** Kubernetes cannot run the node's pod, or could not schedule a new one. */
  record WaitsForKubernetes(String reason) implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.PLATFORM;
    }

    @Override
    public String message() {
      return "cannot be restarted: " + reason;
    }
  }

  /** The node's own state does not allow the action. */
  record UnsafeState(NodeState state) implements BlockReason {
    /** Returns the reason if the node's own state does not allow it to be stopped. */
    public static Optional<BlockReason> of(NodeAssessment node) {
      return switch (node.state()) {
        case NodeState.Ready _, NodeState.NotReady _, NodeState.NotRunning _, NodeState.Faulty _ ->
            Optional.empty();
        case NodeState.CatchingUp _ when node.needsRepair() -> Optional.empty();
        case NodeState.Unknown _,
            NodeState.Stopping _,
            NodeState.Starting _,
            NodeState.Recovering _,
            NodeState.CatchingUp _ ->
            Optional.of(new UnsafeState(node.state()));
      };
    }

    @Override
    public SafetyRule rule() {
      return switch (state) {
        case NodeState.Unknown _ -> SafetyRule.UNKNOWN;
        case NodeState.Recovering _ -> SafetyRule.RECOVERING;
        case NodeState.Stopping _, NodeState.Starting _, NodeState.CatchingUp _ ->
            SafetyRule.STARTING;
        case NodeState.Faulty _, NodeState.NotRunning _, NodeState.NotReady _, NodeState.Ready _ ->
            throw new IllegalArgumentException("State does not block actions: " + state);
      };
    }

    @Override
    public String message() {
      return "is " + state.message();
    }
  }

  /** It is unknown whether the node requires an action. */
  record RequiredActionUnknown(String reason) implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.UNKNOWN;
    }

    @Override
    public String message() {
      return "could not be checked for pending changes: " + reason;
    }
  }

  /** The effect of an action cannot be checked without the configuration of the given node. */
  record ConfigUnknown(int nodeId, String reason) implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.UNKNOWN;
    }

    @Override
    public String message() {
      return "is blocked until the configuration of node %d can be checked: %s"
          .formatted(nodeId, reason);
    }
  }

  /** A change to the node could not be verified, because a check does not work before it. */
  record Unverifiable(String reason) implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.UNKNOWN;
    }

    @Override
    public String message() {
      return "is blocked until a change can be verified: " + reason;
    }
  }

  /**
   * A pod has got its revision outside the roll, and has not shown that the revision works.
   *
   * @param failed whether the pod fails a check, rather than awaiting one
   */
  record UncheckedPod(String problem, boolean failed) implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.UNKNOWN;
    }

    @Override
    public String message() {
      return "is blocked because " + problem;
    }
  }

  /** A restart would lose records, because the node's storage is ephemeral. */
  record OnlyCopy() implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.PLATFORM;
    }

    @Override
    public String message() {
      return "has ephemeral storage and holds the only copy of a partition or of the metadata; add replicas first";
    }
  }

  /** A dynamic config update has not had time to take effect. */
  record ReconfigurationInProgress() implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.STARTING;
    }

    @Override
    public String message() {
      return "is applying a dynamic config update";
    }
  }

  /** The planned action no longer matches the latest observation. */
  record StaleDecision(RollStage plannedStage) implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.STARTING;
    }

    @Override
    public String message() {
      return "changed state after the decision to " + plannedStage.description();
    }
  }

  /** The brokers of the batch may share partitions that cannot be described. */
  record UnsafeBatch() implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.MIN_ISR;
    }

    @Override
    public String message() {
      return "may share hidden partitions with the rest of its batch";
    }
  }

  /** The node must stop together with another node on its host, which cannot stop now. */
  record SharedHost(int otherId) implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.PLATFORM;
    }

    @Override
    public String message() {
      return "shares its host with node " + otherId + ", which must stop with it and is blocked";
    }
  }

  /** Without the boot ID of a node, it is unknown which nodes a reboot or a hook takes down. */
  record HostUnknown(int unknownId) implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.PLATFORM;
    }

    @Override
    public String message() {
      return "is blocked until the status of node %d shows a boot ID, because Sluice cannot tell otherwise which host that node is on (if Sluice knows no host for it, set one under 'nodes')"
          .formatted(unknownId);
    }
  }

  /**
   * The node's host shows that a restart would do harm, until the operator has acted.
   *
   * @param problem a clause, and whole sentences with the way out but without the last full stop
   */
  record RefusedForHost(String problem) implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.PLATFORM;
    }

    @Override
    public String message() {
      return "cannot be restarted: " + problem;
    }
  }

  /** The unit and the properties file that the node would start with are unknown for now. */
  record HostUnreadable(String reason) implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.UNKNOWN;
    }

    @Override
    public String message() {
      return "is blocked until its unit and its properties file can be read: " + reason;
    }
  }

  /** The cluster cannot spare another node on the host, which a faulty stop could take down. */
  record HostNeeded(BlockedNode neighbor) implements BlockReason {
    @Override
    public SafetyRule rule() {
      return neighbor.reason().rule();
    }

    @Override
    public List<PartitionIsrStatus> examples() {
      return neighbor.reason().examples();
    }

    @Override
    public String message() {
      return "shares its host with node %d, which its stop might take down, and which %s"
          .formatted(neighbor.nodeId(), neighbor.reason().message());
    }
  }

  /**
   * Services that stopped with the node have yet to run again.
   *
   * @param message names the services
   */
  record ServicesStopped(String message) implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.PLATFORM;
    }
  }

  /** The change may keep followers from fetching, although the leader has passed its checks. */
  record LeaderLostFollowers(int leaderId, FollowerStatus followers) implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.MIN_ISR;
    }

    @Override
    public String message() {
      return "is blocked because node %d was already changed, and %s"
          .formatted(leaderId, followers.describe());
    }
  }

  /** The operator excluded the node from the roll. */
  record Skipped() implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.SKIPPED;
    }

    @Override
    public String message() {
      return "is excluded from the roll";
    }
  }

  private static String offerExemptionFromStartOrder() {
    return "An exemption from the rule 'eligible-leader' in policy.exemptions starts this node anyway, and an unclean election then deletes the acknowledged records that it lacks";
  }

  private static String formatPartitions(List<PartitionIsrStatus> examples, int count) {
    List<String> messages = examples.stream().map(PartitionIsrStatus::message).toList();
    return PlannerMessageFormat.firstOf(messages, "; ", messages.size(), count);
  }
}
