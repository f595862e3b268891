package dev.sluice.bench.report;

import dev.sluice.bench.model.BenchMetric;
import dev.sluice.bench.model.ProxyVariant;
import dev.sluice.bench.model.WorkloadResult;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Formats a workload's values, comparisons and goals as Markdown tables. */
public final class ResultTables {

  private static final String NOT_APPLICABLE = "–";
  private static final int RATIO_DECIMALS = 2;

  /** The variants that are compared with the baselines. */
  private static final List<ProxyVariant> COMPARED_VARIANTS =
      List.of(ProxyVariant.DIRECT2, ProxyVariant.RELAY, ProxyVariant.SLUICE, ProxyVariant.FILTERED);

  private final WorkloadResult result;
  private final String kroxyliciousVersion;
  private final List<ProxyVariant> variants;
  private final List<BenchMetric> metrics;

  public ResultTables(WorkloadResult result, String kroxyliciousVersion) {
    this.kroxyliciousVersion = kroxyliciousVersion;
    this.result = result;
    this.variants =
        Stream.of(ProxyVariant.values())
            .filter(
                variant ->
                    result.samples().stream().anyMatch(sample -> sample.variant() == variant))
            .toList();
    this.metrics =
        Stream.of(BenchMetric.values())
            .filter(
                metric -> result.samples().stream().anyMatch(sample -> sample.metric() == metric))
            .toList();
  }

  public String markdown() {
    return Stream.of(valuesTable(), comparisonsTable(), goalsTable())
        .filter(table -> !table.isEmpty())
        .map(MarkdownTable::render)
        .reduce((above, below) -> above + "\n" + below)
        .orElse("");
  }

  /** Shows metrics as rows for a single variant, and as columns otherwise. */
  private MarkdownTable valuesTable() {
    if (variants.size() == 1) {
      var table = new MarkdownTable(List.of("metric", withVersion(variants.getFirst().label())));
      metrics.forEach(
          metric ->
              table.addRow(List.of(metric.title(), formatValue(variants.getFirst(), metric))));
      return table;
    }
    var table =
        new MarkdownTable(
            Stream.concat(Stream.of("variant"), metrics.stream().map(BenchMetric::title)).toList());
    for (var variant : variants) {
      table.addRow(
          Stream.concat(
                  Stream.of(withVersion(variant.label())),
                  metrics.stream().map(metric -> formatValue(variant, metric)))
              .toList());
    }
    return table;
  }

  private String formatValue(ProxyVariant variant, BenchMetric metric) {
    return result
        .summarize(variant, metric)
        .map(value -> value.format(metric.decimals()))
        .orElse(NOT_APPLICABLE);
  }

  private MarkdownTable comparisonsTable() {
    var baselines = baselines();
    var headers = new ArrayList<>(List.of("metric", "variant"));
    baselines.forEach(baseline -> headers.add("vs. " + withVersion(baseline.label())));
    var table = new MarkdownTable(headers);
    for (var metric : metrics) {
      for (var variant : COMPARED_VARIANTS) {
        var cells =
            baselines.stream()
                .map(baseline -> formatComparison(metric, variant, baseline))
                .toList();
        if (cells.stream().anyMatch(Optional::isPresent)) {
          var row = new ArrayList<>(List.of(metric.title(), variant.label()));
          cells.forEach(cell -> row.add(cell.orElse(NOT_APPLICABLE)));
          table.addRow(row);
        }
      }
    }
    return table;
  }

  private List<ProxyVariant> baselines() {
    return variants.stream()
        .filter(variant -> variant != ProxyVariant.DIRECT2 && variant != ProxyVariant.FILTERED)
        .filter(
            variant -> variant != ProxyVariant.SLUICE || variants.contains(ProxyVariant.FILTERED))
        .toList();
  }

  private Optional<String> formatComparison(
      BenchMetric metric, ProxyVariant variant, ProxyVariant baseline) {
    if (variant == baseline) {
      return Optional.empty();
    }
    return switch (metric.comparison()) {
      case NONE -> Optional.empty();
      case RATIO ->
          result.ratio(metric, variant, baseline).map(ratio -> "× " + ratio.format(RATIO_DECIMALS));
      case DIFFERENCE ->
          result
              .comparePaired(
                  metric,
                  variant,
                  baseline,
                  (variantValue, baselineValue) -> variantValue - baselineValue)
              .map(difference -> difference.formatSigned(metric.decimals()));
    };
  }

  private MarkdownTable goalsTable() {
    var table = new MarkdownTable(PerformanceGoal.HEADERS);
    for (var goal : PerformanceGoal.ALL) {
      if (goal.workload() == result.workload()) {
        var measured = goal.measurement().apply(result);
        if (measured.isPresent()) {
          table.addRow(goal.row(measured).stream().map(this::withVersion).toList());
        }
      }
    }
    return table;
  }

  /** Names the measured Kroxylicious release, because results may not apply to newer ones. */
  private String withVersion(String label) {
    return label.replace(ProxyVariant.KROXYLICIOUS.label(), kroxyliciousVersion);
  }
}
