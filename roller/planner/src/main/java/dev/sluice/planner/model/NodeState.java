package dev.sluice.planner.model;

import dev.sluice.planner.snapshot.PlatformStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** The state of a node, with the observations that support it. */
public sealed interface NodeState {

  /** Describes the state in a clause that omits the node's name. */
  String message();

  /** Returns the name used in tables, metrics and JSON. */
  default String label() {
    return switch (this) {
      case Unknown _ -> "unknown";
      case NotRunning _ -> "not_running";
      case Starting _ -> "starting";
      case Recovering _ -> "recovering";
      case NotReady _ -> "not_ready";
      case CatchingUp _ -> "catching_up";
      case Ready _ -> "ready";
    };
  }

  /** Returns whether the safety checks can rely on the node's replicas and vote. */
  default boolean isServing() {
    return switch (this) {
      case Ready _, CatchingUp _ -> true;
      case Unknown _, NotRunning _, Starting _, Recovering _, NotReady _ -> false;
    };
  }

  /** The node could not be observed. This is never a reason to restart it. */
  record Unknown(String reason) implements NodeState {
    @Override
    public String message() {
      return "in an unknown state: " + reason;
    }
  }

  /** The node has no process and is not expected to start. */
  record NotRunning(String reason, Instant since) implements NodeState {
    @Override
    public String message() {
      return since.equals(PlatformStatus.UNKNOWN_SINCE)
          ? "not running: " + reason
          : "not running (since " + since + "): " + reason;
    }
  }

  /** The node is starting and the startup timeout has not expired. */
  record Starting(Instant since) implements NodeState {
    @Override
    public String message() {
      return "starting (since " + since + ")";
    }
  }

  /**
   * The node is in log recovery after an unclean shutdown.
   *
   * @param stalledFor the time without progress, if it has reached the recovery stall timeout
   */
  record Recovering(int remainingLogs, int remainingSegments, Optional<Duration> stalledFor)
      implements NodeState {
    @Override
    public String message() {
      return "recovering: %s and %s left%s"
          .formatted(
              PlannerMessageFormat.count(remainingLogs, "log"),
              PlannerMessageFormat.count(remainingSegments, "segment"),
              stalledFor
                  .map(
                      duration ->
                          ", stalled: no progress for " + PlannerMessageFormat.duration(duration))
                  .orElse(""));
    }
  }

  /**
   * The node is running but not serving after the startup timeout, and is known not to be in log
   * recovery.
   */
  record NotReady(String reason, Instant since) implements NodeState {
    @Override
    public String message() {
      return "not ready and not in log recovery: " + reason + " (started " + since + ")";
    }
  }

  /**
   * The node responds to requests but has not fully rejoined the cluster.
   *
   * @param fenced whether the broker is fenced
   * @param outOfSyncCount the number of ISRs that the node has yet to rejoin, or {@link
   *     #UNKNOWN_COUNT}
   * @param healthySince when the node became healthy, if only the minimum ready time remains
   */
  record CatchingUp(boolean fenced, int outOfSyncCount, Optional<Instant> healthySince)
      implements NodeState {

    /** Indicates that the partitions could not be described. */
    public static final int UNKNOWN_COUNT = -1;

    @Override
    public String message() {
      if (fenced) {
        return "catching up: still fenced";
      }
      if (outOfSyncCount == UNKNOWN_COUNT) {
        return "catching up: ISR membership unknown";
      }
      return healthySince
          .map(since -> "catching up: healthy since " + since + ", waiting for minReadyTime")
          .orElse(
              "catching up: not yet in the ISR of "
                  + PlannerMessageFormat.count(outOfSyncCount, "partition"));
    }
  }

  /** The node has been serving for at least the minimum ready time. */
  record Ready() implements NodeState {
    @Override
    public String message() {
      return "ready";
    }
  }
}
