package dev.sluice.kubernetes;

import java.time.Duration;

/**
 * Decides whether a lease can be taken over.
 *
 * <p>Remote clocks are ignored: a lease expires once it has been observed unchanged for its full
 * duration.
 *
 * @param holder the holder's identity, or an empty string
 * @param version changes on every write
 * @param duration the lease duration declared by the holder
 */
record LeaseTakeoverRule(String holder, String version, Duration duration) {

  enum Verdict {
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
   * @param me the candidate's identity
   * @param firstSeen the first resource version that the candidate observed
   * @param unchanged how long the current version has been observed
   */
  Verdict judge(String me, String firstSeen, Duration unchanged) {
    if (holder.isEmpty() || holder.equals(me) || unchanged.compareTo(duration) > 0) {
      return Verdict.FREE;
    }
    return version.equals(firstSeen) ? Verdict.UNDECIDED : Verdict.HELD;
  }
}
