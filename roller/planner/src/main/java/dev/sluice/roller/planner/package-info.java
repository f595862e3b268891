// SPDX-License-Identifier: Apache-2.0
/**
 * Decides the next step of a roll. {@link dev.sluice.roller.planner.Planner} is a pure function of
 * a cluster snapshot, the roll history and the policy.
 *
 * <p>It classifies each node, checks for reasons to halt, assigns the remaining nodes to stages,
 * applies the safety checks and selects a batch.
 */
@NullMarked
package dev.sluice.roller.planner;

import org.jspecify.annotations.NullMarked;
