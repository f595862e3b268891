// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe;

import dev.sluice.roller.planner.snapshot.LogRecoveryStatus;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.runtime.client.ParallelProbeRunner.PendingProbe;
import dev.sluice.roller.runtime.model.RollNode;
import java.util.Optional;

/**
 * The in-flight probes of one node.
 *
 * @param listenerProbe the probe of the node's listener and config; empty until its address is
 *     known
 */
record PendingNodeProbes(
    RollNode node,
    PendingProbe<PlatformStatus> platform,
    PendingProbe<LogRecoveryStatus> recovery,
    Optional<PendingProbe<NodeListenerProbe.Result>> listenerProbe) {

  PendingNodeProbes withListenerProbe(PendingProbe<NodeListenerProbe.Result> probe) {
    return new PendingNodeProbes(node, platform, recovery, Optional.of(probe));
  }

  /** Waits for each probe until its deadline. Call once, after all probes have been submitted. */
  NodeProbeResults awaitAll() throws InterruptedException {
    return new NodeProbeResults(
        node, awaitProcessStatus(), recovery.await(), listenerProbe.orElseThrow().await());
  }

  private Observed<PlatformStatus> awaitProcessStatus() throws InterruptedException {
    Observed<PlatformStatus> status = platform.await();
    if (status instanceof Observed.Missing<PlatformStatus>(String reason)) {
      return Observed.missing("cannot read the process status: " + reason);
    }
    return status;
  }
}
