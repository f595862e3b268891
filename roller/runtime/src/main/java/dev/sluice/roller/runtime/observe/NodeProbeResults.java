// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe;

import dev.sluice.roller.planner.snapshot.LogRecoveryStatus;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.runtime.model.RollNode;

/** The results of {@link PendingNodeProbes}. */
record NodeProbeResults(
    RollNode node,
    Observed<PlatformStatus> platform,
    Observed<LogRecoveryStatus> recovery,
    Observed<NodeListenerProbe.Result> listener) {}
