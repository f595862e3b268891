// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime;

import dev.sluice.proxy.runtime.config.DrainConfig;
import dev.sluice.proxy.runtime.config.LimitType;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.config.NetworkConfig;
import java.time.Duration;
import java.util.Map;

/** Creates configurations in which only the limits and timeouts that a test chooses are reached. */
public final class TestLimits {

  /** A timeout that does not expire during a test, even on an overloaded machine. */
  public static final Duration NEVER = Duration.ofHours(1);

  public static final NetworkConfig NETWORK = logRateLimit(NEVER);
  public static final DrainConfig DRAIN = DrainConfig.ofTimeout(NEVER);

  private static final Duration NO_LOG_RATE_LIMIT = Duration.ZERO;

  private TestLimits() {}

  public static ProxyFixture.Options connectTimeout(int timeoutMs) {
    return ProxyFixture.Options.DEFAULT.withNetwork(
        network(Map.of(LimitType.CONNECT_TIMEOUT, Duration.ofMillis(timeoutMs))));
  }

  public static ProxyFixture.Options idleTimeouts(Duration idle, Duration unauthenticated) {
    return ProxyFixture.Options.DEFAULT.withNetwork(
        network(
            Map.of(
                LimitType.IDLE_TIMEOUT, idle, LimitType.AUTHENTICATION_TIMEOUT, unauthenticated)));
  }

  public static ProxyFixture.Options partialFrameTimeout(Duration timeout) {
    return ProxyFixture.Options.DEFAULT.withNetwork(
        network(Map.of(LimitType.PARTIAL_FRAME_TIMEOUT, timeout)));
  }

  public static NetworkConfig shutdownTimeout(Duration timeout) {
    return network(Map.of(), timeout, NO_LOG_RATE_LIMIT);
  }

  public static NetworkConfig handshakeTimeout(Duration timeout) {
    return network(Map.of(LimitType.TLS_HANDSHAKE_TIMEOUT, timeout));
  }

  public static NetworkConfig logRateLimit(Duration interval) {
    return network(Map.of(), NEVER, interval);
  }

  public static ProxyFixture.Options limits(
      int maxFrameSize, int maxConnections, int maxInFlightRequests) {
    return ProxyFixture.Options.DEFAULT
        .withNetwork(logRateLimit(NO_LOG_RATE_LIMIT))
        .withLimits(new LimitsConfig(maxFrameSize, maxConnections, maxInFlightRequests));
  }

  public static NetworkConfig network(Map<LimitType, Duration> timeouts) {
    return network(timeouts, NEVER, NO_LOG_RATE_LIMIT);
  }

  private static NetworkConfig network(
      Map<LimitType, Duration> timeouts, Duration shutdown, Duration logInterval) {
    return new NetworkConfig(
        NetworkConfig.DEFAULT_WORKER_THREADS,
        shutdown,
        timeouts.getOrDefault(LimitType.IDLE_TIMEOUT, NEVER),
        timeouts.getOrDefault(LimitType.AUTHENTICATION_TIMEOUT, NEVER),
        timeouts.getOrDefault(LimitType.PARTIAL_FRAME_TIMEOUT, NEVER),
        timeouts.getOrDefault(LimitType.CONNECT_TIMEOUT, NEVER),
        timeouts.getOrDefault(LimitType.TLS_HANDSHAKE_TIMEOUT, NEVER),
        logInterval,
        NetworkConfig.DEFAULT.maxLoginPorts());
  }

  public static ProxyFixture.Options loginPorts(int count) {
    return ProxyFixture.Options.DEFAULT.withNetwork(
        new NetworkConfig(
            NetworkConfig.DEFAULT_WORKER_THREADS,
            NEVER,
            NEVER,
            NEVER,
            NEVER,
            NEVER,
            NEVER,
            NEVER,
            count));
  }
}
