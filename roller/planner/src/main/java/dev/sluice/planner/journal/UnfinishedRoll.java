package dev.sluice.planner.journal;

import java.time.Instant;

/**
 * A roll that can be resumed.
 *
 * @param history the history so far; see {@link RollHistory#afterHalt}
 * @param updatedAt the time of its last entry
 */
public record UnfinishedRoll(RollRequest request, RollHistory history, Instant updatedAt) {}
