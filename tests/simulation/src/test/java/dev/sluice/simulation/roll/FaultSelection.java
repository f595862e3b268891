// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import dev.sluice.roller.planner.config.ConfigApprovals;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.policy.RollTimeouts;
import dev.sluice.roller.planner.policy.VerifyPolicy;
import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.roll.SimNode.Defect;
import dev.sluice.simulation.roll.SimNode.StorageFault;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntPredicate;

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
    boolean agentOutages,
    boolean platformOutages,
    boolean adminTimeouts,
    boolean topicChurn,
    boolean reassignments,
    boolean badRevisions,
    boolean stuckRevisions,
    boolean rejectedConfigUpdates,
    boolean followersLag,
    boolean votersLag,
    boolean slowStarts,
    boolean rollerCrashes,
    boolean differentMinIsrDefaults,
    boolean writes,
    Defect defect,
    boolean killingStopCommands,
    boolean missingVoters,
    boolean restartRequests,
    boolean restartsByHand,
    boolean lockOutages,
    boolean calm,
    StorageFault storageFault,
    boolean identifiesStorage,
    boolean slowCatchUps,
    boolean tornObservations,
    RollPolicy policy) {

  static final RollTimeouts TIMEOUTS =
      new RollTimeouts(
          Duration.ofSeconds(10),
          Duration.ofSeconds(60),
          Duration.ofSeconds(3),
          Duration.ofSeconds(180),
          Duration.ofSeconds(600));

  /** Selects faults. A calm run has none, although its nodes and observations may be slow. */
  static FaultSelection random(SeededRandom random, boolean calm) {
    IntPredicate oneIn = n -> random.oneIn(n) && !calm;
    boolean dedicatedControllers = random.oneIn(2);
    return new FaultSelection(
        dedicatedControllers ? random.oneOf(List.of(1, 2, 3, 3, 3, 5)) : 0,
        dedicatedControllers ? 0 : random.oneOf(List.of(1, 2, 3, 3, 3, 4)),
        dedicatedControllers ? random.between(2, 6) : random.between(0, 3),
        oneIn.test(4),
        oneIn.test(2),
        oneIn.test(3),
        oneIn.test(3),
        oneIn.test(2),
        oneIn.test(3),
        oneIn.test(3),
        oneIn.test(2),
        oneIn.test(3),
        oneIn.test(4),
        oneIn.test(12),
        oneIn.test(8),
        oneIn.test(2),
        oneIn.test(2),
        oneIn.test(4),
        oneIn.test(2),
        oneIn.test(4),
        !random.oneIn(3),
        oneIn.test(3)
            ? random.oneOf(
                List.of(
                    Defect.UNREACHABLE,
                    Defect.UNREACHABLE,
                    Defect.CUT_OFF_LATER,
                    Defect.LOCKS_OUT_ONE,
                    Defect.SLOW_FETCHES,
                    Defect.OFFLINE_LOG_DIR,
                    Defect.OFFLINE_LOG_DIR,
                    Defect.OLD_VERSION))
            : Defect.NONE,
        oneIn.test(8),
        oneIn.test(10),
        random.oneIn(3),
        oneIn.test(4),
        oneIn.test(4),
        calm,
        oneIn.test(4)
            ? random.oneOf(
                List.of(StorageFault.ONE_EMPTY, StorageFault.BOTH_EMPTY, StorageFault.ONE_MISSING))
            : StorageFault.NONE,
        random.oneIn(2),
        random.oneIn(calm ? 2 : 8),
        random.oneIn(2),
        new RollPolicy(
            TIMEOUTS,
            random.between(1, 4),
            random.oneIn(3) ? 1 : 0,
            random.oneIn(3),
            false,
            Set.of(),
            Set.of(),
            List.of(),
            ConfigApprovals.NONE,
            Optional.of(SimKafkaCluster.VERSION),
            VerifyPolicy.DEFAULT));
  }

  int nodeCount() {
    return controllers + combined + brokers;
  }
}
