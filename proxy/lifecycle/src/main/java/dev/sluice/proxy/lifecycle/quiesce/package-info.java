// SPDX-License-Identifier: Apache-2.0
/**
 * Decides how to close or switch a client connection without losing requests.
 *
 * <p>Once quiescing starts, the runtime reports all traffic to {@code QuiesceStateMachine}, which
 * decides what to forward, defer, throttle or reject, and when to close. {@code DrainOrder}
 * schedules the connections: each client is drained one node at a time, and different clients are
 * drained concurrently.
 *
 * <p>Times are nanoseconds from an arbitrary origin, as with {@code System.nanoTime}. Requests are
 * numbered in the order they were read. The runtime classifies them, so this package does not
 * depend on the Kafka protocol.
 */
@NullMarked
package dev.sluice.proxy.lifecycle.quiesce;

import org.jspecify.annotations.NullMarked;
