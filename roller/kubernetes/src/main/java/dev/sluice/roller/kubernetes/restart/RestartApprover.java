// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.restart;

import dev.sluice.roller.kubernetes.coordination.EvictionApprovalStore;
import dev.sluice.roller.kubernetes.model.PodInfo;
import dev.sluice.roller.kubernetes.model.PodSetSnapshot;
import dev.sluice.roller.planner.pod.EvictionApprovals;
import dev.sluice.roller.planner.pod.EvictionApprovals.Approval;
import dev.sluice.roller.planner.pod.EvictionApprovals.Approver;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Coordinates a roll with the eviction webhook: the roll waits for the webhook's evictions, and
 * records its own restarts so that the webhook counts them. Thread-safe.
 */
public final class RestartApprover {

  private static final int MAX_WRITE_ATTEMPTS = 5;

  private final EvictionApprovalStore store;
  private final Map<Integer, String> observedEvictionTokens = new HashMap<>();

  private @Nullable PodSetSnapshot observedPods;
  private EvictionApprovals observedApprovals = EvictionApprovals.NONE;

  public RestartApprover(EvictionApprovalStore store) {
    this.store = store;
  }

  /**
   * Returns why an approved eviction keeps a running node from being restarted now, if one does.
   *
   * <p>Call this at each observation of the node. It remembers the latest eviction, so that {@link
   * #approve} can detect an eviction that the safety checks have not seen.
   */
  @SuppressWarnings("ReferenceEquality") // An equal snapshot may be a newer one.
  public synchronized Optional<String> findEvictionConflict(int nodeId, PodSetSnapshot pods)
      throws IOException {
    if (pods != observedPods) {
      observedApprovals = store.read().approvals();
      observedPods = pods;
    }
    String token = observedApprovals.lastEvictionToken();
    observedEvictionTokens.put(nodeId, token);
    return observedApprovals.findReasonToDelayRestart(nodeId, token);
  }

  /**
   * Records that the roll is about to terminate a pod.
   *
   * @return the token by which the webhook recognizes the roll's eviction request
   * @throws IOException if the pod is running and the webhook has approved an eviction that the
   *     node's last observation did not account for, or if the write fails
   */
  public synchronized String approve(int nodeId, PodInfo pod) throws IOException {
    var approval =
        new Approval(nodeId, pod.name(), pod.uid(), Approver.ROLL, UUID.randomUUID().toString());
    for (int attempt = 0; attempt < MAX_WRITE_ATTEMPTS; attempt++) {
      var current = store.read();
      var approvals = current.approvals();
      String lastObservedToken =
          observedEvictionTokens.getOrDefault(nodeId, approvals.lastEvictionToken());
      var reason = approvals.findReasonToDelayRestart(nodeId, lastObservedToken);
      if (pod.isRunning() && reason.isPresent()) {
        throw new IOException("Did not restart pod " + pod.name() + " because " + reason.get());
      }
      if (store.compareAndSet(current, approvals.with(approval)).isPresent()) {
        return approval.token();
      }
    }
    throw new IOException(
        "Did not restart pod " + pod.name() + " because the eviction approvals kept changing");
  }
}
