// SPDX-License-Identifier: Apache-2.0
/**
 * Runs the loop of a roll. {@link dev.sluice.roller.runtime.RollLoop} observes the cluster, lets
 * the planner classify the nodes and choose an action, confirms that action with a second
 * observation, journals it and executes it.
 *
 * <p>The loop knows only the interfaces in this package. The packages {@code observe}, {@code
 * journal} and {@code act} implement them, and {@code session} connects everything. One thread
 * makes all decisions. Probes and actions run on other threads with timeouts.
 */
@NullMarked
package dev.sluice.roller.runtime;

import org.jspecify.annotations.NullMarked;
