// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.report;

import static dev.sluice.bench.process.ProxyVariant.BASELINE;
import static dev.sluice.bench.process.ProxyVariant.BASELINE_TLS;
import static dev.sluice.bench.process.ProxyVariant.HAPROXY;
import static dev.sluice.bench.process.ProxyVariant.HAPROXY_SPLICE;
import static dev.sluice.bench.process.ProxyVariant.SLUICE;
import static dev.sluice.bench.process.ProxyVariant.SLUICE_LOGINS;
import static dev.sluice.bench.process.ProxyVariant.SLUICE_SASL;
import static dev.sluice.bench.process.ProxyVariant.SLUICE_TLS;
import static dev.sluice.bench.process.ProxyVariant.TENANT;

import dev.sluice.bench.model.BenchMetric;
import dev.sluice.bench.model.MedianConfidenceInterval;
import dev.sluice.bench.model.SampleLog;
import dev.sluice.bench.model.Workload;
import dev.sluice.bench.process.ProxyVariant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;

/**
 * A limit for the ratio between two variants.
 *
 * @param limit the highest acceptable value of the variant, divided by that of the reference, or
 *     empty if the ratio is only reported
 */
public record PerformanceGoal(
    String title,
    Workload workload,
    BenchMetric metric,
    ProxyVariant variant,
    ProxyVariant reference,
    OptionalDouble limit) {

  /** The published targets. */
  public static final List<PerformanceGoal> ALL =
      List.of(
          new PerformanceGoal(
              "Peak resident memory, eight consumers of 48 MB responses",
              Workload.LARGE_RESPONSES,
              BenchMetric.PEAK_RSS,
              TENANT,
              SLUICE,
              OptionalDouble.of(1.25)),
          new PerformanceGoal(
              "Bytes held for a consumer that stops reading",
              Workload.LARGE_RESPONSES,
              BenchMetric.HELD,
              TENANT,
              SLUICE,
              OptionalDouble.of(1)),
          new PerformanceGoal(
              "Consume CPU per GB",
              Workload.RECORDS_1000,
              BenchMetric.CONSUME_CPU,
              TENANT,
              SLUICE,
              OptionalDouble.of(1.1)),
          new PerformanceGoal(
              "CPU per GB, 1,000-byte records",
              Workload.RECORDS_1000,
              BenchMetric.CPU,
              SLUICE,
              HAPROXY,
              OptionalDouble.of(1)),
          new PerformanceGoal(
              "CPU per GB, 100-byte records",
              Workload.RECORDS_100,
              BenchMetric.CPU,
              SLUICE,
              HAPROXY,
              OptionalDouble.of(1)),
          // With splice(2), the bytes never enter HAProxy. Sluice has to read the headers.
          new PerformanceGoal(
              "CPU per GB, 1,000-byte records",
              Workload.RECORDS_1000,
              BenchMetric.CPU,
              SLUICE,
              HAPROXY_SPLICE,
              OptionalDouble.empty()),
          new PerformanceGoal(
              "CPU per GB, 100-byte records",
              Workload.RECORDS_100,
              BenchMetric.CPU,
              SLUICE,
              HAPROXY_SPLICE,
              OptionalDouble.empty()),
          new PerformanceGoal(
              "CPU per GB, without TLS",
              Workload.RECORDS_1000,
              BenchMetric.CPU,
              SLUICE,
              BASELINE,
              OptionalDouble.of(1)),
          new PerformanceGoal(
              "CPU per GB, TLS on both sides",
              Workload.RECORDS_1000,
              BenchMetric.CPU,
              SLUICE_TLS,
              BASELINE_TLS,
              OptionalDouble.of(1)),
          errorScan(Workload.OLD_FETCH),
          errorScan(Workload.PARTITIONS_1000),
          errorScan(Workload.OLD_FETCH_PARTITIONS_1000),
          new PerformanceGoal(
              "Pause of a reload",
              Workload.RELOADS,
              BenchMetric.PAUSE,
              SLUICE,
              BASELINE,
              OptionalDouble.of(1)),
          new PerformanceGoal(
              "CPU per GB with mapped logins",
              Workload.RECORDS_1000,
              BenchMetric.CPU,
              SLUICE_LOGINS,
              SLUICE_SASL,
              OptionalDouble.of(1)));

  /** How the confidence interval of the ratio relates to the limit. */
  enum Verdict {
    /** No part of it is above the limit. */
    MET,
    /** It includes the limit. */
    LEVEL,
    MISSED,
    /** The ratio was measured, and has no limit. */
    NO_TARGET,
    /** There are too few rounds for a confidence of 95%, or none. */
    NOT_MEASURED
  }

  private static PerformanceGoal errorScan(Workload workload) {
    var title = "Consume CPU per GB, " + workload.title();
    return new PerformanceGoal(
        title, workload, BenchMetric.CONSUME_CPU, SLUICE, BASELINE, OptionalDouble.of(1.03));
  }

  Optional<MedianConfidenceInterval> ratio(SampleLog samples) {
    return samples.ratio(workload, metric, variant.name(), reference.name());
  }

  Verdict verdict(SampleLog samples) {
    var ratio = ratio(samples).filter(MedianConfidenceInterval::isConclusive);
    if (ratio.isEmpty()) {
      return Verdict.NOT_MEASURED;
    }
    if (limit.isEmpty()) {
      return Verdict.NO_TARGET;
    }
    if (ratio.get().upper() <= limit.getAsDouble()) {
      return Verdict.MET;
    }
    return ratio.get().lower() <= limit.getAsDouble() ? Verdict.LEVEL : Verdict.MISSED;
  }

  /** Returns whether the ratio was measured, and misses no target. */
  public boolean isReached(SampleLog samples) {
    return switch (verdict(samples)) {
      case MET, LEVEL, NO_TARGET -> true;
      case MISSED, NOT_MEASURED -> false;
    };
  }
}
