package dev.sluice.bench.report;

import dev.sluice.bench.model.BenchMetric;
import dev.sluice.bench.model.MedianConfidenceInterval;
import dev.sluice.bench.model.ProxyVariant;
import dev.sluice.bench.model.Workload;
import dev.sluice.bench.model.WorkloadResult;
import java.math.BigDecimal;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A performance goal of the proxy.
 *
 * @param atMost whether the threshold is a maximum rather than a minimum
 */
record PerformanceGoal(
    String description,
    Workload workload,
    Function<WorkloadResult, Optional<MedianConfidenceInterval>> measurement,
    boolean atMost,
    double threshold) {

  static final List<String> HEADERS = List.of("goal", "limit", "measured", "met");

  private static final double P99_FACTOR = 1.05;
  private static final double P99_ALLOWANCE_MS = 0.3;

  /** The rows of the {@link TargetTable}. */
  static final List<PerformanceGoal> TARGETS =
      List.of(
          maxRatio(
              "TLS on both sides, CPU per GB, × haproxy",
              Workload.TLS,
              BenchMetric.CPU,
              ProxyVariant.HAPROXY,
              0.8),
          maxRatio(
              "TLS on both sides, CPU per GB, × haproxy-tuned",
              Workload.TLS,
              BenchMetric.CPU,
              ProxyVariant.HAPROXY_TUNED,
              1),
          minTlsConsumeRate(ProxyVariant.HAPROXY),
          minTlsConsumeRate(ProxyVariant.HAPROXY_TUNED),
          maxFilterCost(
              "`TopicPrefix`, produce and consume CPU per GB, × unfiltered",
              Workload.PREFIX,
              BenchMetric.CPU,
              1.3),
          maxFilterCost(
              "`ProduceValidation`, produce CPU per GB, × unfiltered",
              Workload.VALIDATION,
              BenchMetric.PRODUCE_CPU,
              1.5),
          maxHandshakeTime(ProxyVariant.HAPROXY),
          maxHandshakeTime(ProxyVariant.HAPROXY_TUNED),
          new PerformanceGoal(
              "2,000 TLS clients at once, failures in all rounds",
              Workload.HANDSHAKES,
              result ->
                  result
                      .total(ProxyVariant.SLUICE, BenchMetric.HANDSHAKE_FAILURES)
                      .map(total -> new MedianConfidenceInterval(total, total, total, 1)),
              true,
              0),
          maxRatio(
              "Metadata with 100,000 partitions, CPU per response, × relay",
              Workload.METADATA,
              BenchMetric.METADATA_CPU,
              ProxyVariant.RELAY,
              2),
          maxRatio(
              "plaintext, CPU per GB, × relay",
              Workload.SMALL,
              BenchMetric.CPU,
              ProxyVariant.RELAY,
              1.1),
          maxRatio(
              "plaintext, resident memory, × relay",
              Workload.SMALL,
              BenchMetric.RSS,
              ProxyVariant.RELAY,
              1.5));

  /** The goals that appear only in the section of their workload. */
  private static final List<PerformanceGoal> OTHERS =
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

  static final List<PerformanceGoal> ALL =
      Stream.concat(TARGETS.stream(), OTHERS.stream()).toList();

  /** How a measurement compares with the threshold. */
  enum Verdict {
    MET("yes"),
    /** The median meets the goal, but its confidence interval is too wide to show that. */
    MEDIAN_ONLY("**median only**"),
    MISSED("**no**");

    private final String text;

    Verdict(String text) {
      this.text = text;
    }
  }

  private static PerformanceGoal minTlsConsumeRate(ProxyVariant baseline) {
    return new PerformanceGoal(
        "TLS consume throughput, × " + baseline.label(),
        Workload.TLS,
        result -> result.ratio(BenchMetric.CONSUME_RATE, ProxyVariant.SLUICE, baseline),
        false,
        0.9);
  }

  private static PerformanceGoal maxHandshakeTime(ProxyVariant baseline) {
    return maxRatio(
        "2,000 TLS clients at once, time until all are served, × " + baseline.label(),
        Workload.HANDSHAKES,
        BenchMetric.HANDSHAKE_TIME,
        baseline,
        1.5);
  }

  private static PerformanceGoal maxFilterCost(
      String description, Workload workload, BenchMetric metric, double threshold) {
    return new PerformanceGoal(
        description,
        workload,
        result -> result.ratio(metric, ProxyVariant.FILTERED, ProxyVariant.SLUICE),
        true,
        threshold);
  }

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

  Verdict verdict(MedianConfidenceInterval value) {
    if (!isMetBy(value.median())) {
      return Verdict.MISSED;
    }
    return value.isConclusive() && isMetBy(value.lower()) && isMetBy(value.upper())
        ? Verdict.MET
        : Verdict.MEDIAN_ONLY;
  }

  private boolean isMetBy(double value) {
    return atMost ? value <= threshold : value >= threshold;
  }

  /** Returns the cells under {@link #HEADERS}. */
  List<String> row(Optional<MedianConfidenceInterval> measured) {
    return List.of(
        description,
        (atMost ? "≤ " : "≥ ") + BigDecimal.valueOf(threshold).stripTrailingZeros().toPlainString(),
        measured.map(value -> value.format(2)).orElse("–"),
        measured.map(value -> verdict(value).text).orElse("**not measured**"));
  }
}
