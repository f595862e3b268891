package dev.sluice.planner;

import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;

/** The reason why a roll is waiting. */
public sealed interface WaitReason {

  String sentence();

  /** Returns whether the wait counts toward the blocked timeout. */
  default boolean blocks() {
    return this instanceof EverythingBlocked;
  }

  /** Restarted nodes are not ready yet. */
  record AwaitingReturn(List<NodeAssessment> servers) implements WaitReason {
    public AwaitingReturn {
      servers = List.copyOf(servers);
    }

    @Override
    public String sentence() {
      return "waiting for "
          + servers.stream()
              .map(each -> "server " + each.server() + ", " + each.condition().sentence())
              .collect(Collectors.joining("; "));
    }
  }

  /** All required actions are blocked. */
  record EverythingBlocked(List<BlockedNode> blocked) implements WaitReason {
    public EverythingBlocked {
      blocked = List.copyOf(blocked);
    }

    @Override
    public String sentence() {
      return "nothing may be done now" + BlockedNode.said(blocked);
    }
  }

  /** No maintenance window is open. */
  record OutOfWindow(Instant nextOpening) implements WaitReason {
    @Override
    public String sentence() {
      return "no maintenance window is open; the next opens at " + nextOpening;
    }
  }

  /** Another tool or operator is restarting nodes of this cluster. */
  record AnotherRoll(String who) implements WaitReason {
    @Override
    public String sentence() {
      return "another roll is under way: " + who;
    }
  }
}
