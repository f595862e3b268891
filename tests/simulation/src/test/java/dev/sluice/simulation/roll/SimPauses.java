// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.snapshot.Pause;
import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.VirtualTime;
import java.time.Instant;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/** An operator who pauses and resumes {@code roll serve}, and checks that the roll obeys. */
final class SimPauses {

  private final SimKafkaCluster cluster;
  private final VirtualTime time;
  private final Set<Integer> changedIds = new HashSet<>();
  private Optional<Instant> pausedSince = Optional.empty();

  SimPauses(SimKafkaCluster cluster) {
    this.cluster = cluster;
    this.time = cluster.time;
  }

  /** Pauses the roll again and again until the faults end. A pause may outlast blockedTimeout. */
  void start(SeededRandom random) {
    time.schedule(random.durationMs(0, 120_000), () -> pause(random));
  }

  private void pause(SeededRandom random) {
    if (cluster.healed) {
      return;
    }
    pausedSince = Optional.of(time.now());
    cluster.trace.append(time.now() + " paused");
    int maxDurationMs = random.oneIn(4) ? 900_000 : 60_000;
    time.schedule(random.durationMs(1_000, maxDurationMs), () -> resume(random));
  }

  private void resume(SeededRandom random) {
    pausedSince = Optional.empty();
    cluster.trace.append(time.now() + " resumed");
    start(random);
  }

  Pause read() {
    return pausedSince.isPresent() ? new Pause.Requested("") : Pause.NONE;
  }

  void beforeAction(RollDecision.Execute batch) {
    Instant cutoff = time.now().minus(RollInvariantChecker.RACE_WINDOW);
    if (pausedSince.isPresent() && pausedSince.get().isBefore(cutoff)) {
      RollInvariant.PAUSE_ALLOWS_ONLY_REPAIRS.require(batch.isRepair(), batch::message);
      for (int id : batch.targets().keySet()) {
        SimNode node = cluster.nodes.get(id);
        boolean wasServing = node.isServing() && node.stateChangedAt.isBefore(cutoff);
        RollInvariant.PAUSE_ALLOWS_ONLY_REPAIRS.require(
            changedIds.contains(id) || !wasServing, () -> "changed " + node);
      }
    }
    changedIds.addAll(batch.targets().keySet());
  }
}
