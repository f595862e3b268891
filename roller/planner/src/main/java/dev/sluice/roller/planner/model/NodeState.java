// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.model;

import dev.sluice.roller.planner.change.Check;
import dev.sluice.roller.planner.change.Progress;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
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
      case Stopping(boolean exited, _) -> exited ? "stopped" : "stopping";
      case Starting _ -> "starting";
      case Recovering _ -> "recovering";
      case NotReady _ -> "not_ready";
      case CatchingUp _ -> "catching_up";
      case Faulty _ -> "faulty";
      case Ready _ -> "ready";
    };
  }

  /** Returns whether the safety checks can rely on the node's replicas and vote. */
  default boolean isServing() {
    return switch (this) {
      case Ready _, CatchingUp _, Faulty _ -> true;
      case Unknown _, NotRunning _, Stopping _, Starting _, Recovering _, NotReady _ -> false;
    };
  }

  /** Returns how far the node is on its way to being ready. */
  default Progress.Milestone milestone() {
    return switch (this) {
      case Unknown _, NotRunning _, Stopping _, NotReady _, Ready _ -> Progress.Milestone.NONE;
      case Starting _ -> Progress.Milestone.STARTING;
      case Recovering(RecoveryEvidence evidence, _) -> evidence.milestone();
      case Faulty _ -> Progress.Milestone.of(Check.REGISTRATION, 0);
      case CatchingUp(Check check, _, long remaining) -> Progress.Milestone.of(check, remaining);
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
          : "not running (since " + PlannerMessageFormat.time(since) + "): " + reason;
    }
  }

  /**
   * The node is shutting down, or has exited so recently that it may be about to start again.
   *
   * @param since when the process exited, or else when it started
   */
  record Stopping(boolean exited, Instant since) implements NodeState {
    @Override
    public String message() {
      return exited
          ? "stopped (since "
              + PlannerMessageFormat.time(since)
              + "); left alone until startupTimeout has passed"
          : "shutting down";
    }
  }

  /**
   * The node is starting and the startup timeout has not expired.
   *
   * @param platformReason what the platform reports, such as earlier crashes; may be empty
   */
  record Starting(Instant since, String platformReason) implements NodeState {

    @Override
    public String message() {
      return "starting (since "
          + PlannerMessageFormat.time(since)
          + ")"
          + (platformReason.isEmpty() ? "" : "; " + platformReason);
    }
  }

  /**
   * The node is loading its logs, which takes long after an unclean shutdown.
   *
   * @param stalledFor the time without progress, if it has reached the recovery stall timeout
   */
  record Recovering(RecoveryEvidence evidence, Optional<Duration> stalledFor) implements NodeState {
    @Override
    public String message() {
      return "recovering: %s%s"
          .formatted(
              evidence.message(),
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
      return "not ready and not in log recovery: "
          + reason
          + " (started "
          + PlannerMessageFormat.time(since)
          + ")";
    }
  }

  /**
   * The node responds to requests but has not fully rejoined the cluster.
   *
   * @param check the first check that it does not pass
   * @param condition what it is waiting for, as a clause
   * @param remaining the partitions, replicas or seconds that are left
   */
  record CatchingUp(Check check, String condition, long remaining) implements NodeState {
    @Override
    public String message() {
      boolean hasCaughtUp =
          check == Check.FOLLOWERS
              || check == Check.REPLICATION
              || check.compareTo(Check.READY_TIME) >= 0;
      return hasCaughtUp ? condition : "catching up: " + condition;
    }
  }

  /**
   * A changed node runs, but has a defect that waiting does not resolve.
   *
   * @param defect a clause that starts with "it" or "its"
   */
  record Faulty(String defect) implements NodeState {
    @Override
    public String message() {
      return "faulty: " + defect;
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
