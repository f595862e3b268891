// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster.config;

/** The role of a KRaft node. A combined node has both roles. */
public enum ProcessRole {
  /** Serves clients and stores partitions. */
  BROKER,
  /** Votes in the metadata quorum. */
  CONTROLLER;

  /** Returns the name used in {@code process.roles}. */
  String configValue() {
    return name().toLowerCase(java.util.Locale.ROOT);
  }
}
