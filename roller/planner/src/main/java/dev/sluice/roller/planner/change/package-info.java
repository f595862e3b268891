// SPDX-License-Identifier: Apache-2.0
/**
 * Tracks the restart or config update of one node, and the node's earlier state with which it is
 * compared afterward.
 */
@NullMarked
package dev.sluice.roller.planner.change;

import org.jspecify.annotations.NullMarked;
