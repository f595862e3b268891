// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.protocol.RemovedApiVersion;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.config.LimitType;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.memory.MemoryManager;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;

class VirtualClusterMetricsTest {

  private final SimpleMeterRegistry registry = new SimpleMeterRegistry();

  @Test
  void shouldRegisterMetersOnCreation() {
    var _ = new VirtualClusterMetrics(registry, "one", () -> 0, () -> LimitsConfig.DEFAULT);
    assertThat(registry.getMeters())
        .extracting(meter -> meter.getId().getName())
        .contains(
            "sluice.client.connections",
            "sluice.requests.in.flight",
            "sluice.disconnects",
            "sluice.request.bytes",
            "sluice.response.bytes");
    for (var cause : DisconnectCause.values()) {
      assertThat(registry.get("sluice.disconnects").tag("cause", cause.label()).counter().count())
          .isZero();
    }
  }

  @Test
  void shouldRegisterExactlyTheDefinedMetrics() {
    var metrics = new VirtualClusterMetrics(registry, "one", () -> 0, () -> LimitsConfig.DEFAULT);
    metrics.recordRequest(ApiKeys.FETCH.id, 100);
    metrics.recordLatency(ApiKeys.FETCH.id, 5);
    metrics.recordRemovedApiRequest(new RemovedApiVersion("Fetch", 3, 4));
    metrics.recordKafkaError(ApiKeys.FETCH.id, KafkaError.forCode((short) 1));

    metrics.recordDrain(Duration.ofMillis(1));
    metrics.registerMemory(MemoryManager.forJvm().register(OptionalLong.empty()));
    new CertificateMetrics(registry, "one").update(Map.of("tls", Instant.EPOCH));
    new LoginMetrics(registry, "one").update(0);

    new BrokerPortMetrics(registry, "one")
        .update(Map.of("local", new TreeMap<>(Map.of(1, new Endpoint("a", 1)))));
    new BrokerHealthMetrics(registry, "one")
        .update(
            List.of(
                new BrokerHealthMetrics.Sample(OptionalInt.of(1), "a:1", true, Optional.empty())));

    // This registry exposes histogram buckets as separate meters.
    assertThat(registry.getMeters().stream().map(meter -> meter.getId().getName()))
        .filteredOn(name -> !name.endsWith(".histogram"))
        .containsAll(definedNames(true))
        .isSubsetOf(definedNames(true));
    assertThat(registry.find("sluice.drain.connections").counters())
        .extracting(counter -> counter.getId().getTag("outcome"))
        .containsExactlyInAnyOrder("kept", "closed", "force_closed");
  }

  @Test
  void shouldExposeConfiguredLimits() {
    var _ =
        new VirtualClusterMetrics(registry, "one", () -> 0, () -> new LimitsConfig(1_000, 20, 3));
    assertThat(limitGauge("sluice.limit", "maxFrameSize")).isEqualTo(1_000);
    assertThat(limitGauge("sluice.limit", "maxConnections")).isEqualTo(20);
    assertThat(limitGauge("sluice.limit", "maxInFlightRequests")).isEqualTo(3);

    var _ = new ProxyMetrics(registry, TestLimits.handshakeTimeout(Duration.ofMillis(1_500)));
    assertThat(limitGauge("sluice.timeout", "tlsHandshakeTimeout")).isEqualTo(1.5);
    assertThat(limitGauge("sluice.timeout", "authenticatedIdleTimeout")).isEqualTo(3_600);
    assertThat(registry.getMeters().stream().map(meter -> meter.getId().getName()))
        .containsAll(definedNames(false));
  }

  private double limitGauge(String metric, String limit) {
    return registry.get(metric).tag("limit", limit).gauge().value();
  }

