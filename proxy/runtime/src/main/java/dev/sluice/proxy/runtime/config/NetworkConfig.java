// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.config;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/**
 * The proxy-wide thread and timeout settings.
 *
 * @param workerThreads the number of event loops, from 1 to 256
 * @param shutdownTimeout the maximum duration of a graceful shutdown
 * @param idleTimeout how long a connection may be inactive
 * @param authenticationTimeout how long a connection may stay open without authenticating, if the
 *     target cluster requires SASL; starts after the TLS handshake
 * @param partialFrameTimeout how long a partial frame may make no progress; also limits the wait
 *     for a response after the client's EOF
 * @param connectTimeout the timeout for connecting to one upstream address; for a health check,
 *     this includes the TLS handshake
 * @param tlsHandshakeTimeout the timeout for a TLS handshake with a client or broker
 * @param logRateLimitInterval the minimum time between log messages about closed or rejected
 *     connections, per virtual cluster and cause; not configurable
 * @param maxLoginPorts the number of broker connections that all clients together may hold before
 *     they have authenticated; not configurable
 */
public record NetworkConfig(
    @ConfigKey("workerThreadCount") int workerThreads,
    Duration shutdownTimeout,
    @ConfigKey("authenticatedIdleTimeout") Duration idleTimeout,
    @ConfigKey("unauthenticatedIdleTimeout") Duration authenticationTimeout,
    Duration partialFrameTimeout,
    Duration connectTimeout,
    Duration tlsHandshakeTimeout,
    Duration logRateLimitInterval,
    int maxLoginPorts) {

  public static final int DEFAULT_WORKER_THREADS = 2;
  public static final Duration DEFAULT_SHUTDOWN_TIMEOUT = Duration.ofSeconds(15);
  public static final Duration DEFAULT_IDLE_TIMEOUT = Duration.ofMinutes(10);
  public static final Duration DEFAULT_AUTHENTICATION_TIMEOUT = Duration.ofSeconds(30);

  /** Twice the default {@code request.timeout.ms}, so that a slow client times out first. */
  public static final Duration DEFAULT_PARTIAL_FRAME_TIMEOUT = Duration.ofMinutes(1);

  public static final Duration DEFAULT_CONNECT_TIMEOUT = Duration.ofSeconds(10);

  /**
   * The default {@code socket.connection.setup.timeout.max.ms} of Kafka clients (KIP-601). The
   * handshakes of a reconnect storm share the CPU and finish at about the same time, so a shorter
   * timeout can fail all of them.
   */
  public static final Duration DEFAULT_TLS_HANDSHAKE_TIMEOUT = Duration.ofSeconds(30);

  public static final Duration DEFAULT_LOG_RATE_LIMIT_INTERVAL = Duration.ofSeconds(10);

  /** The default settings. */
  public static final NetworkConfig DEFAULT =
      new NetworkConfig(
          DEFAULT_WORKER_THREADS,
          DEFAULT_SHUTDOWN_TIMEOUT,
          DEFAULT_IDLE_TIMEOUT,
          DEFAULT_AUTHENTICATION_TIMEOUT,
          DEFAULT_PARTIAL_FRAME_TIMEOUT,
          DEFAULT_CONNECT_TIMEOUT,
          DEFAULT_TLS_HANDSHAKE_TIMEOUT,
          DEFAULT_LOG_RATE_LIMIT_INTERVAL,
          ephemeralPortCount() / 2);

  private static int ephemeralPortCount() {
    try {
      var range =
          Files.readAllLines(Path.of("/proc/sys/net/ipv4/ip_local_port_range"))
              .getFirst()
              .strip()
              .split("\\s+", -1);
      return Integer.parseInt(range[1]) - Integer.parseInt(range[0]) + 1;
    } catch (IOException | RuntimeException _) {
      return 16_384; // The range of RFC 6335, which other systems use.
    }
  }
}
