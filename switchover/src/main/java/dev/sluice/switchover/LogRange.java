package dev.sluice.switchover;

/** The log start offset and the log end offset of a partition. */
record LogRange(long start, long end) {}
