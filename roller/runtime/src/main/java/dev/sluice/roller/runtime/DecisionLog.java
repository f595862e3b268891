// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime;

import dev.sluice.roller.planner.Planner;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import java.util.Map;
import org.slf4j.Logger;

/**
 * Logs a roll's decisions at debug level, with the reason why each node is or is not being changed.
 * A roll decides at every poll, so a line is logged only when it changes. Not thread-safe.
 */
final class DecisionLog {

  private final Logger log;
  private String lastDecision = "";
  private Map<Integer, String> lastReasons = Map.of();

  DecisionLog(Logger log) {
    this.log = log;
  }

  void onDecision(
      RollDecision decision, ClusterSnapshot snapshot, RollHistory history, RollPolicy policy) {
    if (!log.isDebugEnabled()) {
      return; // Explaining a decision scans all partitions again.
    }
    String message = decision.message();
    if (!message.equals(lastDecision)) {
      log.debug("Decision: {}", message);
      lastDecision = message;
    }
    Map<Integer, String> reasons = Planner.explain(decision, snapshot, history, policy);
    for (var node : reasons.entrySet()) {
      if (!node.getValue().equals(lastReasons.get(node.getKey()))) {
        log.debug("Node {} {}", node.getKey(), node.getValue());
      }
    }
    lastReasons = reasons;
  }

  /** Logs why a batch does not start after all. The next decision is then logged in full. */
  void onBatchDropped(RollDecision.Execute batch, String reason) {
    String nodes = PlannerMessageFormat.nodes(batch.targets().keySet());
    log.debug("Dropped the batch of {}: {}", nodes, reason);
    lastDecision = "";
    lastReasons = Map.of();
  }
}
