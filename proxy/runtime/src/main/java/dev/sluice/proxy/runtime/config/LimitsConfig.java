// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.config;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/**
 * The resource limits of one virtual cluster.
 *
 * @param maxFrameSize the maximum request or response size in bytes; a larger frame closes the
 *     connection
 * @param maxConnections the maximum number of client connections; further ones are closed
 *     immediately
 * @param maxInFlightRequests the maximum number of in-flight requests per connection; reads pause
 *     at the limit
 * @param maxConnectionsPerAddress the maximum number of client connections from one IP address
 * @param maxMemory the memory budget in bytes, or empty for a share of the JVM's memory
 */
public record LimitsConfig(
    int maxFrameSize,
    int maxConnections,
    int maxInFlightRequests,
    int maxConnectionsPerAddress,
    OptionalLong maxMemory) {

  public static final int DEFAULT_MAX_FRAME_SIZE = 100 * 1024 * 1024;
  public static final int DEFAULT_MAX_CONNECTIONS = 10_000;

  /**
   * A broker processes a connection's requests one at a time, and a drain must wait for all that
   * were forwarded. At 150 ms each, this many take half of the default drain timeout.
   */
  public static final int DEFAULT_MAX_IN_FLIGHT_REQUESTS = 32;

  /** No limit, because all clients behind a load balancer or NAT can have the same address. */
  public static final int DEFAULT_MAX_CONNECTIONS_PER_ADDRESS = Integer.MAX_VALUE;

  /** The default limits. */
  public static final LimitsConfig DEFAULT =
      new LimitsConfig(
          DEFAULT_MAX_FRAME_SIZE, DEFAULT_MAX_CONNECTIONS, DEFAULT_MAX_IN_FLIGHT_REQUESTS);

  /** Creates limits with defaults for the remaining settings. */
  public LimitsConfig(int maxFrameSize, int maxConnections, int maxInFlightRequests) {
    this(
        maxFrameSize,
        maxConnections,
        maxInFlightRequests,
        DEFAULT_MAX_CONNECTIONS_PER_ADDRESS,
        OptionalLong.empty());
  }

  /** Describes the limits that differ, such as {@code maxConnections from 10000 to 500}. */
  public List<String> describeChangesTo(LimitsConfig next) {
    var nextValues = next.valuesByKey();
    var changes = new ArrayList<String>();
    valuesByKey()
        .forEach(
            (key, value) -> {
              if (!value.equals(nextValues.get(key))) {
                changes.add("%s from %s to %s".formatted(key, value, nextValues.get(key)));
              }
            });
    return changes;
  }

  private Map<String, Object> valuesByKey() {
    var values = new LinkedHashMap<String, Object>();
    values.put("maxFrameSize", maxFrameSize);
    values.put("maxConnections", maxConnections);
    values.put("maxInFlightRequests", maxInFlightRequests);
    boolean unlimited = maxConnectionsPerAddress == DEFAULT_MAX_CONNECTIONS_PER_ADDRESS;
    values.put("maxConnectionsPerAddress", unlimited ? "unlimited" : maxConnectionsPerAddress);
    values.put("maxMemory", maxMemory.isPresent() ? maxMemory.getAsLong() : "the default");
    return values;
  }
}
