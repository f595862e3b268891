// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.app.LoopbackPorts;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.config.DrainConfig;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeIdRange;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeRouting;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.config.NetworkConfig;
import dev.sluice.proxy.runtime.config.ProxyConfig;
import dev.sluice.proxy.runtime.config.RedactedSource;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests that metric series follow the addition and removal of virtual clusters. */
class LifecycleStateMetricsTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @Test
  void shouldRemoveAndRestoreSeriesWithCluster() throws Exception {
    var registry = new SimpleMeterRegistry();
    var metrics = new LifecycleStateMetrics(registry);
    var orders = orders(LoopbackPorts.consecutive(2));
    var config =
        new ProxyConfig(
            NetworkConfig.DEFAULT, VirtualClusterFailurePolicy.DEFAULT, List.of(orders));
    var proxy = ProxyOperations.start(config, registry, metrics);
    try {
      metrics.bindTo(proxy, Clock.systemUTC());
      await().atMost(TIMEOUT).until(() -> hasClusterSeries(registry));
      var _ = proxy.reload(List.of());
      await().atMost(TIMEOUT).until(() -> !hasClusterSeries(registry));
      var _ = proxy.reload(List.of(orders));
      await().atMost(TIMEOUT).until(() -> hasClusterSeries(registry));
      await()
          .atMost(TIMEOUT)
          .untilAsserted(
              () ->
                  assertThat(
                          registry
                              .get("sluice.virtual.cluster.state")
                              .tag("state", "serving")
                              .gauge()
                              .value())
                      .isEqualTo(1));
    } finally {
      proxy.stop("test finished").toCompletableFuture().get(60, TimeUnit.SECONDS);
    }
  }

  private static boolean hasClusterSeries(SimpleMeterRegistry registry) {
    return registry.getMeters().stream()
        .anyMatch(meter -> "orders".equals(meter.getId().getTag("virtual_cluster")));
  }

  private static VirtualClusterConfig orders(int port) {
    var gateway =
        new GatewayConfig(
            "local",
            Optional.of("127.0.0.1"),
            new Endpoint("localhost", port),
            new NodeRouting.ByPort(port + 1, List.of(new NodeIdRange("default", 0, 0))),
            "localhost");
    return new VirtualClusterConfig(
        "orders",
        DrainConfig.ofTimeout(Duration.ofSeconds(1)),
        List.of(new Endpoint("127.0.0.1", 1)),
        List.of(gateway),
        LimitsConfig.DEFAULT,
        List.of(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        RedactedSource.NONE);
  }
}
