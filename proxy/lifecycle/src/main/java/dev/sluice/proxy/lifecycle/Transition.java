// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle;

import dev.sluice.proxy.lifecycle.VirtualClusterState.Kind;
import java.time.Instant;

/**
 * An entry in the transition history.
 *
 * @param generation the generation of the new state
 */
public record Transition(Instant at, Kind from, Kind to, TransitionReason reason, int generation) {}
