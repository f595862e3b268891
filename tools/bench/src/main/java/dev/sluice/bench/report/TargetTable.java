package dev.sluice.bench.report;

import dev.sluice.bench.model.MedianConfidenceInterval;
import dev.sluice.bench.model.ProxyVariant;
import dev.sluice.bench.model.Workload;
import dev.sluice.bench.model.WorkloadResult;
import java.util.List;
import java.util.Optional;

/**
 * Summarizes the main targets across workloads. It also has a row for each target that was not
 * measured.
 */
public record TargetTable(List<WorkloadResult> results) {

  /** The variants that the targets compare, and two that put the results in context. */
  public static final List<ProxyVariant> VARIANTS =
      List.of(
          ProxyVariant.DIRECT,
          ProxyVariant.RELAY,
          ProxyVariant.SLUICE,
          ProxyVariant.SLUICE_JDK,
          ProxyVariant.FILTERED,
          ProxyVariant.HAPROXY,
          ProxyVariant.HAPROXY_TUNED);

  public TargetTable {
    results = List.copyOf(results);
  }

  /** Returns the workloads that measure the targets. */
  public static List<Workload> workloads() {
    return PerformanceGoal.TARGETS.stream()
        .map(PerformanceGoal::workload)
        .distinct()
        .sorted()
        .toList();
  }

  /** Returns whether the whole confidence interval of every target is within its limit. */
  public boolean allMet() {
    return PerformanceGoal.TARGETS.stream()
        .allMatch(
            goal ->
                measure(goal)
                    .filter(value -> goal.verdict(value) == PerformanceGoal.Verdict.MET)
                    .isPresent());
  }

  public String markdown() {
    var table = new MarkdownTable(PerformanceGoal.HEADERS);
    PerformanceGoal.TARGETS.forEach(goal -> table.addRow(goal.row(measure(goal))));
    return table.render();
  }

  private Optional<MedianConfidenceInterval> measure(PerformanceGoal goal) {
    return results.stream()
        .filter(result -> result.workload() == goal.workload())
        .findFirst()
        .flatMap(goal.measurement());
  }
}
