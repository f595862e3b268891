// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.platform;

import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.ProcessState;
import dev.sluice.roller.runtime.StepExecutor;
import dev.sluice.roller.runtime.model.RollNode;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/**
 * Stands in when no platform is configured. It assumes that every process has been running for a
 * long time, so a node is ready only if Kafka reports it as ready, and unknown otherwise.
 */
public final class ReadOnlyPlatform implements Platform {

  @Override
  public String name() {
    return "read-only (process status and restarts need --ssh or a platform)";
  }

  @Override
  public PlatformStatus status(RollNode node) {
    return assumeRunningSince(Instant.EPOCH);
  }

  /** Returns the status of a ready process that has no revisions and no restart requests. */
  static PlatformStatus assumeRunningSince(Instant startedAt) {
    return new PlatformStatus(ProcessState.RUNNING, startedAt, true, "", "", "", List.of());
  }

  @Override
  public List<String> logTail(RollNode node, int maxLines) {
    return List.of();
  }

  @Override
  public StepExecutor stepExecutor(List<RollNode> nodes) {
    return new CommandStepExecutor(Map.of(), (_, _) -> List.of(), Path.of(""), Clock.systemUTC());
  }
}
