package dev.sluice.planner.change;

import dev.sluice.planner.observe.PlatformStatus;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A restart that the roller initiated.
 *
 * @param processStartedAt identifies the process before the restart
 * @param wasActive whether the node was serving before the restart
 * @param causesOutage whether the roll announced an outage for it
 * @param steps all steps from the stop on
 */
public record Restart(
    Instant startedAt,
    Optional<Instant> processStartedAt,
    List<RestartReason> reasons,
    boolean wasActive,
    boolean causesOutage,
    List<MaintenanceStep> steps) {

  public Restart {
    reasons = List.copyOf(reasons);
    steps = List.copyOf(steps);
  }

  /** Creates a restart that announces no outage and has no steps left to take. */
  public Restart(
      Instant startedAt,
      Optional<Instant> processStartedAt,
      List<RestartReason> reasons,
      boolean wasActive) {
    this(startedAt, processStartedAt, reasons, wasActive, false, List.of());
  }

  /** Returns whether the node runs a process that started after the restart began. */
  public boolean hasReplacedProcess(PlatformStatus platform) {
    return platform.isRunning()
        && processStartedAt
            .map(original -> !original.equals(platform.since()))
            .orElseGet(() -> !platform.localSince().isBefore(startedAt));
  }

  public boolean isRepair() {
    return reasons.contains(new RestartReason.Repair())
        || reasons.contains(new RestartReason.Rollback());
  }

  /** Returns whether there is a healthy process to compare the new one with. */
  public boolean replacesHealthyProcess() {
    return wasActive && !isRepair();
  }

  /** Returns whether the node served before this restart, or before the one that it repairs. */
  public boolean interruptedService() {
    return wasActive || isRepair();
  }

  Restart withoutCommands() {
    var rest =
        steps.stream()
            .filter(
                step -> step == MaintenanceStep.REPLACE_POD || step == MaintenanceStep.AFTER_READY)
            .toList();
    return new Restart(startedAt, processStartedAt, reasons, wasActive, causesOutage, rest);
  }

  /** Adds the afterReady hook if an earlier restart still owes it to the node. */
  Restart owing(List<MaintenanceStep> owed) {
    var all =
        Stream.concat(
            steps.stream(), owed.stream().filter(step -> step == MaintenanceStep.AFTER_READY));
    return new Restart(
        startedAt, processStartedAt, reasons, wasActive, causesOutage, all.distinct().toList());
  }
}
