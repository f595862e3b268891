// SPDX-License-Identifier: Apache-2.0
/** Decides when the next step of a restart may run. */
@NullMarked
package dev.sluice.roller.planner.steps;

import org.jspecify.annotations.NullMarked;
