package dev.sluice.filter;

/**
 * A filter result that closes the client connection.
 *
 * @param why the reason to log
 */
public record CloseConnection(String why) implements RequestFilterResult, ResponseFilterResult {}
