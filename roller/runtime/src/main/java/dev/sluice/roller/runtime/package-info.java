/**
 * Runs a roll. {@link dev.sluice.roller.runtime.RollLoop} observes the cluster, calls the planner, confirms
 * an action with a second observation, journals it and executes it.
 *
 * <p>One thread makes all decisions. Probes and actions run on other threads with timeouts. The
 * subpackages implement the interfaces declared here.
 */
@NullMarked
package dev.sluice.roller.runtime;

import org.jspecify.annotations.NullMarked;
