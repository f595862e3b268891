// SPDX-License-Identifier: Apache-2.0
/** The results of planning: node states, decisions, plans and their reasons. */
@NullMarked
package dev.sluice.roller.planner.model;

import org.jspecify.annotations.NullMarked;
