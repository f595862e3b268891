package dev.sluice.proxy.cluster;

/**
 * The cause and the result of a proxy shutdown.
 *
 * @param byFailurePolicy whether the failure policy stopped the proxy after a virtual cluster
 *     failed permanently
 * @param reason a human-readable reason
 * @param forcedConnections the number of connections that the shutdown has force-closed
 */
public record ShutdownResult(boolean byFailurePolicy, String reason, int forcedConnections) {

  ShutdownResult plusForced(int connections) {
    return new ShutdownResult(byFailurePolicy, reason, forcedConnections + connections);
  }
}
