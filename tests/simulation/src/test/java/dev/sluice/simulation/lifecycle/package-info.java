// SPDX-License-Identifier: Apache-2.0
/**
 * Simulates virtual clusters driven by the real lifecycle state machine.
 *
 * <p>Actions complete late or fail while reloads, retries, drains and shutdown are requested at
 * random times. {@code LifecycleInvariantChecker} checks every event against its own independent
 * records.
 */
@NullMarked
package dev.sluice.simulation.lifecycle;

import org.jspecify.annotations.NullMarked;
