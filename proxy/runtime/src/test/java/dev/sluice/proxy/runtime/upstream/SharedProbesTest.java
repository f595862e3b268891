// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import static dev.sluice.proxy.runtime.ProxyOperations.awaitResult;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that virtual clusters share their probes of one Kafka cluster, and nothing else. */
@Tag("integration")
class SharedProbesTest {

  private static final int CLUSTERS = 20;

  private final AtomicInteger discoveries = new AtomicInteger();

  @AutoClose
  private final StubBroker broker =
      new StubBroker(
          StubBroker::echo,
          peer -> {
            discoveries.incrementAndGet();
            StubBroker.advertiseNothing(peer);
          });

  private final int port = FreePorts.allocateRange(3 * CLUSTERS);

  private List<VirtualClusterConfig> clusters() {
    return IntStream.range(0, CLUSTERS)
        .mapToObj(i -> ProxyFixture.clusterConfig("team-" + i, broker.endpoint(), port + 3 * i))
        .toList();
  }

  /** One virtual cluster probes at most every three seconds, and discovers every five. */
  @Test
  void shouldProbeNoMoreOftenThanForOneVirtualCluster() {
    long startNanos = System.nanoTime();
    try (var proxy =
        ProxyFixture.start(TestLimits.NETWORK, VirtualClusterFailurePolicy.DEFAULT, clusters())) {
      awaitStatus(proxy, UpstreamHealth.Status.HEALTHY);

      int probes = broker.probeCount();
      int discovered = discoveries.get();
      long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos);
      assertThat(probes).isBetween(1, 1 + (int) seconds / 3);
      assertThat(discovered).isBetween(1, 1 + (int) seconds / 5);
    }
  }

  @Test
  void shouldKeepProbingForOthersWhenVirtualClustersStop() throws Exception {
    try (var proxy =
        ProxyFixture.start(TestLimits.NETWORK, VirtualClusterFailurePolicy.DEFAULT, clusters())) {
      awaitStatus(proxy, UpstreamHealth.Status.HEALTHY);

      awaitResult(proxy.proxy().reload(clusters().subList(CLUSTERS / 2, CLUSTERS)));
      broker.close();

      awaitStatus(proxy, UpstreamHealth.Status.UNREACHABLE);
    }
  }

  private static void awaitStatus(ProxyFixture proxy, UpstreamHealth.Status expected) {
    await()
        .until(
            () ->
                proxy.proxy().virtualClusters().stream()
                    .allMatch(status -> status.upstream().status() == expected));
  }
}
