// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import dev.sluice.proxy.lifecycle.quiesce.DrainCounts;

/**
 * The cause and the result of a proxy shutdown.
 *
 * @param byFailurePolicy whether the failure policy stopped the proxy after a virtual cluster
 *     failed permanently
 * @param reason a human-readable reason
 * @param connections what the shutdown did to the connections
 */
public record ShutdownResult(boolean byFailurePolicy, String reason, DrainCounts connections) {

  ShutdownResult plus(DrainCounts drained) {
    return new ShutdownResult(byFailurePolicy, reason, connections.plus(drained));
  }
}
