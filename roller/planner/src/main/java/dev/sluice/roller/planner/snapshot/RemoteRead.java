// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.snapshot;

/**
 * An attempt to find a partition's oldest record in the remote store of tiered storage (KIP-405).
 *
 * @param partition a name such as {@code orders-0}
 * @param error the name of Kafka's error code, or NONE
 */
public record RemoteRead(String partition, Outcome outcome, String error) {

  /** What the partition's leader answered. */
  public enum Outcome {
    SUCCEEDED,

    /** The leader knows of no record that is only in the remote store. */
    NO_REMOTE_RECORDS,

    /** The error is one that clients retry, as while the leader loads its remote metadata. */
    NOT_YET,

    FAILED
  }
}
