package dev.sluice.planner.model;

import java.util.List;

/**
 * Harm that occurred during a roll and was not announced. It halts the roll after the current
 * batch, even if it has passed by then.
 *
 * @param nodeIds the nodes that were restarting
 */
public record Incident(Type type, List<Integer> nodeIds, String message) {
  /** What happened. */
  public enum Type {
    OFFLINE,
    UNDER_MIN_ISR,
    QUORUM_LOST,
    UNCLEAN_SHUTDOWN,
    CANARY_ERRORS
  }

  public Incident {
    nodeIds = List.copyOf(nodeIds);
  }
}
