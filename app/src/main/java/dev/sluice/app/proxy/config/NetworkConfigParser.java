package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigTreeNode;
import dev.sluice.proxy.config.NetworkConfig;

/** Parses {@code network.proxy}. */
final class NetworkConfigParser {

  private NetworkConfigParser() {}

  static NetworkConfig parse(ConfigTreeNode root) {
    var section = root.child("network").child("proxy");
    return new NetworkConfig(
        section.getInt("workerThreadCount").orElse(NetworkConfig.DEFAULT_WORKER_THREADS),
        section.getDuration("shutdownTimeout").orElse(NetworkConfig.DEFAULT_SHUTDOWN_TIMEOUT),
        section
            .getDuration(section.keyOrAlias("idleTimeout", "authenticatedIdleTimeout"))
            .orElse(NetworkConfig.DEFAULT_IDLE_TIMEOUT),
        section
            .getDuration(section.keyOrAlias("authenticationTimeout", "unauthenticatedIdleTimeout"))
            .orElse(NetworkConfig.DEFAULT_AUTHENTICATION_TIMEOUT),
        section
            .getDuration("partialFrameTimeout")
            .orElse(NetworkConfig.DEFAULT_PARTIAL_FRAME_TIMEOUT),
        section.getDuration("connectTimeout").orElse(NetworkConfig.DEFAULT_CONNECT_TIMEOUT),
        section
            .getDuration("tlsHandshakeTimeout")
            .orElse(NetworkConfig.DEFAULT_TLS_HANDSHAKE_TIMEOUT),
        section
            .getDuration("logRateLimitInterval")
            .orElse(NetworkConfig.DEFAULT_LOG_RATE_LIMIT_INTERVAL));
  }
}
