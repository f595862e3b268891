package dev.sluice.planner.journal;

import dev.sluice.planner.change.MaintenanceStep;
import dev.sluice.planner.change.Restart;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * How far a node has come through its maintenance steps. Every new value is journaled.
 *
 * @param remaining the current step and those after it; empty once the maintenance is complete
 * @param status the status of the current step
 * @param since when the step entered this status; identifies the run of a command
 * @param restart the node's state before it was stopped; empty until a stop is attempted
 * @param message describes the latest transition
 * @param rollbackCause how the node failed, if these are the steps of its rollback
 */
public record NodeMaintenance(
    int nodeId,
    List<MaintenanceStep> remaining,
    Status status,
    Instant since,
    Optional<Restart> restart,
    String message,
    Optional<String> rollbackCause) {

  /** The status of a step. The names are journaled. */
  public enum Status {
    PENDING,
    RUNNING,
    FAILED
  }

  public NodeMaintenance {
    remaining = List.copyOf(remaining);
  }

  public boolean isComplete() {
    return remaining.isEmpty();
  }

  /** Returns the current step of an unfinished maintenance. */
  public MaintenanceStep step() {
    return remaining.getFirst();
  }

  public boolean isRunning() {
    return status == Status.RUNNING;
  }

  public boolean isFailed() {
    return status == Status.FAILED;
  }

  /** Returns whether the current step must wait for a batch that passes the safety checks. */
  public boolean awaitsBatch() {
    return !isRunning() && remaining.stream().anyMatch(MaintenanceStep::stopsNode);
  }

  /** Returns whether the node is being rolled back and has yet to be stopped for that. */
  public boolean awaitsRollback() {
    return rollbackCause.isPresent()
        && !isComplete()
        && (step() == MaintenanceStep.ROLLBACK || awaitsBatch());
  }

  /** Returns whether no stop was attempted and no hook is running. */
  public boolean canBeAbandoned() {
    return awaitsBatch() && restart.isEmpty();
  }

  /** Returns whether the node is meant to be down, so that restart timeouts do not apply. */
  public boolean expectsDowntime() {
    return !isComplete()
        && switch (step()) {
          case STOP, RESTART -> isRunning();
          case WHILE_STOPPED, START -> true;
          case ROLLBACK, BEFORE_STOP, AWAIT_READY, AFTER_READY -> false;
        };
  }

  /** Returns whether ending the roll now would abandon a command or leave the node down. */
  public boolean isActive() {
    return isRunning() || (expectsDowntime() && !isFailed());
  }

  public NodeMaintenance started(Instant now) {
    return with(remaining, Status.RUNNING, now, "started");
  }

  public NodeMaintenance pending(Instant now) {
    return with(remaining, Status.PENDING, now, "is pending");
  }

  public NodeMaintenance failed(Instant now, String reason) {
    return with(remaining, Status.FAILED, now, reason);
  }

  public NodeMaintenance advanced(Instant now, String outcome) {
    return with(remaining.subList(1, remaining.size()), Status.PENDING, now, outcome);
  }

  /** Returns a copy that repeats an earlier step before the remaining ones. */
  public NodeMaintenance rewoundTo(MaintenanceStep earlier) {
    return new NodeMaintenance(
        nodeId,
        Stream.concat(Stream.of(earlier), remaining.stream()).toList(),
        status,
        since,
        restart,
        message,
        rollbackCause);
  }

  private NodeMaintenance with(
      List<MaintenanceStep> steps, Status newStatus, Instant now, String event) {
    return new NodeMaintenance(
        nodeId,
        steps,
        newStatus,
        now,
        restart,
        "the %s of node %d %s".formatted(step().description(), nodeId, event),
        rollbackCause);
  }
}
