// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.drain;

import dev.sluice.proxy.lifecycle.quiesce.DrainCounts;
import java.time.Duration;
import java.time.Instant;

/**
 * The result of a drain, restart or reload for the connections of one virtual cluster.
 *
 * @param lateConnections how many of the connections were accepted during the drain
 * @param counts a busy connection that is going to be switched later counts as kept
 */
public record DrainReport(
    Instant startedAt, Duration duration, int lateConnections, DrainCounts counts) {}
