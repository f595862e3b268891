package dev.sluice.roller.cluster;

import dev.sluice.planner.snapshot.Observed;
import dev.sluice.planner.snapshot.PlatformStatus;
import dev.sluice.planner.snapshot.RecoveryStatus;
import dev.sluice.roller.NodeConfig;

/** The results of {@link PendingNodeProbes}. */
record NodeProbeResults(
    NodeConfig node,
    Observed<PlatformStatus> platform,
    Observed<RecoveryStatus> recovery,
    Observed<NodeListenerProbe.Result> listener) {}
