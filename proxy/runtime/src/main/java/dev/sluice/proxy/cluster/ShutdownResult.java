package dev.sluice.proxy.cluster;

/**
 * The cause of a proxy shutdown.
 *
 * @param byFailurePolicy whether the failure policy stopped the proxy after a virtual cluster
 *     failed permanently
 * @param reason a human-readable reason
 */
public record ShutdownResult(boolean byFailurePolicy, String reason) {}
