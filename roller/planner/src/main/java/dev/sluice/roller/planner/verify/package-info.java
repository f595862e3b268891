// SPDX-License-Identifier: Apache-2.0
/** Compares changed nodes with their baselines, and the cluster with its health before the roll. */
@NullMarked
package dev.sluice.roller.planner.verify;

import org.jspecify.annotations.NullMarked;
