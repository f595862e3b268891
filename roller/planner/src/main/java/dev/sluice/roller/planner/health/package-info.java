// SPDX-License-Identifier: Apache-2.0
/** Compares the cluster with its health before the roll. */
@NullMarked
package dev.sluice.roller.planner.health;

import org.jspecify.annotations.NullMarked;
