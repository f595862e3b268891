// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.snapshot;

import java.util.List;
import java.util.Map;

/**
 * Describes why a list of partitions may be incomplete.
 *
 * @param missingAcls ACLs without which partitions of any broker may be missing, such as {@code
 *     Describe on Topic payments}
 * @param unverifiedBrokers brokers that may host unlisted partitions for a reason that can pass,
 *     with that reason
 */
public record PartitionVisibility(
    List<String> missingAcls, Map<Integer, String> unverifiedBrokers) {

  public static final PartitionVisibility COMPLETE = new PartitionVisibility(List.of(), Map.of());

  public PartitionVisibility {
    missingAcls = List.copyOf(missingAcls);
    unverifiedBrokers = Map.copyOf(unverifiedBrokers);
  }

  /** Returns whether every partition of the broker is known to be listed. */
  public boolean covers(int brokerId) {
    return missingAcls.isEmpty() && !unverifiedBrokers.containsKey(brokerId);
  }
}
