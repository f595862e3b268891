// SPDX-License-Identifier: Apache-2.0
/** Determines the state of each node, and the action that it requires. */
@NullMarked
package dev.sluice.roller.planner.classify;

import org.jspecify.annotations.NullMarked;
