package dev.sluice.planner.change;

import dev.sluice.planner.observe.PlatformStatus;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A restart that the roller initiated.
 *
 * @param processStartedAt identifies the process before the restart
 * @param wasActive whether the node was serving before the restart
 */
public record Restart(
    Instant startedAt,
    Optional<Instant> processStartedAt,
    List<RestartReason> reasons,
    boolean wasActive) {

  public Restart {
    reasons = List.copyOf(reasons);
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
}
