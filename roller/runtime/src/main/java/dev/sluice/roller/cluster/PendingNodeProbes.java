package dev.sluice.roller.cluster;

import dev.sluice.planner.snapshot.PlatformStatus;
import dev.sluice.planner.snapshot.RecoveryStatus;
import dev.sluice.roller.NodeConfig;
import dev.sluice.roller.cluster.ParallelProbeRunner.Asked;
import java.util.Optional;

/**
 * What was asked about one server, all of it on its way.
 *
 * @param port whether its port speaks Kafka, and what it says about its configuration; empty before
 *     its address is known
 */
record PendingNodeProbes(
    NodeConfig server,
    Asked<PlatformStatus> platform,
    Asked<RecoveryStatus> recovery,
    Optional<Asked<PortProbe.Seen>> port) {

  PendingNodeProbes withPort(Asked<PortProbe.Seen> asked) {
    return new PendingNodeProbes(server, platform, recovery, Optional.of(asked));
  }

  /** Waits for all of them, each until its deadline; called once, when all were asked. */
  NodeProbeResults answers() throws InterruptedException {
    return new NodeProbeResults(
        server, platform.answer(), recovery.answer(), port.orElseThrow().answer());
  }
}
