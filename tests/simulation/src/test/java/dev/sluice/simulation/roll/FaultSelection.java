package dev.sluice.simulation.roll;

import dev.sluice.planner.RestartEstimates;
import dev.sluice.planner.RollPolicy;
import dev.sluice.planner.RollTimeouts;
import dev.sluice.planner.config.ConfigApprovals;
import dev.sluice.simulation.SeededRandom;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/**
 * The topology and fault types of one run. Each run enables a random subset (swarm testing), so
 * that one fault cannot always mask another.
 */
record FaultSelection(
    int controllers,
    int combined,
    int brokers,
    boolean hiddenTopics,
    boolean crashes,
    boolean longOutages,
    boolean slowRecoveries,
    boolean silentAgents,
    boolean silentPlatforms,
    boolean silentCluster,
    boolean topicsComeAndGo,
    boolean reassignments,
    boolean badRevisions,
    boolean stuckRevisions,
    boolean refusedChanges,
    boolean followersLag,
    boolean votersLag,
    boolean slowStarts,
    boolean rollerCrashes,
    boolean looksTwice,
    RollPolicy policy) {

  static final RollTimeouts PATIENCE =
      new RollTimeouts(
          Duration.ofSeconds(30),
          Duration.ofSeconds(60),
          Duration.ofSeconds(120),
          Duration.ofSeconds(5),
          Duration.ofSeconds(180),
          Duration.ofSeconds(30),
          Duration.ofSeconds(3),
          Duration.ofSeconds(600));

  static FaultSelection by(SeededRandom chance) {
    boolean separate = chance.onceIn(2);
    return new FaultSelection(
        separate ? chance.oneOf(List.of(1, 2, 3, 3, 3, 5)) : 0,
        separate ? 0 : chance.oneOf(List.of(1, 2, 3, 3, 3, 4)),
        separate ? chance.between(2, 6) : chance.between(0, 3),
        chance.onceIn(4),
        !chance.onceIn(3),
        chance.onceIn(3),
        chance.onceIn(3),
        chance.onceIn(2),
        chance.onceIn(3),
        chance.onceIn(3),
        chance.onceIn(2),
        chance.onceIn(3),
        chance.onceIn(4),
        chance.onceIn(12),
        chance.onceIn(8),
        chance.onceIn(2),
        chance.onceIn(2),
        chance.onceIn(4),
        chance.onceIn(2),
        chance.onceIn(2),
        new RollPolicy(
            PATIENCE,
            chance.between(1, 4),
            chance.onceIn(3) ? 1 : 0,
            3,
            3,
            chance.onceIn(3),
            Set.of(),
            Set.of(),
            List.of(),
            RestartEstimates.DEFAULT,
            ConfigApprovals.NONE));
  }

  int servers() {
    return controllers + combined + brokers;
  }
}
