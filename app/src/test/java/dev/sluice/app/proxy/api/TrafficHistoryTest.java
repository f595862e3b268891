// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.metrics.TrafficTotals;
import dev.sluice.proxy.runtime.metrics.VirtualClusterMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the history with real meters and a simulated clock. */
class TrafficHistoryTest {
  private final TrafficHistory history = new TrafficHistory();
  private VirtualClusterMetrics metrics = newMetrics();
  private long elapsedMs;
  private long clockOffsetMs;

  @Test
  void shouldDivideByActualElapsedTime() {
    respond(ApiKeys.PRODUCE, 7, 1);
    sampleAfter(5_000);
    respond(ApiKeys.PRODUCE, 12, 1);
    sampleAfter(5_000);
    respond(ApiKeys.FETCH, 12, 1);
    sampleAfter(20_000);
    sampleAfter(5_000);

    assertThat(history.cluster("orders").timestamps())
        .containsExactly(5_000L, 10_000L, 30_000L, 35_000L);
    assertThat(series().requestsPerSecond()).containsExactly(null, 2.4, 0.6, 0L);
    assertThat(series().requestBytesPerSecond()).containsExactly(null, 2_400L, 600L, 0L);
    assertThat(series().responseBytesPerSecond()).containsExactly(null, 120L, 30L, 0L);
    assertThat(series().connections()).containsExactly(3L, 3L, 3L, 3L);
  }

  @Test
  void shouldComputeP99OfEachIntervalAcrossApis() {
    sampleAfter(5_000);
    respond(ApiKeys.PRODUCE, 980, 1);
    respond(ApiKeys.METADATA, 20, 200);
    sampleAfter(5_000);
    respond(ApiKeys.PRODUCE, 99, 2);
    respond(ApiKeys.PRODUCE, 1, 200);
    sampleAfter(5_000);
    sampleAfter(5_000);

    assertThat(series().latencyP99Ms()).containsExactly(null, 175L, 2L, null);
  }

  @Test
  void shouldExcludeApisThatWaitByDesignFromP99() {
    sampleAfter(5_000);
    respond(ApiKeys.PRODUCE, 10, 3);
    List.of(ApiKeys.FETCH, ApiKeys.SHARE_FETCH, ApiKeys.JOIN_GROUP, ApiKeys.SYNC_GROUP)
        .forEach(api -> respond(api, 10, 500));
    sampleAfter(5_000);

    assertThat(series().latencyP99Ms()).containsExactly(null, 3L);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 30, 1_200, 45_000})
  void shouldReportConstantLatencyAccurately(long latencyMs) {
    sampleAfter(5_000);
    respond(ApiKeys.PRODUCE, 100, latencyMs);
    sampleAfter(5_000);

    assertThat(series().latencyP99Ms().getLast().doubleValue())
        .isBetween(0.98 * latencyMs, (double) latencyMs);
  }

  @Test
  void shouldLeaveGapWhenCountersAreReset() {
    respond(ApiKeys.PRODUCE, 100, 3);
    sampleAfter(5_000);
    metrics = newMetrics();
    respond(ApiKeys.PRODUCE, 5, 3);
    sampleAfter(5_000);
    respond(ApiKeys.PRODUCE, 5, 3);
    sampleAfter(5_000);

    assertThat(series().requestsPerSecond()).containsExactly(null, null, 1L);
    assertThat(series().latencyP99Ms()).containsExactly(null, null, 3L);
  }

  @Test
  void shouldKeepOnlyLast15Minutes() {
    for (int i = 1; i <= 400; i++) {
      respond(ApiKeys.PRODUCE, i, 1);
      sampleAfter(5_000);
    }

    assertThat(history.cluster("orders").timestamps())
        .hasSize(180)
        .startsWith(221 * 5_000L)
        .endsWith(400 * 5_000L);
    assertThat(series().requestsPerSecond()).hasSize(180).startsWith(44.2).endsWith(80L);
    var overview = history.overview();
    assertThat(overview.timestamps()).hasSize(30).startsWith(371 * 5_000L);
    assertThat(overview.virtualClusters().getFirst().requestsPerSecond())
        .isEqualTo(series().requestsPerSecond().subList(150, 180));
  }

  @Test
  void shouldForgetRemovedCluster() {
    sampleAfter(5_000);
    elapsedMs += 5_000;
    history.record(new LinkedHashMap<>(), elapsedMs, Duration.ofMillis(elapsedMs).toNanos());

    assertThat(history.overview().virtualClusters()).isEmpty();
    assertThat(series().connections()).containsExactly(null, null);

    sampleAfter(5_000);

    assertThat(series().connections()).containsExactly(null, null, 3L);
  }

  @Test
  void shouldKeepTimestampsAscendingWhenClockIsSetBack() {
    sampleAfter(5_000);
    sampleAfter(5_000);
    sampleAfter(5_000);
    clockOffsetMs = -12_000;
    respond(ApiKeys.PRODUCE, 10, 1);
    sampleAfter(5_000);

    assertThat(history.cluster("orders").timestamps()).containsExactly(5_000L, 8_000L);
    assertThat(series().requestsPerSecond()).containsExactly(null, 2L);
  }

  private void respond(ApiKeys api, int count, long latencyMs) {
    for (int i = 0; i < count; i++) {
      metrics.recordRequest(api.id, 1_000);
      metrics.recordLatency(api.id, Duration.ofMillis(latencyMs).toNanos());
      metrics.recordResponseBytes(50);
    }
  }

  private void sampleAfter(long delayMs) {
    elapsedMs += delayMs;
    var totals = new LinkedHashMap<String, TrafficTotals>();
    totals.put("orders", metrics.traffic(3));
    history.record(totals, elapsedMs + clockOffsetMs, Duration.ofMillis(elapsedMs).toNanos());
  }

  private TrafficJson.Series series() {
    return history.cluster("orders").series();
  }

  private static VirtualClusterMetrics newMetrics() {
    return new VirtualClusterMetrics(
        new PrometheusMeterRegistry(PrometheusConfig.DEFAULT),
        "orders",
        () -> 3,
        () -> LimitsConfig.DEFAULT);
  }
}
