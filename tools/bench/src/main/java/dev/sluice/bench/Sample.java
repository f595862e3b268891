package dev.sluice.bench;

/**
 * One figure of one arm.
 *
 * @param round from 1
 */
record Sample(int round, Variant arm, BenchMetric metric, double value) {}
