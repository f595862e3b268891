package dev.sluice.bench;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * A performance goal of the proxy, evaluated against the median.
 *
 * @param atMost whether the threshold is a maximum rather than a minimum
 */
record PerformanceGoal(
    String what,
    Workload workload,
    Function<WorkloadResult, Optional<MedianConfidenceInterval>> figure,
    boolean atMost,
    double bound) {

  private static final double TAIL_SHARE = 1.05;
  private static final double TAIL_MILLIS = 0.3;

  static final List<PerformanceGoal> ALL =
      List.of(
          atMost(
              "CPU s/GB, both ways, × haproxy",
              Workload.SMALL,
              BenchMetric.CPU,
              Variant.HAPROXY,
              1.25),
          atMost(
              "CPU s/GB, both ways, × kroxylicious",
              Workload.SMALL,
              BenchMetric.CPU,
              Variant.KROXYLICIOUS,
              0.5),
          new PerformanceGoal(
              "throughput, both ways, × haproxy",
              Workload.SMALL,
              found -> found.ratio(BenchMetric.RATE, Variant.SLUICE, Variant.HAPROXY),
              false,
              0.97),
          atMost(
              "CPU s/GB, both ways, × relay", Workload.LARGE, BenchMetric.CPU, Variant.RELAY, 1.1),
          new PerformanceGoal(
              "p99 above 1.05 × direct + 0.3 ms, in ms",
              Workload.LATENCY,
              found ->
                  found.paired(
                      BenchMetric.P99, Variant.SLUICE, Variant.DIRECT, PerformanceGoal::tailExcess),
              true,
              0),
          atMost(
              "memory of an idle connection (1,000), × relay",
              Workload.IDLE,
              BenchMetric.IDLE_FEW,
              Variant.RELAY,
              1.5),
          atMost(
              "memory of an idle connection (10,000), × relay",
              Workload.IDLE,
              BenchMetric.IDLE_MANY,
              Variant.RELAY,
              1.5),
          own("s until the proxy serves one cluster", BenchMetric.START_ONE, 1.5),
          own("s for `sluice status`", BenchMetric.STATUS, 0.4),
          own("ms of a drain after the last answer", BenchMetric.DRAIN_BEYOND, 500));

  private static double tailExcess(double millis, double direct) {
    return millis - (TAIL_SHARE * direct + TAIL_MILLIS);
  }

  private static PerformanceGoal atMost(
      String what, Workload workload, BenchMetric metric, Variant other, double bound) {
    return new PerformanceGoal(
        what, workload, found -> found.ratio(metric, Variant.SLUICE, other), true, bound);
  }

  private static PerformanceGoal own(String what, BenchMetric metric, double bound) {
    return new PerformanceGoal(
        what, Workload.LIFECYCLE, found -> found.of(Variant.SLUICE, metric), true, bound);
  }

  boolean isReachedBy(MedianConfidenceInterval found) {
    return atMost ? found.median() <= bound : found.median() >= bound;
  }
}
