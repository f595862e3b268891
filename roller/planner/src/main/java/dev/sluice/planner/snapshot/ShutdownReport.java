package dev.sluice.planner.snapshot;

/**
 * How a process that the roll stopped has ended.
 *
 * @param evidence the observation that shows it, as a clause that starts with "it"
 */
public record ShutdownReport(boolean controlled, String evidence) {}
