// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.change;

import dev.sluice.roller.planner.snapshot.PlatformStatus;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A restart that the roller initiated.
 *
 * @param processStartedAt identifies the process before the restart
 * @param wasActive whether the node was serving before the restart
 * @param causesOutage whether the roll announced an outage for it
 * @param steps all steps from the stop on
 * @param rebootRequest present once this node has begun to reboot its host
 */
public record Restart(
    Instant startedAt,
    Optional<Instant> processStartedAt,
    List<RestartReason> reasons,
    boolean wasActive,
    boolean causesOutage,
    List<MaintenanceStep> steps,
    Optional<RebootRequest> rebootRequest) {
  /**
   * The latest attempt to reboot a host.
   *
   * @param bootId the host's boot ID just before; any other ID proves that the host has rebooted
   */
  public record RebootRequest(Instant time, String bootId) {}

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
    this(startedAt, processStartedAt, reasons, wasActive, false, List.of(), Optional.empty());
  }

  /** Returns whether the node runs a process that started after the restart began. */
  public boolean hasReplacedProcess(PlatformStatus platform) {
    if (!platform.isRunning()) {
      return false;
    }
    if (processStartedAt.isPresent()) {
      return !processStartedAt.get().equals(platform.since());
    }
    // The old process's start time is unknown, so compare the current process's start time with the
    // time at which the restart began.
    return !platform.localSince().isBefore(startedAt);
  }

  /** Returns whether the node restarts because it has failed a change. A rollback counts too. */
  public boolean isRepair() {
    return reasons.contains(new RestartReason.Repair())
        || reasons.contains(new RestartReason.Rollback());
  }

  /**
   * Returns whether the node was healthy before this restart, so that a fault afterward can be
   * blamed on the restart.
   */
  public boolean replacesHealthyProcess() {
    return wasActive && !isRepair();
  }

  /**
   * Returns whether the node served before this restart, or before the one that it repairs or
   * repeats.
   */
  public boolean interruptedService() {
    return wasActive || isRepair() || reasons.contains(new RestartReason.StartedDuringHook());
  }

  /** Drops the operator's commands and hooks, except for the afterReady hook. */
  Restart withoutCommands() {
    List<MaintenanceStep> kept = new ArrayList<>(steps);
    kept.retainAll(List.of(MaintenanceStep.REPLACE_POD, MaintenanceStep.AFTER_READY));
    return withSteps(kept);
  }

  /** Returns the restart of the node's host that this restart is part of, if any. */
  public Optional<RestartReason.HostRestart> hostRestart() {
    return RestartReason.HostRestart.find(reasons);
  }

  /**
   * Returns what is left of this restart if a process has started during its hook: that process
   * must be replaced too, without the hook.
   */
  Restart ofProcessStartedDuringHook(Instant process) {
    List<RestartReason> newReasons = new ArrayList<>(reasons);
    newReasons.removeIf(RestartReason.HostRestart.class::isInstance);
    newReasons.add(new RestartReason.StartedDuringHook());
    List<MaintenanceStep> newSteps = steps.stream().filter(step -> !step.affectsHost()).toList();
    return new Restart(
        startedAt,
        Optional.of(process),
        newReasons,
        wasActive,
        causesOutage,
        newSteps,
        rebootRequest);
  }

  /** Returns a copy for which any process that started after the restart began is the new one. */
  Restart withUnknownProcess() {
    return new Restart(
        startedAt, Optional.empty(), reasons, wasActive, causesOutage, steps, rebootRequest);
  }

  Restart withRebootRequest(RebootRequest request) {
    return new Restart(
        startedAt, processStartedAt, reasons, wasActive, causesOutage, steps, Optional.of(request));
  }

  Restart withAfterReadyHook() {
    Set<MaintenanceStep> all = new LinkedHashSet<>(steps);
    all.add(MaintenanceStep.AFTER_READY);
    return withSteps(List.copyOf(all));
  }

  private Restart withSteps(List<MaintenanceStep> newSteps) {
    return new Restart(
        startedAt, processStartedAt, reasons, wasActive, causesOutage, newSteps, rebootRequest);
  }
}
