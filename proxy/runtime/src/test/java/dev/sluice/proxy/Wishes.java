package dev.sluice.proxy;

import java.time.Duration;
import java.util.Map;

/** Creates configurations with limits and timeouts that tests can reach quickly. */
final class Wishes {

  static final Duration EVERY_LINE = Duration.ZERO;

  private Wishes() {}

  static ProxyUnderTest.Wish connectTimeout(int millis) {
    return ProxyUnderTest.Wish.DEFAULT.network(
        network(Map.of(LimitType.CONNECT, Duration.ofMillis(millis))));
  }

  static ProxyUnderTest.Wish idle(Duration idle, Duration unauthenticated) {
    return ProxyUnderTest.Wish.DEFAULT.network(
        network(Map.of(LimitType.IDLE, idle, LimitType.UNAUTHENTICATED, unauthenticated)));
  }

  static ProxyUnderTest.Wish progress(Duration progress) {
    return ProxyUnderTest.Wish.DEFAULT.network(network(Map.of(LimitType.PROGRESS, progress)));
  }

  static NetworkConfig shutdown(Duration timeout) {
    return network(Map.of(), timeout, EVERY_LINE);
  }

  static NetworkConfig handshake(Duration limit) {
    return network(Map.of(LimitType.TLS_HANDSHAKE, limit));
  }

  static NetworkConfig logging(Duration interval) {
    return network(Map.of(), NetworkConfig.DEFAULT_SHUTDOWN_TIMEOUT, interval);
  }

  static ProxyUnderTest.Wish limits(int maxFrameSize, int maxConnections, int maxInFlight) {
    return ProxyUnderTest.Wish.DEFAULT
        .network(logging(EVERY_LINE))
        .limits(new LimitsConfig(maxFrameSize, maxConnections, maxInFlight));
  }

  private static NetworkConfig network(Map<LimitType, Duration> timeOuts) {
    return network(timeOuts, NetworkConfig.DEFAULT_SHUTDOWN_TIMEOUT, EVERY_LINE);
  }

  private static NetworkConfig network(
      Map<LimitType, Duration> timeOuts, Duration shutdown, Duration logInterval) {
    return new NetworkConfig(
        NetworkConfig.DEFAULT_WORKER_THREADS,
        shutdown,
        timeOuts.getOrDefault(LimitType.IDLE, NetworkConfig.DEFAULT_IDLE_TIMEOUT),
        timeOuts.getOrDefault(
            LimitType.UNAUTHENTICATED, NetworkConfig.DEFAULT_UNAUTHENTICATED_IDLE_TIMEOUT),
        timeOuts.getOrDefault(LimitType.PROGRESS, NetworkConfig.DEFAULT_PROGRESS_TIMEOUT),
        timeOuts.getOrDefault(LimitType.CONNECT, NetworkConfig.DEFAULT_CONNECT_TIMEOUT),
        timeOuts.getOrDefault(LimitType.TLS_HANDSHAKE, NetworkConfig.DEFAULT_TLS_HANDSHAKE_TIMEOUT),
        logInterval);
  }
}
