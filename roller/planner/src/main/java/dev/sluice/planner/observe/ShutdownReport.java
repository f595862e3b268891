package dev.sluice.planner.observe;

/**
 * How a process that the roll stopped has ended.
 *
 * @param evidence the observation that shows it, as a clause that starts with "it"
 */
public record ShutdownReport(boolean controlled, String evidence) {}
