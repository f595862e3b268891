// SPDX-License-Identifier: Apache-2.0
/**
 * The rules that hold only for pods. A roll applies {@link
 * dev.sluice.roller.planner.pod.PodChecks}, and the eviction webhook asks {@link
 * dev.sluice.roller.planner.pod.EvictionPlanner}. They share the {@link
 * dev.sluice.roller.planner.pod.EvictionApprovals} and the {@link
 * dev.sluice.roller.planner.pod.RevisionHistory}.
 */
@NullMarked
package dev.sluice.roller.planner.pod;

import org.jspecify.annotations.NullMarked;
