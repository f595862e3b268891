// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.snapshot;

/**
 * What the high watermarks of a leader's partitions show. A high watermark advances only when every
 * in-sync follower has fetched, so it reveals a broken leader long before the ISR shrinks.
 */
public enum ReplicationStatus {
  /** No records were written, or the offsets could not be read. */
  IDLE,
  /** Records that were written to this leader have been replicated. */
  ADVANCING,
  /** Records are waiting for an in-sync follower that does not fetch them. */
  STALLED
}
