package dev.sluice.planner;

import java.time.Duration;
import java.util.List;

/** The reason why a roll halted. */
public sealed interface HaltReason {

  String sentence();

  /** A restarted node stopped making progress before it became ready. */
  record DidNotComeBack(int server, NodeState condition, Duration withoutProgress)
      implements HaltReason {
    @Override
    public String sentence() {
      return "server %d did not come back after its restart: no progress for %s; it is %s"
          .formatted(server, PlanFormat.duration(withoutProgress), condition.sentence());
    }
  }

  /** The reason for a restart is still present after the restart. */
  record Loop(int server, RestartReason reason) implements HaltReason {
    @Override
    public String sentence() {
      return "restarting server %d did not change it: it still %s"
          .formatted(server, reason.sentence());
    }
  }

  /** A node reached the restart limit for one kind of reason. */
  record TooManyRestarts(int server, RestartReason reason, int restarts) implements HaltReason {
    @Override
    public String sentence() {
      return "server %d was restarted %d times for one reason, and no more: it %s"
          .formatted(server, restarts, reason.sentence());
    }
  }

  /** The principal is not authorized to read what the safety checks need. */
  record MissingAcls(List<String> acls) implements HaltReason {
    public MissingAcls {
      acls = List.copyOf(acls);
    }

    @Override
    public String sentence() {
      return "cannot verify that the roll is safe because the Kafka principal lacks these ACLs: "
          + String.join("; ", acls)
          + ". Grant them and remove any matching DENY ACL.";
    }
  }

  /**
   * A node is down although it is up to date, so other nodes may also fail if they are restarted.
   */
  record DownAndCurrent(int server, NodeState condition) implements HaltReason {
    @Override
    public String sentence() {
      return "server %d is %s, and starts from what is desired already; restarting others might lead them the same way"
          .formatted(server, condition.sentence());
    }
  }

  /** A node's configuration keeps diverging although each update took effect. */
  record TooManyReconfigurations(int server, List<String> keys, int attempts)
      implements HaltReason {
    public TooManyReconfigurations {
      keys = List.copyOf(keys);
    }

    @Override
    public String sentence() {
      return "Node %d was reconfigured %d times and differs again in %s. Check whether another tool is changing its configuration."
          .formatted(server, attempts, String.join(", ", keys));
    }
  }

  /** A config change lacks the operator's approval or cannot be applied as requested. */
  record ConfigRejected(String sentence) implements HaltReason {}

  /** All required actions were blocked, and no node made progress within the timeout. */
  record NothingMoved(Duration waited, List<BlockedNode> blocked) implements HaltReason {
    public NothingMoved {
      blocked = List.copyOf(blocked);
    }

    @Override
    public String sentence() {
      return "nothing moved for " + PlanFormat.duration(waited) + BlockedNode.said(blocked);
    }
  }
}
