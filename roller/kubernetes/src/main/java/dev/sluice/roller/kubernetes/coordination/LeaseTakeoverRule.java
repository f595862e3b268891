// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.coordination;

import java.time.Duration;

/**
 * Decides whether a lease can be taken over.
 *
 * <p>Remote clocks are ignored: a lease expires once it has been observed unchanged for its full
 * duration.
 *
 * @param holder the holder's identity, or an empty string
 * @param resourceVersion changes on every write
 * @param duration the lease duration declared by the holder
 */
record LeaseTakeoverRule(String holder, String resourceVersion, Duration duration) {

  enum LeaseState {
    /** The lease is unowned, expired or already held by this roller. */
    FREE,
    /** Neither a renewal nor expiry has been observed yet. */
    UNDECIDED,
    /** A renewal by another holder has been observed. */
    HELD
  }

  /**
   * Evaluates the lease for a candidate.
   *
   * @param identity the candidate's identity
   * @param firstVersion the first resource version that the candidate observed
   * @param unchangedFor how long the current version has been observed
   */
  LeaseState evaluate(String identity, String firstVersion, Duration unchangedFor) {
    if (holder.isEmpty() || holder.equals(identity) || unchangedFor.compareTo(duration) > 0) {
      return LeaseState.FREE;
    }
    return resourceVersion.equals(firstVersion) ? LeaseState.UNDECIDED : LeaseState.HELD;
  }
}
