// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.verify;

import dev.sluice.roller.planner.change.Check;
import dev.sluice.roller.planner.snapshot.VerificationGap;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The result of the checks.
 *
 * @param check the first check that the node does not pass, or else the last one that ran
 * @param unverified if no check holds the node back, the checks that could not be made
 * @param toleratedFailures if no check holds the node back, the checks that failed nevertheless
 */
record Findings(
    Check check,
    CheckResult result,
    SortedMap<Check, VerificationGap> unverified,
    SortedMap<Check, String> toleratedFailures) {

  Findings(Check check, CheckResult result) {
    this(check, result, new TreeMap<>(), new TreeMap<>());
  }

  boolean hasReached(Check other) {
    return check.compareTo(other) >= 0;
  }

  /** Returns whether the node may be making progress that the roller cannot see. */
  boolean hidesProgress(ChangedNode node) {
    // Without the end offsets, a replica that catches up slowly looks like one that is stuck.
    boolean lagUnknown = check == Check.ISR && node.status().checks().lag().isEmpty();
    return (lagUnknown && node.snapshot().hasActiveController())
        || result instanceof CheckResult.Unconfirmed;
  }

  /** Returns what the node's failure has in common with that of a control, if anything. */
  Optional<String> sharedCause() {
    if (result instanceof CheckResult.SharedFailure shared) {
      return Optional.of(shared.sharedCause());
    }
    return Optional.empty();
  }

  boolean hasPassed(Check other) {
    return check.compareTo(other) > 0;
  }
}
