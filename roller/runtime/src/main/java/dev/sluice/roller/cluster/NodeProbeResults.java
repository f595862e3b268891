package dev.sluice.roller.cluster;

import dev.sluice.planner.observe.LogRecoveryStatus;
import dev.sluice.planner.observe.Observed;
import dev.sluice.planner.observe.PlatformStatus;
import dev.sluice.roller.RollNode;

/** The results of {@link PendingNodeProbes}. */
record NodeProbeResults(
    RollNode node,
    Observed<PlatformStatus> platform,
    Observed<LogRecoveryStatus> recovery,
    Observed<NodeListenerProbe.Result> listener) {}
