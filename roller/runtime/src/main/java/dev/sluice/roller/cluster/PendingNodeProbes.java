package dev.sluice.roller.cluster;

import dev.sluice.planner.snapshot.PlatformStatus;
import dev.sluice.planner.snapshot.RecoveryStatus;
import dev.sluice.roller.NodeConfig;
import dev.sluice.roller.cluster.ParallelProbeRunner.Asked;
import java.util.Optional;

/**
 * The in-flight probes of one node.
 *
 * @param port the probe of the node's listener and config; empty until its address is known
 */
record PendingNodeProbes(
    NodeConfig server,
    Asked<PlatformStatus> platform,
    Asked<RecoveryStatus> recovery,
    Optional<Asked<PortProbe.Seen>> port) {

  PendingNodeProbes withPort(Asked<PortProbe.Seen> asked) {
    return new PendingNodeProbes(server, platform, recovery, Optional.of(asked));
  }

  /** Waits for each probe until its deadline. Call once, after all probes have been submitted. */
  NodeProbeResults answers() throws InterruptedException {
    return new NodeProbeResults(
        server, platform.answer(), recovery.answer(), port.orElseThrow().answer());
  }
}
