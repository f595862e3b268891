package dev.sluice.bench.report;

import dev.sluice.bench.model.BenchMetric;
import dev.sluice.bench.model.MedianConfidenceInterval;
import dev.sluice.bench.model.ProxyVariant;
import dev.sluice.bench.model.Workload;
import dev.sluice.bench.model.WorkloadResult;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * A performance goal of the proxy, evaluated against the median.
 *
 * @param atMost whether the threshold is a maximum rather than a minimum
 */
record PerformanceGoal(
    String description,
    Workload workload,
    Function<WorkloadResult, Optional<MedianConfidenceInterval>> measurement,
    boolean atMost,
    double threshold) {

  private static final double P99_FACTOR = 1.05;
  private static final double P99_ALLOWANCE_MS = 0.3;

  static final List<PerformanceGoal> ALL =
      List.of(
          maxRatio(
              "combined CPU s/GB, × haproxy",
              Workload.SMALL,
              BenchMetric.CPU,
              ProxyVariant.HAPROXY,
              1.25),
          maxRatio(
              "combined CPU s/GB, × kroxylicious",
              Workload.SMALL,
              BenchMetric.CPU,
              ProxyVariant.KROXYLICIOUS,
              0.5),
          new PerformanceGoal(
              "combined throughput, × haproxy",
              Workload.SMALL,
              result -> result.ratio(BenchMetric.RATE, ProxyVariant.SLUICE, ProxyVariant.HAPROXY),
              false,
              0.97),
          maxRatio(
              "combined CPU s/GB, × relay",
              Workload.LARGE,
              BenchMetric.CPU,
              ProxyVariant.RELAY,
              1.1),
          new PerformanceGoal(
              "p99 above 1.05 × direct + 0.3 ms, in ms",
              Workload.LATENCY,
              result ->
                  result.comparePaired(
                      BenchMetric.P99,
                      ProxyVariant.SLUICE,
                      ProxyVariant.DIRECT,
                      PerformanceGoal::excessP99Ms),
              true,
              0),
          maxRatio(
              "memory of an idle connection (1,000), × relay",
              Workload.IDLE,
              BenchMetric.IDLE_MEMORY_1K,
              ProxyVariant.RELAY,
              1.5),
          maxRatio(
              "memory of an idle connection (10,000), × relay",
              Workload.IDLE,
              BenchMetric.IDLE_MEMORY_10K,
              ProxyVariant.RELAY,
              1.5),
          maxValue(Workload.CONNECTIONS, BenchMetric.FIRST_PAGE, 200),
          maxValue(Workload.CONNECTIONS, BenchMetric.LAST_PAGE, 200),
          maxValue(Workload.CONNECTIONS, BenchMetric.SORTED_PAGE, 200),
          maxValue(Workload.CONNECTIONS, BenchMetric.SEARCHED_PAGE, 200),
          maxValue(Workload.DASHBOARD, BenchMetric.DASHBOARD_CPU_RATIO, 1.03),
          maxValue(Workload.DASHBOARD, BenchMetric.DASHBOARD_CPU_SHARE, 3),
          maxValue(Workload.LIFECYCLE, BenchMetric.STARTUP_ONE_CLUSTER, 1.5),
          maxValue(Workload.LIFECYCLE, BenchMetric.STATUS, 0.4),
          maxValue(Workload.LIFECYCLE, BenchMetric.DRAIN_OVERHEAD, 500));

  private static double excessP99Ms(double proxyMs, double directMs) {
    return proxyMs - (P99_FACTOR * directMs + P99_ALLOWANCE_MS);
  }

  private static PerformanceGoal maxRatio(
      String description,
      Workload workload,
      BenchMetric metric,
      ProxyVariant baseline,
      double threshold) {
    return new PerformanceGoal(
        description,
        workload,
        result -> result.ratio(metric, ProxyVariant.SLUICE, baseline),
        true,
        threshold);
  }

  private static PerformanceGoal maxValue(Workload workload, BenchMetric metric, double threshold) {
    return new PerformanceGoal(
        metric.title(),
        workload,
        result -> result.summarize(ProxyVariant.SLUICE, metric),
        true,
        threshold);
  }

  boolean isMetBy(MedianConfidenceInterval result) {
    return atMost ? result.median() <= threshold : result.median() >= threshold;
  }
}
