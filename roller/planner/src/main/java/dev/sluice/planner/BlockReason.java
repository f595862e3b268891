package dev.sluice.planner;

import java.util.List;
import java.util.stream.Collectors;

/** The reason why a node's required action cannot be taken now. */
public sealed interface BlockReason {

  /** Returns the rule that blocks the action. */
  SafetyRule rule();

  /** Returns a clause to print after the node's name. */
  String sentence();

  /**
   * The restart would leave partitions with too few in-sync replicas.
   *
   * @param named a sample of the partitions
   * @param count the total number of affected partitions
   */
  record PartitionsTooThin(List<PartitionIsrStatus> named, int count) implements BlockReason {
    public PartitionsTooThin {
      named = List.copyOf(named);
    }

    @Override
    public SafetyRule rule() {
      return SafetyRule.PARTITION_MINIMUM;
    }

    @Override
    public String sentence() {
      return "is needed by " + list(named, count);
    }
  }

  /** The node may hold the only complete log of a partition that is below min ISR (KIP-966). */
  record MayBeLastLeader(List<PartitionIsrStatus> named, int count) implements BlockReason {
    public MayBeLastLeader {
      named = List.copyOf(named);
    }

    @Override
    public SafetyRule rule() {
      return SafetyRule.ELIGIBLE_LEADER;
    }

    @Override
    public String sentence() {
      return "is an eligible leader of " + list(named, count);
    }
  }

  /** The restart would leave too few caught-up voters. */
  record QuorumTooThin(List<Integer> caughtUp, int voters) implements BlockReason {
    public QuorumTooThin {
      caughtUp = List.copyOf(caughtUp);
    }

    @Override
    public SafetyRule rule() {
      return SafetyRule.QUORUM;
    }

    @Override
    public String sentence() {
      return "is needed by the quorum: of %d voters only %s are caught up and well"
          .formatted(voters, PlanFormat.set(caughtUp));
    }
  }

  /** It is unknown whether there is an active controller. */
  record QuorumUnknown(String why) implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.QUORUM;
    }

    @Override
    public String sentence() {
      return "waits until the metadata quorum can be seen: " + why;
    }
  }

  /** Every controller reports that the quorum has no leader. */
  record QuorumLost() implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.QUORUM;
    }

    @Override
    public String sentence() {
      return "waits for an active controller: every controller says that there is none";
    }
  }

  /** The active controller restarts after the other controllers, to avoid repeated elections. */
  record ActiveGoesLast(List<Integer> others) implements BlockReason {
    public ActiveGoesLast {
      others = List.copyOf(others);
    }

    @Override
    public SafetyRule rule() {
      return SafetyRule.QUORUM;
    }

    @Override
    public String sentence() {
      return "is the active controller and goes after " + PlanFormat.set(others);
    }
  }

  /** The partitions could not be described. */
  record PartitionsUnknown(String why) implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.PARTITION_MINIMUM;
    }

    @Override
    public String sentence() {
      return "waits until its partitions can be seen: " + why;
    }
  }

  /** The broker may host partitions that are missing from the observation. */
  record IncompleteVisibility(String reason) implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.VISIBILITY;
    }

    @Override
    public String sentence() {
      return "may host partitions that cannot be checked: " + reason;
    }
  }

  /** A partition reassignment involves the node, or reassignments could not be listed. */
  record BeingReassigned(String what) implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.REASSIGNMENT;
    }

    @Override
    public String sentence() {
      return "waits for reassignments: " + what;
    }
  }

  /** The platform would reject the restart. */
  record ForbiddenByPlatform(String why) implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.PLATFORM;
    }

    @Override
    public String sentence() {
      return "may not be restarted: " + why;
    }
  }

  /** The node's own state does not allow the action. */
  record InCondition(NodeState condition) implements BlockReason {
    @Override
    public SafetyRule rule() {
      return switch (condition) {
        case NodeState.Unknown _ -> SafetyRule.UNKNOWN;
        case NodeState.Recovering _ -> SafetyRule.RECOVERING;
        case NodeState.Starting _, NodeState.CatchingUp _ -> SafetyRule.UNSETTLED;
        case NodeState.NotRunning _, NodeState.NotReady _, NodeState.Steady _ ->
            throw new IllegalArgumentException(
                "expected a condition that forbids to act, found " + condition);
      };
    }

    @Override
    public String sentence() {
      return "is " + condition.sentence();
    }
  }

  /** It is unknown whether the node requires an action. */
  record NeedUnknown(String why) implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.UNKNOWN;
    }

    @Override
    public String sentence() {
      return "may need something: " + why;
    }
  }

  /** The effect of an action cannot be checked without the configuration of the given node. */
  record ConfigUnknown(int nodeId, String reason) implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.UNKNOWN;
    }

    @Override
    public String sentence() {
      return "is blocked until the configuration of node %d can be checked: %s"
          .formatted(nodeId, reason);
    }
  }

  /** A dynamic config update has not had time to take effect. */
  record ChangeUnderWay() implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.UNSETTLED;
    }

    @Override
    public String sentence() {
      return "is applying a dynamic config update";
    }
  }

  /** The planned action no longer matches the latest observation. */
  record SomethingElseNow(RollStage planned) implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.UNSETTLED;
    }

    @Override
    public String sentence() {
      return "has changed since it was planned to " + planned.sentence();
    }
  }

  /** The nodes of the batch can restart individually, but no longer together. */
  record NotTogether() implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.PARTITION_MINIMUM;
    }

    @Override
    public String sentence() {
      return "may no longer go together with the others of its batch";
    }
  }

  /** The operator excluded the node from the roll. */
  record Frozen() implements BlockReason {
    @Override
    public SafetyRule rule() {
      return SafetyRule.FROZEN;
    }

    @Override
    public String sentence() {
      return "is frozen by policy";
    }
  }

  private static String list(List<PartitionIsrStatus> named, int count) {
    String some =
        named.stream().map(PartitionIsrStatus::sentence).collect(Collectors.joining("; "));
    return count > named.size() ? some + "; and " + (count - named.size()) + " more" : some;
  }
}
