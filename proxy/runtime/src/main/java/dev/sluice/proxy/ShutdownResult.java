package dev.sluice.proxy;

/**
 * The cause of a proxy shutdown.
 *
 * @param byPolicy whether the failure policy stopped the proxy after a virtual cluster failed
 *     permanently
 * @param why a human-readable reason
 */
public record ShutdownResult(boolean byPolicy, String why) {}
