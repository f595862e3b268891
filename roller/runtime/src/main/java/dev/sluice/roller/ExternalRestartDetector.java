package dev.sluice.roller;

import dev.sluice.planner.RollHistory;
import dev.sluice.planner.snapshot.ClusterSnapshot;
import dev.sluice.planner.snapshot.Observed.Known;
import dev.sluice.planner.snapshot.PlatformStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Detects node restarts that this roll did not initiate. Use only on the roll thread. */
final class ExternalRestartDetector {

  private final Duration quiet;
  private final Map<Integer, Instant> processes = new HashMap<>();
  private Optional<String> seen = Optional.empty();
  private Instant lastSeen = Instant.MIN;

  ExternalRestartDetector(Duration quiet) {
    this.quiet = quiet;
  }

  /**
   * Returns a copy of the snapshot that reports any external restart within the cooldown period.
   */
  ClusterSnapshot look(ClusterSnapshot view, RollHistory memory) {
    view.servers()
        .forEach(
            (id, server) -> {
              if (server.platform() instanceof Known<PlatformStatus>(PlatformStatus platform, _)
                  && platform.running()) {
                started(id, platform.since(), view.now(), memory);
              }
            });
    boolean recent = Duration.between(lastSeen, view.now()).compareTo(quiet) < 0;
    return new ClusterSnapshot(
        view.now(),
        view.servers(),
        view.quorum(),
        view.partitions(),
        view.reassignments(),
        recent ? seen : Optional.empty(),
        view.missingAcls(),
        view.estimatedChanges());
  }

  private void started(int server, Instant since, Instant now, RollHistory memory) {
    Instant before = processes.put(server, since);
    boolean ours = memory.of(server).outstanding().isPresent();
    if (before != null && !before.equals(since) && !ours) {
      seen = Optional.of("server " + server + " was started at " + since + ", not by this roll");
      lastSeen = now;
    }
  }
}
