// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that the metrics reference is current. {@code -Dgenerate=true} rewrites it. */
class MetricsPageTest {

  @Test
  void shouldMatchCommittedPage() throws IOException {
    GeneratedPage.of("metrics.md").assertUpToDate(MetricsPage.render());
  }

  @Test
  void shouldHaveUniqueMetricNames() {
    assertThat(Stream.of(ExposedMetrics.ofProxy(), ExposedMetrics.ofRoll()))
        .allSatisfy(
            metrics -> assertThat(metrics).extracting(PrometheusNames::of).doesNotHaveDuplicates());
  }

  @Test
  void shouldDescribeMeaningAndUseOfEveryMetric() {
    assertThat(Stream.concat(ExposedMetrics.ofProxy().stream(), ExposedMetrics.ofRoll().stream()))
        .allSatisfy(
            metric -> {
              assertThat(metric.description()).endsWith(".");
              assertThat(metric.usage()).endsWith(".");
            });
  }
}
