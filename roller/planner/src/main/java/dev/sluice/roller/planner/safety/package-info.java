// SPDX-License-Identifier: Apache-2.0
/**
 * Checks whether a restart would take a partition below min ISR or cost the controller quorum its
 * majority, and whether a start would discard records.
 */
@NullMarked
package dev.sluice.roller.planner.safety;

import org.jspecify.annotations.NullMarked;
