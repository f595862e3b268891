// SPDX-License-Identifier: Apache-2.0
/**
 * Executes the planner's decisions: restarts, config updates and leader elections. The commands
 * that stop and start a node are in {@code platform}.
 */
@NullMarked
package dev.sluice.roller.runtime.act;

import org.jspecify.annotations.NullMarked;
