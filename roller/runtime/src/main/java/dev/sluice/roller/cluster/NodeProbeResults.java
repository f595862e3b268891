package dev.sluice.roller.cluster;

import dev.sluice.planner.snapshot.LogRecoveryStatus;
import dev.sluice.planner.snapshot.Observed;
import dev.sluice.planner.snapshot.PlatformStatus;
import dev.sluice.roller.RollNode;

/** The results of {@link PendingNodeProbes}. */
record NodeProbeResults(
    RollNode node,
    Observed<PlatformStatus> platform,
    Observed<LogRecoveryStatus> recovery,
    Observed<NodeListenerProbe.Result> listener) {}
