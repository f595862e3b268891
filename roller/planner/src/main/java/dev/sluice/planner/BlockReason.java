package dev.sluice.planner;

import java.util.List;
import java.util.stream.Collectors;

/** Why a server that needs something is not acted upon now. */
public sealed interface BlockReason {

  /** The rule that forbids it. */
  SafetyRule rule();

  /** One clause that follows the server's name. */
  String sentence();

  /**
   * Partitions would have too few in sync.
   *
   * @param named some of them, at most {@link PartitionSafety#NAMED_MAX}
   * @param count all of them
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

  /** It may be the last to know what partitions below their minimum have acknowledged (KIP-966). */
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

  /** Without it too few voters would be caught up. */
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

  /** Nothing is restarted while nobody knows whether there is an active controller. */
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

  /** Every controller says that there is none. */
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

  /** The active controller goes last of all controllers: every change of it costs. */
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

  /** Nobody knows what its partitions need. */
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

  /** The ground moves. */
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

  /** Its platform would not let it be restarted. */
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

  /** Its own condition forbids it. */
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

  /** What it needs is not known. */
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

  /** A change was made and has not had its time to show. */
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

  /** What was planned for it no longer fits what it is. */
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

  /** Each may go, and no longer all together. */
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

  /** A person froze it. */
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
