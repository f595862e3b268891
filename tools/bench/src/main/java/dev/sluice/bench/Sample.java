package dev.sluice.bench;

/**
 * One measurement of one variant.
 *
 * @param round the round number, starting at 1
 */
record Sample(int round, Variant arm, BenchMetric metric, double value) {}
