package dev.sluice.switchover.command.compare;

/** The log start offset and the log end offset of a partition. */
public record LogRange(long start, long end) {}
