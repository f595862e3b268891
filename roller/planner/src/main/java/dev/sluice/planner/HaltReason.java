package dev.sluice.planner;

import java.time.Duration;
import java.util.List;

/** Why to stop. */
public sealed interface HaltReason {

  String sentence();

  /** A server acted upon is not back in time: no second one is risked. */
  record DidNotComeBack(int server, NodeState condition, Duration withoutProgress)
      implements HaltReason {
    @Override
    public String sentence() {
      return "server %d did not come back after its restart: no progress for %s; it is %s"
          .formatted(server, PlanFormat.duration(withoutProgress), condition.sentence());
    }
  }

  /** The very reason of a restart is there again after it. */
  record Loop(int server, RestartReason reason) implements HaltReason {
    @Override
    public String sentence() {
      return "restarting server %d did not change it: it still %s"
          .formatted(server, reason.sentence());
    }
  }

  /** It was restarted often enough for one kind of reason. */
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

  /** A server is down and a restart would not change what it runs: others may go the same way. */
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

  /** Something is needed, nothing was allowed, and nothing changed. */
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
