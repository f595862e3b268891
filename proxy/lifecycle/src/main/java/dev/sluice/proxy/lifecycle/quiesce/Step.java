// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle.quiesce;

/**
 * The result of advancing the state machine that closes or switches a connection.
 *
 * @param respondEarly whether to answer {@link ConnectionSnapshot#waiting} in place of the broker
 * @param wakeAt when to advance again if there is no traffic, in nanoseconds
 */
public record Step<S>(S state, boolean respondEarly, long wakeAt) {}
