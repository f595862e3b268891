package dev.sluice.app.configuration;

import dev.sluice.proxy.NetworkConfig;

/** Parses {@code network.proxy}. */
final class NetworkConfigParser {

  private NetworkConfigParser() {}

  static NetworkConfig bind(ConfigNode root) {
    var entry = root.entry("network").entry("proxy");
    return new NetworkConfig(
        entry.integer("workerThreadCount").orElse(NetworkConfig.DEFAULT_WORKER_THREADS),
        entry.duration("shutdownTimeout").orElse(NetworkConfig.DEFAULT_SHUTDOWN_TIMEOUT),
        entry.duration("idleTimeout").orElse(NetworkConfig.DEFAULT_IDLE_TIMEOUT),
        entry
            .duration("unauthenticatedIdleTimeout")
            .orElse(NetworkConfig.DEFAULT_UNAUTHENTICATED_IDLE_TIMEOUT),
        entry.duration("progressTimeout").orElse(NetworkConfig.DEFAULT_PROGRESS_TIMEOUT),
        entry.duration("connectTimeout").orElse(NetworkConfig.DEFAULT_CONNECT_TIMEOUT),
        entry.duration("tlsHandshakeTimeout").orElse(NetworkConfig.DEFAULT_TLS_HANDSHAKE_TIMEOUT),
        entry.duration("repeatedLogInterval").orElse(NetworkConfig.DEFAULT_REPEATED_LOG_INTERVAL));
  }
}
