package dev.sluice.app.proxy.api;

/**
 * The response to a stop request.
 *
 * @param shutdownTimeout an ISO 8601 duration
 */
public record ShutdownJson(String shutdownTimeout) {}
