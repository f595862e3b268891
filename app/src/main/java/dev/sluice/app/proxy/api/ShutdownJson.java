package dev.sluice.app.proxy.api;

import org.jspecify.annotations.Nullable;

/**
 * The response to a stop request.
 *
 * @param shutdownTimeout an ISO 8601 duration
 * @param forcedConnections how many were force-closed, if the request has waited for the shutdown
 */
public record ShutdownJson(String shutdownTimeout, @Nullable Integer forcedConnections) {}
