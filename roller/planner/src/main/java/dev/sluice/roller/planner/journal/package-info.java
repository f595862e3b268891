// SPDX-License-Identifier: Apache-2.0
/** State carried between decisions, such as earlier actions and the progress of restarts. */
@NullMarked
package dev.sluice.roller.planner.journal;

import org.jspecify.annotations.NullMarked;
