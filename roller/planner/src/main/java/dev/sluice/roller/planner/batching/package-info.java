// SPDX-License-Identifier: Apache-2.0
/**
 * Groups nodes into as few restart batches as their partitions allow. This is hypergraph coloring
 * with capacities, so the solver uses a heuristic with bounded work.
 */
@NullMarked
package dev.sluice.roller.planner.batching;

import org.jspecify.annotations.NullMarked;