  @Test
  void shouldRegisterCounterForEveryLimit() {
    var metrics = new VirtualClusterMetrics(registry, "one", () -> 0, () -> LimitsConfig.DEFAULT);
    for (var limit : LimitType.values()) {
      var counter = registry.get("sluice.limit.reached").tag("limit", limit.label()).counter();
      assertThat(counter.count()).isZero();
      metrics.recordLimitReached(limit);
      assertThat(counter.count()).isEqualTo(1);
    }
  }

  @Test
  void shouldRequireValueForEveryLabel() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> ProxyMetricDefinitions.DISCONNECTS.newCounter("one"))
        .withMessageContaining("[virtual_cluster, cause]")
        .withMessageContaining("[one]");
  }

  @Test
  void shouldKeepConnectionGaugeAfterGarbageCollection() {
    var _ =
        new VirtualClusterMetrics(
            registry, "one", new AtomicInteger(7)::get, () -> LimitsConfig.DEFAULT);
    System.gc();
    System.gc();
    assertThat(registry.get("sluice.client.connections").gauge().value()).isEqualTo(7);
  }

  @Test
  void shouldUpdateAndRemoveCertificateGauges() {
    var metrics = new CertificateMetrics(registry, "one");
    metrics.update(Map.of("a", Instant.ofEpochSecond(5), "b", Instant.ofEpochSecond(6)));
    metrics.update(Map.of("a", Instant.ofEpochSecond(7)));

    assertThat(registry.get(ProxyMetricDefinitions.CERTIFICATE_EXPIRATION.name()).gauges())
        .singleElement()
        .satisfies(gauge -> assertThat(gauge.getId().getTag("gateway")).isEqualTo("a"))
        .satisfies(gauge -> assertThat(gauge.value()).isEqualTo(7));
    metrics.update(Map.of());
    assertThat(registry.getMeters()).isEmpty();
  }

  @Test
  void shouldNotRegisterMetersAfterRemoval() {
    var metrics = new VirtualClusterMetrics(registry, "one", () -> 0, () -> LimitsConfig.DEFAULT);
    metrics.recordRequest(ApiKeys.HEARTBEAT.id, 100);
    metrics.remove();
    metrics.recordRequest(ApiKeys.FETCH.id, 100);
    metrics.recordLatency(ApiKeys.FETCH.id, 5);
    assertThat(registry.getMeters()).extracting(Meter::getId).isEmpty();
  }

  @Test
  void shouldRecordRequestsBytesAndLatency() throws Exception {
    var request = KafkaFrames.heartbeat(1, 100);
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker)) {
      try (var client = proxy.connect()) {
        client.write(request);
        client.readFrame();
      }
      proxy.awaitNoConnections();
      assertThat(proxy.metricValue("sluice.request.bytes")).isEqualTo(request.length);
      assertThat(proxy.metricValue("sluice.response.bytes"))
          .isEqualTo(KafkaFrames.echoResponse(request).length);
      assertThat(proxy.registry().get("sluice.requests").tag("api", "Heartbeat").counter().count())
          .isEqualTo(1);
      assertThat(
              proxy
                  .registry()
                  .get("sluice.request.latency")
                  .tag("api", "Heartbeat")
                  .timer()
                  .count())
          .isEqualTo(1);
      assertThat(proxy.metricValue("sluice.client.connections")).isZero();
      assertThat(proxy.metricValue("sluice.requests.in.flight")).isZero();
    }
  }

  private static List<String> definedNames(boolean perCluster) {
    var metrics = new ArrayList<MetricDefinition>();
    for (var field : ProxyMetricDefinitions.class.getDeclaredFields()) {
      if (field.getType() == MetricDefinition.class) {
        field.setAccessible(true);
        try {
          metrics.add((MetricDefinition) field.get(null));
        } catch (IllegalAccessException e) {
          throw new IllegalStateException(e);
        }
      }
    }
    return metrics.stream()
        .filter(
            metric -> metric.labels().contains(ProxyMetricDefinitions.CLUSTER_LABEL) == perCluster)
        .map(MetricDefinition::name)
        .toList();
  }
}
