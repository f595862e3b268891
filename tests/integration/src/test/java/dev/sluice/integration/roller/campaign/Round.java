// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller.campaign;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * What one seed rolls out, and what else goes wrong meanwhile. Any 60 seeds in a row cover every
 * pair of a change and a fault, and the seeds below 10 have no fault.
 *
 * @param rolledIds the one or two brokers that get the change, in the order of the roll
 * @param victimId the broker that the fault strikes, which is never the first of the roll
 * @param peerId the follower whose link to the victim is cut or slow
 * @param faultDelay counts from the first stop
 */
record Round(
    int seed,
    Change change,
    Fault fault,
    List<Integer> rolledIds,
    int victimId,
    int peerId,
    Duration faultDelay,
    Duration faultDuration,
    boolean hasCanary,
    boolean rollsBack) {

  /** A change to the files of the brokers. */
  enum Change {
    GOOD,

    /** Stands for a firewall rule that takes effect once the followers have begun to fetch. */
    CUTS_OFF_LATER,
    WRONG_REMOTE_STORE,

    /** Harms only a cluster with slow links and many small batches, so the round has both. */
    SMALL_FETCHES,

    /** Stands for a JAAS line that omits the user of one other broker. */
    LOCKS_OUT_ONE,
    WRONG_INTER_BROKER_ADDRESS,
    SMALL_MESSAGES,
    CANNOT_START
  }

  /** Trouble that has nothing to do with the change. */
  enum Fault {
    NONE,
    FROZEN_BROKER,
    KILLED_BROKER,
    CUT_LINK,
    SLOW_LINK,
    KILLED_ROLLER
  }

  /** The last digits that name no other change stand for a good one too. */
  static Round of(int seed) {
    var random = new SplittableRandom(seed);
    Change change = seed % 10 < Change.values().length ? Change.values()[seed % 10] : Change.GOOD;
    Fault fault = Fault.values()[seed / 10 % Fault.values().length];
    var rolledIds = new ArrayList<>(CampaignCluster.BROKER_IDS);
    int otherId = rolledIds.remove(/* index */ random.nextInt(rolledIds.size()));
    // A killed broker comes back with its file, which must not be how the change spreads.
    int victimId =
        fault == Fault.KILLED_BROKER || random.nextBoolean() ? otherId : rolledIds.getLast();
    var peerIds = new ArrayList<>(CampaignCluster.BROKER_IDS);
    peerIds.removeIf(id -> id == victimId);
    // A roll of one broker has no second batch, whose safety rules could hide a wrong verdict.
    boolean rollsOne = seed % 7 < 2;
    return new Round(
        seed,
        change,
        fault,
        rollsOne ? List.of(rolledIds.getFirst()) : rolledIds,
        victimId,
        peerIds.get(random.nextInt(peerIds.size())),
        Duration.ofMillis(random.nextInt(25_000)),
        Duration.ofMillis(random.nextInt(3_000, 20_000)),
        random.nextBoolean() || change == Change.SMALL_MESSAGES,
        random.nextBoolean());
  }

  boolean isHealthy() {
    return change == Change.GOOD && fault == Fault.NONE;
  }
}
