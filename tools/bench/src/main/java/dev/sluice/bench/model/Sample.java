package dev.sluice.bench.model;

/**
 * One measurement of one variant.
 *
 * @param round the round number, starting at 1
 */
public record Sample(int round, ProxyVariant variant, BenchMetric metric, double value) {}
