// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The recent traffic of one virtual cluster.
 *
 * @param timestamps the end of each interval in milliseconds since the Unix epoch, oldest first
 */
record TrafficJson(long intervalMs, List<Long> timestamps, @JsonUnwrapped Series series) {

  /** The values at each timestamp. Null means that there is no data. */
  record Series(
      String name,
      List<@Nullable Number> requestBytesPerSecond,
      List<@Nullable Number> responseBytesPerSecond,
      List<@Nullable Number> requestsPerSecond,
      List<@Nullable Number> latencyP99Ms,
      List<@Nullable Number> connections) {}

  /** The recent traffic of all virtual clusters, in configuration order. */
  record Overview(long intervalMs, List<Long> timestamps, List<Series> virtualClusters) {}
}
