// SPDX-License-Identifier: Apache-2.0
/** Selects the next batch, or the reason to wait or to halt. */
@NullMarked
package dev.sluice.roller.planner.plan;

import org.jspecify.annotations.NullMarked;
