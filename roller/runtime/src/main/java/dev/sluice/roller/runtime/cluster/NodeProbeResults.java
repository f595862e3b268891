package dev.sluice.roller.runtime.cluster;

import dev.sluice.roller.planner.observe.LogRecoveryStatus;
import dev.sluice.roller.planner.observe.Observed;
import dev.sluice.roller.planner.observe.PlatformStatus;
import dev.sluice.roller.runtime.RollNode;

/** The results of {@link PendingNodeProbes}. */
record NodeProbeResults(
    RollNode node,
    Observed<PlatformStatus> platform,
    Observed<LogRecoveryStatus> recovery,
    Observed<NodeListenerProbe.Result> listener) {}
