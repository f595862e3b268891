package dev.sluice.filter;

/**
 * The connection ends.
 *
 * @param why a sentence for the log
 */
public record CloseConnection(String why) implements RequestFilterResult, ResponseFilterResult {}
