// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.model;

/**
 * One measurement.
 *
 * @param variant the proxy, or for {@link Workload#GROWTH} its number of virtual clusters
 * @param round starts at 1
 * @param value in the unit of the metric's title
 */
public record Sample(
    Workload workload, String variant, int round, BenchMetric metric, double value) {}
