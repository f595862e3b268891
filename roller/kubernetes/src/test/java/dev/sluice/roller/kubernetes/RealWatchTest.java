// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes;

import static dev.sluice.roller.kubernetes.RealKubernetesFixture.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.roller.kubernetes.cluster.RequiresKubernetes;
import dev.sluice.roller.kubernetes.model.PodRollSettings.RestartMethod;
import dev.sluice.roller.kubernetes.observe.PodWatcher;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests pod watches against a real API server over connections that close or stall. */
@RequiresKubernetes
class RealWatchTest {

  private static final PodWatcher.Timing FAST_CHECKS =
      new PodWatcher.Timing(Duration.ofMillis(500), Duration.ofMillis(500));

  @AutoClose private RealKubernetesFixture cluster;

  @BeforeEach
  void setUp() throws Exception {
    cluster = new RealKubernetesFixture();
    cluster.startTwoBrokers();
  }

  @Test
  void shouldRestartWatchAfterDisconnect() throws Exception {
    var notifications = new AtomicInteger();
    try (var proxy = new FaultInjectingProxy(cluster.kubernetes().apiServerPort());
        var watchedCluster =
            new KubernetesRollContext(
                cluster.rollerClient(proxy.port()),
                RealKubernetesFixture.settings(RestartMethod.EVICT));
        var _ = watchedCluster.watch(notifications::incrementAndGet)) {
      await("both pods are seen").atMost(TIMEOUT).until(() -> notifications.get() >= 2);
      int initialCount = notifications.get();
      cluster.touch("kafka-1");
      await("the watch is established")
          .atMost(TIMEOUT)
          .until(() -> notifications.get() > initialCount);
      int before = proxy.acceptedCount();
      proxy.disconnectClients();
      await("another connection").atMost(TIMEOUT).until(() -> proxy.acceptedCount() > before);
      int previousCount = notifications.get();

      cluster.touch("kafka-0");

      await("the pod update is observed")
          .atMost(TIMEOUT)
          .until(() -> notifications.get() > previousCount);
    }
  }

  @Test
  void shouldRestartWatchAfterDisconnectDuringStartup() throws Exception {
    for (int round = 0; round < 2; round++) {
      String pod = "kafka-" + round % 2;
      var notifications = new AtomicInteger();
      try (var proxy = new FaultInjectingProxy(cluster.kubernetes().apiServerPort());
          var watchedCluster =
              new KubernetesRollContext(
                  cluster.rollerClient(proxy.port()),
                  RealKubernetesFixture.settings(RestartMethod.EVICT));
          var _ = watchedCluster.watch(notifications::incrementAndGet, FAST_CHECKS)) {
        await("the list and watch connections are open")
            .atMost(TIMEOUT)
            .until(() -> proxy.acceptedCount() >= 2);
        proxy.disconnectClients();
        await("both pods are seen").atMost(TIMEOUT).until(() -> notifications.get() >= 2);
        int previousCount = notifications.get();

        cluster.touch(pod);

        await("the pod update is observed")
            .atMost(TIMEOUT)
            .until(() -> notifications.get() > previousCount);
      }
    }
  }

  @Test
  void shouldReplaceStalledConnections() throws Exception {
    var notifications = new AtomicInteger();
    try (var proxy = new FaultInjectingProxy(cluster.kubernetes().apiServerPort());
        var watchedCluster =
            new KubernetesRollContext(
                cluster.rollerClient(proxy.port()),
                RealKubernetesFixture.settings(RestartMethod.EVICT));
        var _ = watchedCluster.watch(notifications::incrementAndGet, FAST_CHECKS)) {
      await("both pods are seen").atMost(TIMEOUT).until(() -> notifications.get() >= 2);
      proxy.blackholeConnections();
      int previousCount = notifications.get();

      cluster.touch("kafka-0");

      await("the pod update is observed")
          .atMost(TIMEOUT)
          .until(() -> notifications.get() > previousCount);
      assertThat(watchedCluster.listNodes()).hasSize(2);
    }
  }
}
