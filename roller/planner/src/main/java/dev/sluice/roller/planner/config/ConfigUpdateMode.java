// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.config;

/** The dynamic update mode of a broker config (KIP-226). */
public enum ConfigUpdateMode {
  /** Requires a restart. */
  READ_ONLY,
  /** Can be updated for each broker. */
  PER_BROKER,
  /** Can be updated as a cluster default, which a per-broker value overrides. */
  CLUSTER_WIDE
}
