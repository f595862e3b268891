/**
 * Simulates repeated reloads using the real reload and lifecycle state machines.
 *
 * <p>Random configuration changes overlap with setup failures, manual drains and shutdown. {@code
 * ReloadInvariantChecker} verifies the outcome of every reload.
 */
@NullMarked
package dev.sluice.simulation.reload;

import org.jspecify.annotations.NullMarked;
