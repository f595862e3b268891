// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.journal;

import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.Incident;
import dev.sluice.roller.planner.policy.RollPolicy;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Whether a roll applies its change or undoes it. The first rollback turns a roll back for good:
 * the roll then only restores the cluster, and ends without success.
 *
 * @param rollbackCauses how each node failed that was or is being rolled back, by node ID
 */
public record RollDirection(SortedMap<Integer, String> rollbackCauses) {

  public static final RollDirection FORWARD = new RollDirection(new TreeMap<>());

  public RollDirection {
    rollbackCauses = Collections.unmodifiableSortedMap(new TreeMap<>(rollbackCauses));
  }

  public boolean isForward() {
    return rollbackCauses.isEmpty();
  }

  public boolean rollsBack(int nodeId) {
    return rollbackCauses.containsKey(nodeId);
  }

  /**
   * Returns the policy for this direction. A rollback is urgent, so it ignores maintenance windows
   * and the soak time, and continues while a node is down.
   */
  public RollPolicy adjust(RollPolicy policy) {
    return isForward() ? policy : policy.forRollback();
  }

  /** Incidents block a forward roll, but never a rollback, whose purpose is to end the harm. */
  public List<Incident> blocking(List<Incident> incidents) {
    return isForward() ? incidents : List.of();
  }

  /** During a rollback, wraps the reason for a halt to say that the rollback is unfinished. */
  public HaltReason explain(HaltReason reason) {
    return isForward() ? reason : new HaltReason.RollbackIncomplete(rollbackCauses, reason);
  }

  RollDirection rollingBack(int nodeId, String cause) {
    var causes = new TreeMap<>(rollbackCauses);
    causes.put(nodeId, cause);
    return new RollDirection(causes);
  }
}
