// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.report;

import dev.sluice.bench.model.BenchMetric;
import dev.sluice.bench.model.SampleLog;
import dev.sluice.bench.model.Workload;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** Formats the samples of a run as the Markdown tables of the performance page. */
public record BenchReport(SampleLog samples) {

  /** Returns the verdict for each target. */
  public String targets() {
    var table = header(List.of("Measurement", "Variants", "Ratio", "Target", "Verdict"));
    for (var goal : PerformanceGoal.ALL) {
      table.append(
          row(
              List.of(
                  goal.title(),
                  goal.variant().name() + " ÷ " + goal.reference().name(),
                  goal.ratio(samples).map(ratio -> ratio.format(2)).orElse(""),
                  goal.limit().isPresent() ? "≤ " + goal.limit().getAsDouble() : "",
                  goal.verdict(samples).name().toLowerCase(Locale.ROOT).replace('_', ' '))));
    }
    return table.toString();
  }

  /**
   * Returns the medians of a workload, with a row for each variant and a column for each metric
   * that was measured.
   */
  public String medians(Workload workload) {
    var variants = samples.variants(workload);
    var metrics =
        Stream.of(BenchMetric.values())
            .filter(
                metric ->
                    variants.stream()
                        .anyMatch(variant -> samples.median(workload, metric, variant).isPresent()))
            .toList();
    var table =
        header(
            Stream.concat(Stream.of(workload.title()), metrics.stream().map(BenchMetric::title))
                .toList());
    for (var variant : variants) {
      var cells =
          metrics.stream()
              .map(
                  metric ->
                      samples
                          .median(workload, metric, variant)
                          .map(value -> metric.format(value.median()))
                          .orElse(""));
      table.append(row(Stream.concat(Stream.of(variant), cells).toList()));
    }
    return table.toString();
  }

  private static StringBuilder header(List<String> titles) {
    return new StringBuilder(row(titles)).append(row(Collections.nCopies(titles.size(), "---")));
  }

  private static String row(List<String> cells) {
    return "| " + String.join(" | ", cells) + " |\n";
  }
}
