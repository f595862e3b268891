// SPDX-License-Identifier: Apache-2.0
/** Compares changed nodes with their baselines. */
@NullMarked
package dev.sluice.roller.planner.verify;

import org.jspecify.annotations.NullMarked;
