package dev.sluice.proxy;

import dev.sluice.proxy.config.LimitType;
import dev.sluice.proxy.config.LimitsConfig;
import dev.sluice.proxy.config.NetworkConfig;
import java.time.Duration;
import java.util.Map;

/** Creates configurations with limits and timeouts that tests can reach quickly. */
public final class TestLimits {

  static final Duration NO_LOG_RATE_LIMIT = Duration.ZERO;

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
    return network(Map.of(), NetworkConfig.DEFAULT_SHUTDOWN_TIMEOUT, interval);
  }

  public static ProxyFixture.Options limits(
      int maxFrameSize, int maxConnections, int maxInFlightRequests) {
    return ProxyFixture.Options.DEFAULT
        .withNetwork(logRateLimit(NO_LOG_RATE_LIMIT))
        .withLimits(new LimitsConfig(maxFrameSize, maxConnections, maxInFlightRequests));
  }

  public static NetworkConfig network(Map<LimitType, Duration> timeouts) {
    return network(timeouts, NetworkConfig.DEFAULT_SHUTDOWN_TIMEOUT, NO_LOG_RATE_LIMIT);
  }

  private static NetworkConfig network(
      Map<LimitType, Duration> timeouts, Duration shutdown, Duration logInterval) {
    return new NetworkConfig(
        NetworkConfig.DEFAULT_WORKER_THREADS,
        shutdown,
        timeouts.getOrDefault(LimitType.IDLE_TIMEOUT, NetworkConfig.DEFAULT_IDLE_TIMEOUT),
        timeouts.getOrDefault(
            LimitType.AUTHENTICATION_TIMEOUT, NetworkConfig.DEFAULT_AUTHENTICATION_TIMEOUT),
        timeouts.getOrDefault(
            LimitType.PARTIAL_FRAME_TIMEOUT, NetworkConfig.DEFAULT_PARTIAL_FRAME_TIMEOUT),
        timeouts.getOrDefault(LimitType.CONNECT_TIMEOUT, NetworkConfig.DEFAULT_CONNECT_TIMEOUT),
        timeouts.getOrDefault(
            LimitType.TLS_HANDSHAKE_TIMEOUT, NetworkConfig.DEFAULT_TLS_HANDSHAKE_TIMEOUT),
        logInterval);
  }
}
