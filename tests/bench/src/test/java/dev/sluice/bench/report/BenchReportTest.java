// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.report;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.bench.model.BenchMetric;
import dev.sluice.bench.model.SampleLog;
import dev.sluice.bench.model.Workload;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("integration")
class BenchReportTest {

  @TempDir private Path dir;

  /** The limit is 1.1. The speed of the machine changes by more than that between rounds. */
  @ParameterizedTest
  @CsvSource({
    "1.00 1.01 1.02 1.03 1.04 1.05 1.09, 1.03 (1.00–1.09), met, true",
    "1.00 1.01 1.02 1.03 1.04 1.05 1.11, 1.03 (1.00–1.11), level, true",
    "1.09 1.21 1.22 1.23 1.24 1.25 1.26, 1.23 (1.09–1.26), level, true",
    "1.11 1.21 1.22 1.23 1.24 1.25 1.26, 1.23 (1.11–1.26), missed, false",
    "0.1 1.01 1.02 1.03 1.04 1.05 1.06 1.07 1.08 1.09 9, 1.05 (1.01–1.09), met, true",
    "1.00 1.01 1.02 1.03 1.04, 1.02 (1.00–1.04), not measured, false"
  })
  void shouldJudgeTargetByIntervalOfRatiosWithinRounds(
      String ratios, String interval, String verdict, boolean reached) throws IOException {
    var goal =
        PerformanceGoal.ALL.stream()
            .filter(it -> it.metric() == BenchMetric.CONSUME_CPU)
            .findFirst()
            .orElseThrow();
    var samples = new SampleLog(dir.resolve("samples.csv"));
    int round = 0;
    for (var ratio : ratios.split(" ", -1)) {
      round++;
      samples.add(goal.workload(), goal.reference().name(), round, goal.metric(), round);
      samples.add(
          goal.workload(),
          goal.variant().name(),
          round,
          goal.metric(),
          round * Double.parseDouble(ratio));
    }

    assertThat(new BenchReport(samples).targets())
        .contains("| " + interval + " | ≤ 1.1 | " + verdict + " |");
    assertThat(goal.isReached(samples)).isEqualTo(reached);
  }

  @Test
  void shouldReportRatioWithoutTargetButNotJudgeIt() throws IOException {
    var goal =
        PerformanceGoal.ALL.stream().filter(it -> it.limit().isEmpty()).findFirst().orElseThrow();
    var samples = new SampleLog(dir.resolve("samples.csv"));
    assertThat(goal.isReached(samples)).as("before it is measured").isFalse();
    for (int round = 1; round <= 6; round++) {
      samples.add(goal.workload(), goal.reference().name(), round, goal.metric(), 1);
      samples.add(goal.workload(), goal.variant().name(), round, goal.metric(), 2);
    }

    assertThat(new BenchReport(samples).targets())
        .contains("| sluice ÷ haproxy-splice | 2.00 (2.00–2.00) |  | no target |");
    assertThat(goal.isReached(samples)).isTrue();
  }

  @Test
  void shouldPrintMediansAndKeepEverySample() throws IOException {
    var samples = new SampleLog(dir.resolve("samples.csv"));
    samples.add(Workload.GROWTH, "1", 1, BenchMetric.RELOAD, 10);
    samples.add(Workload.GROWTH, "1", 2, BenchMetric.RELOAD, 20);
    samples.add(Workload.GROWTH, "50", 1, BenchMetric.STARTUP, 1.5);

    assertThat(new BenchReport(samples).medians(Workload.GROWTH))
        .isEqualTo(
            """
            | idle virtual clusters | Startup (s) | Reload of one (ms) |
            | --- | --- | --- |
            | 1 |  | 15 |
            | 50 | 1.5 |  |
            """);
    assertThat(dir.resolve("samples.csv"))
        .hasContent(
            """
            workload,variant,round,metric,value
            growth,1,1,"Reload of one (ms)",10.0000
            growth,1,2,"Reload of one (ms)",20.0000
            growth,50,1,"Startup (s)",1.5000
            """);
  }
}
