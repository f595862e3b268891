package dev.sluice.planner;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** The state of a node, with the observations that support it. */
public sealed interface NodeState {

  /** Describes the state in a clause that omits the node's name. */
  String sentence();

  /** Returns the name used in tables, metrics and JSON. */
  default String name() {
    return switch (this) {
      case Unknown _ -> "Unknown";
      case NotRunning _ -> "NotRunning";
      case Starting _ -> "Starting";
      case Recovering _ -> "Recovering";
      case NotReady _ -> "NotReady";
      case CatchingUp _ -> "CatchingUp";
      case Steady _ -> "Steady";
    };
  }

  /** Returns whether the safety checks can rely on the node's replicas and vote. */
  default boolean counts() {
    return switch (this) {
      case Steady _, CatchingUp _ -> true;
      case Unknown _, NotRunning _, Starting _, Recovering _, NotReady _ -> false;
    };
  }

  /** The node could not be observed. This is never a reason to restart it. */
  record Unknown(String why) implements NodeState {
    @Override
    public String sentence() {
      return "unknown: " + why;
    }
  }

  /** The node has no process and is not expected to start. */
  record NotRunning(String why, Instant since) implements NodeState {
    @Override
    public String sentence() {
      return "not running since " + since + ": " + why;
    }
  }

  /** The node is starting and the startup timeout has not expired. */
  record Starting(Instant since) implements NodeState {
    @Override
    public String sentence() {
      return "starting since " + since;
    }
  }

  /**
   * The node is in log recovery after an unclean shutdown.
   *
   * @param stalledFor the time without progress, if it has reached the recovery stall timeout
   */
  record Recovering(int logs, int segments, Optional<Duration> stalledFor) implements NodeState {
    @Override
    public String sentence() {
      return "recovering: %d logs and %d segments left%s"
          .formatted(
              logs,
              segments,
              stalledFor
                  .map(d -> ", stalled: no progress for " + PlanFormat.duration(d))
                  .orElse(""));
    }
  }

  /**
   * The node is running but not serving after the startup timeout, and is known not to be in log
   * recovery.
   */
  record NotReady(String why, Instant since) implements NodeState {
    @Override
    public String sentence() {
      return "not ready, and not recovering: " + why + " (started " + since + ")";
    }
  }

  /**
   * The node responds to requests but has not fully rejoined the cluster.
   *
   * @param fenced whether the broker is fenced
   * @param lacking the number of ISRs that the node has yet to rejoin, or {@link #LACKING_UNKNOWN}
   * @param settledSince when the node became healthy, if only the minimum ready time remains
   */
  record CatchingUp(boolean fenced, int lacking, Optional<Instant> settledSince)
      implements NodeState {

    /** Indicates that the partitions could not be described. */
    public static final int LACKING_UNKNOWN = -1;

    @Override
    public String sentence() {
      if (fenced) {
        return "catching up: still fenced";
      }
      if (lacking == LACKING_UNKNOWN) {
        return "catching up: its partitions are not known";
      }
      return settledSince
          .map(since -> "catching up: all well since " + since + ", being watched")
          .orElse(
              "catching up: not yet back in the in-sync sets of "
                  + PlanFormat.count(lacking, "partition"));
    }
  }

  /** The node has been serving for at least the minimum ready time. */
  record Steady() implements NodeState {
    @Override
    public String sentence() {
      return "steady";
    }
  }
}
