// SPDX-License-Identifier: Apache-2.0
/**
 * The virtual cluster lifecycle as a pure state machine.
 *
 * <p>The runtime keeps one {@code VirtualClusterLifecycle} per virtual cluster. For each {@code
 * LifecycleEvent}, {@code LifecycleStateMachine} returns the next state and the actions to execute.
 * The runtime reports the results of those actions as further events.
 *
 * <p>This module performs no I/O and uses no clocks, randomness or threads. Its values are
 * immutable.
 */
@NullMarked
package dev.sluice.proxy.lifecycle;

import org.jspecify.annotations.NullMarked;
