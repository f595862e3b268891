// SPDX-License-Identifier: Apache-2.0
/** The operator's settings for a roll: limits, timeouts, exemptions and maintenance windows. */
@NullMarked
package dev.sluice.roller.planner.policy;

import org.jspecify.annotations.NullMarked;
