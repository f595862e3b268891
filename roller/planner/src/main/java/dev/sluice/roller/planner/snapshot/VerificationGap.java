// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.snapshot;

/**
 * Why a check cannot be made, or can be made only in part.
 *
 * @param reason a clause such as "it was waived"
 * @param isLimit whether the gap comes from the kind of cluster, storage or platform. Such a gap
 *     recurs in every roll, so it is printed as a note instead of a warning.
 */
public record VerificationGap(String reason, boolean isLimit) {

  public static VerificationGap warning(String reason) {
    return new VerificationGap(reason, false);
  }

  public static VerificationGap limit(String reason) {
    return new VerificationGap(reason, true);
  }
}
