// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.model;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** The samples of a run. Each is appended to a CSV file at once. Not thread-safe. */
public final class SampleLog {

  private final Path file;
  private final List<Sample> samples = new ArrayList<>();

  /** Creates or replaces the file. */
  public SampleLog(Path file) throws IOException {
    this.file = Files.writeString(file, "workload,variant,round,metric,value\n");
  }

  public void add(Workload workload, String variant, int round, BenchMetric metric, double value)
      throws IOException {
    samples.add(new Sample(workload, variant, round, metric, value));
    var line =
        String.format(
            Locale.ROOT,
            "%s,%s,%d,\"%s\",%.4f\n",
            workload.label(),
            variant,
            round,
            metric.title(),
            value);
    Files.writeString(file, line, StandardOpenOption.APPEND);
  }

  /** Returns the variants that have samples for the workload, in the order of their first. */
  public List<String> variants(Workload workload) {
    return samples.stream()
        .filter(sample -> sample.workload() == workload)
        .map(Sample::variant)
        .distinct()
        .toList();
  }

  /** Returns the median of a variant's samples, or empty if it has none. */
  public Optional<MedianConfidenceInterval> median(
      Workload workload, BenchMetric metric, String variant) {
    return summarize(List.copyOf(byRound(workload, metric, variant).values()));
  }

  /** Returns the median of the ratios within each round, or empty if no round has both variants. */
  public Optional<MedianConfidenceInterval> ratio(
      Workload workload, BenchMetric metric, String variant, String reference) {
    var references = byRound(workload, metric, reference);
    var ratios = new ArrayList<Double>();
    for (var sample : byRound(workload, metric, variant).entrySet()) {
      var divisor = references.get(sample.getKey());
      if (divisor != null) {
        ratios.add(sample.getValue() / divisor);
      }
    }
    return summarize(ratios);
  }

  private Map<Integer, Double> byRound(Workload workload, BenchMetric metric, String variant) {
    return samples.stream()
        .filter(sample -> sample.workload() == workload && sample.metric() == metric)
        .filter(sample -> sample.variant().equals(variant))
        .collect(Collectors.toMap(Sample::round, Sample::value));
  }

  private static Optional<MedianConfidenceInterval> summarize(List<Double> values) {
    return values.isEmpty() ? Optional.empty() : Optional.of(MedianConfidenceInterval.of(values));
  }
}
