package dev.sluice.roller.runtime.cluster;

import dev.sluice.roller.planner.observe.LogRecoveryStatus;
import dev.sluice.roller.planner.observe.Observed;
import dev.sluice.roller.planner.observe.PlatformStatus;
import dev.sluice.roller.runtime.RollNode;
import dev.sluice.roller.runtime.cluster.client.ParallelProbeRunner.PendingProbe;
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
