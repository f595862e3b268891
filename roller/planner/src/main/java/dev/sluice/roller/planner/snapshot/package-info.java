// SPDX-License-Identifier: Apache-2.0
/**
 * Immutable observations of a cluster. Each value is either known, with a timestamp, or missing,
 * with a reason.
 */
@NullMarked
package dev.sluice.roller.planner.snapshot;

import org.jspecify.annotations.NullMarked;
