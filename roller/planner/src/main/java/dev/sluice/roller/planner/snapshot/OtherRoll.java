// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.snapshot;

import java.util.Set;

/** What somebody who stops nodes outside a roll, such as a script or a drain, knows of a roll. */
public sealed interface OtherRoll {

  /** Names the roll and the way out, in a clause that can follow "because". */
  String description();

  /** A roller holds the lock, or nothing rules that out. The roller may stop a node at any time. */
  record MayBeRunning(String description) implements OtherRoll {}

  /**
   * A roll has left a change that is not known to be good, or nothing rules that out. The next node
   * to stop could come back with the same change.
   *
   * @param failedIds the nodes that may stop anyway, because that is how they get repaired
   */
  record MayBeUnresolved(String description, Set<Integer> failedIds) implements OtherRoll {}
}
