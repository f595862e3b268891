// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.ReloadFixtures;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.lifecycle.TransitionResult;
import dev.sluice.proxy.lifecycle.VirtualClusterLifecycle;
import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.VirtualClusterConfigs;
import dev.sluice.proxy.runtime.cluster.LifecycleListener;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeIdRange;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeRouting;
import dev.sluice.proxy.runtime.config.NetworkConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests reloads with many virtual clusters. */
@ExtendWith(SharedClusterExtension.class)
@Tag("integration")
class ReloadScalabilityIT {

  @Test
  void shouldTransitionOnlyChangedClusterAmongFifty(LocalCluster kafka) throws Exception {
    verifySingleClusterReload(50, kafka);
  }

  @Test
  @Tag("acceptance")
  void shouldTransitionOnlyChangedClusterAmongFiveHundred(LocalCluster kafka) throws Exception {
    verifySingleClusterReload(500, kafka);
  }

  private static void verifySingleClusterReload(int clusterCount, LocalCluster kafka)
      throws Exception {
    var configs = createConfigs(clusterCount, kafka);
    var transitionedClusters = new ConcurrentLinkedQueue<String>();
    LifecycleListener listener =
        (_, after, result) -> recordTransition(transitionedClusters, after, result);
    try (var embeddedProxy =
        EmbeddedProxy.start(
            configs, EmbeddedProxy.SERVE_REMAINING, NetworkConfig.DEFAULT, listener)) {
      embeddedProxy.awaitServing();
      // A dry run waits for the control thread, which may still be reporting the last start.
      embeddedProxy.proxy().planReload(configs).toCompletableFuture().get();
      transitionedClusters.clear();
      var changed = configs.get(clusterCount / 2);
      var next = new ArrayList<>(configs);
      next.set(clusterCount / 2, ReloadFixtures.withMaxConnections(changed, 7));
      var report =
          ReloadFixtures.reload(embeddedProxy.proxy(), next.toArray(VirtualClusterConfig[]::new));

      ReloadFixtures.assertSwitched(report, changed.name(), SwitchMode.IN_PLACE);
      assertThat(transitionedClusters).isNotEmpty().containsOnly(changed.name());
    }
  }

  /** Skips ignored events, such as the completion of startup. */
  private static void recordTransition(
      Queue<String> transitionedClusters, VirtualClusterLifecycle after, TransitionResult result) {
    if (!(result instanceof TransitionResult.Ignored)) {
      transitionedClusters.add(after.name());
    }
  }

  private static List<VirtualClusterConfig> createConfigs(int clusterCount, LocalCluster kafka) {
    var template = EmbeddedProxy.virtualClusterConfig("like", kafka);
    int basePort = FreePorts.allocateRange(2 * clusterCount);
    return IntStream.range(0, clusterCount)
        .mapToObj(i -> createConfig(template, "tenant-" + i, basePort + 2 * i))
        .toList();
  }

  private static VirtualClusterConfig createConfig(
      VirtualClusterConfig template, String name, int port) {
    var gateway =
        new GatewayConfig(
            "local",
            Optional.of("127.0.0.1"),
            new Endpoint("127.0.0.1", port),
            new NodeRouting.ByPort(port + 1, List.of(new NodeIdRange("one", 1, 1))),
            "127.0.0.1");
    return VirtualClusterConfigs.create(
        name,
        Duration.ofSeconds(5),
        template.bootstrapServers(),
        List.of(gateway),
        template.limits());
  }
}
