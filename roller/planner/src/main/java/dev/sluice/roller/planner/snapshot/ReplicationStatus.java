// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.snapshot;

import java.util.Set;

/**
 * What the high watermarks of a leader's partitions show. A high watermark advances only when every
 * in-sync follower has fetched, so it reveals a broken leader long before the ISR shrinks.
 *
 * @param advanced whether any record that was written to this leader has been replicated
 * @param heldBack the names of the partitions whose records wait for an in-sync follower
 */
public record ReplicationStatus(boolean advanced, Set<String> heldBack) {

  /** No records were written, or the offsets could not be read. */
  public static final ReplicationStatus IDLE = new ReplicationStatus(false, Set.of());
}
