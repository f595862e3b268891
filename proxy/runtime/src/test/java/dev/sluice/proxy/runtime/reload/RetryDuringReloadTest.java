// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.reload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.lifecycle.VirtualClusterLifecycle;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Failed;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Serving;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.ReloadSteps;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.reload.ReloadReport.Outcome;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Tests reloads of a failed virtual cluster that is being retried automatically. */
class RetryDuringReloadTest {

  private static final String ONE = ProxyFixture.NAME;
  private static final String TWO = "two";
  private static final int PORTS_PER_CLUSTER = ProxyFixture.NODES + 1;

  private final int firstPort = FreePorts.allocateRange(3 * PORTS_PER_CLUSTER);
  private final int secondPort = firstPort + PORTS_PER_CLUSTER;
  private final int thirdPort = secondPort + PORTS_PER_CLUSTER;

  @Test
  void shouldDeferRetryWhileReloadWaitsForPorts() throws Exception {
    var mayRespond = new CountDownLatch(1);
    var requestCount = new AtomicInteger();
    try (var _ = ProxyFixture.occupyPort(secondPort + 1);
        var broker =
            new StubBroker(
                client -> {
                  var frame = client.readFrame();
                  requestCount.incrementAndGet();
                  mayRespond.await();
                  client.write(KafkaFrames.echoResponse(frame));
                });
        var proxy = startProxy(broker, Duration.ofMillis(5));
        var oldClient = proxy.connect()) {
      oldClient.write(KafkaFrames.heartbeat(1));
      await().until(requestCount::get, count -> count == 1);

      // Cluster two needs the ports that cluster one releases once the broker responds.
      var reload = reload(proxy, cluster(ONE, broker, thirdPort), cluster(TWO, broker, firstPort));
      await().until(() -> proxy.status().drain().isPresent());
      var failedSnapshot = awaitFailed(proxy);
      awaitRetryOverdue(failedSnapshot);
      proxy.awaitPendingTasks();
      assertThat(lifecycle(proxy)).isEqualTo(failedSnapshot);

      mayRespond.countDown();
      assertThat(oldClient.readToEnd())
          .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(1)));
      oldClient.disconnect();
      var report = ProxyOperations.awaitResult(reload);
      assertThat(report.outcome()).as("%s", report).isEqualTo(Outcome.APPLIED);
      assertThat(lifecycle(proxy).state()).isInstanceOf(Serving.class);
    }
  }

  @Test
  void shouldResumeRetriesWithPreviousConfigurationAfterFailedReload() throws Exception {
    try (var occupiedSocket = ProxyFixture.occupyPort(secondPort + 1);
        var _ = ProxyFixture.occupyPort(thirdPort + 1);
        var broker = StubBroker.echo();
        var proxy = startProxy(broker, Duration.ofMillis(5))) {
      var report =
          ProxyOperations.awaitResult(
              reload(proxy, cluster(ONE, broker, firstPort), cluster(TWO, broker, thirdPort)));
      assertThat(report.outcome()).as("%s", report).isEqualTo(Outcome.FAILED);
      ProxyFixture.releasePort(occupiedSocket);
      proxy.awaitServing(TWO);
    }
  }

  @Test
  void shouldNotMistakeRetryResultForReloadResult() throws Exception {
    try (var _ = ProxyFixture.occupyPort(secondPort + 1);
        var broker = StubBroker.echo();
        var proxy = startProxy(broker, Duration.ofMillis(1))) {
      var healthyCluster = cluster(ONE, broker, firstPort);
      for (int i = 0; i < 10; i++) {
        var report =
            ProxyOperations.awaitResult(
                reload(proxy, healthyCluster, cluster(TWO, broker, thirdPort)));
        assertThat(report.outcome()).as("%s", report).isEqualTo(Outcome.APPLIED);
        removeAndAddAsFailed(proxy, healthyCluster, cluster(TWO, broker, secondPort));
      }
    }
  }

  /** Starts a proxy with one serving and one failed virtual cluster. */
  private ProxyFixture startProxy(StubBroker broker, Duration backoff) {
    var retry =
        new VirtualClusterFailurePolicy.Retry(
            VirtualClusterFailurePolicy.Retry.UNLIMITED, backoff, backoff);
    var proxy =
        ProxyFixture.start(
            TestLimits.NETWORK,
            new VirtualClusterFailurePolicy(
                VirtualClusterFailurePolicy.Serve.REMAINING, Optional.of(retry)),
            List.of(cluster(ONE, broker, firstPort), cluster(TWO, broker, secondPort)));
    proxy.awaitServing(ONE);
    awaitFailed(proxy);
    return proxy;
  }

  private static VirtualClusterConfig cluster(String name, StubBroker broker, int port) {
    return ProxyFixture.clusterConfig(name, broker.endpoint(), port);
  }

  private static CompletionStage<ReloadReport> reload(
      ProxyFixture proxy, VirtualClusterConfig... clusters) {
    return proxy.proxy().reload(List.of(clusters));
  }

  /** Re-adds the cluster on its occupied port, where it keeps retrying. */
  private static void removeAndAddAsFailed(
      ProxyFixture proxy,
      VirtualClusterConfig healthyCluster,
      VirtualClusterConfig failingCluster) {
    ProxyOperations.awaitResult(reload(proxy, healthyCluster));
    ProxyOperations.awaitResult(ReloadSteps.of(proxy.proxy()).add(failingCluster));
    awaitFailed(proxy);
  }

  private static VirtualClusterLifecycle lifecycle(ProxyFixture proxy) {
    return proxy.proxy().virtualCluster(TWO).orElseThrow().lifecycle();
  }

  private static VirtualClusterLifecycle awaitFailed(ProxyFixture proxy) {
    return await()
        .pollInterval(Duration.ofMillis(1))
        .until(() -> lifecycle(proxy), lifecycle -> lifecycle.state() instanceof Failed);
  }

  private static void awaitRetryOverdue(VirtualClusterLifecycle lifecycle) {
    var due = ((Failed) lifecycle.state()).retryDecision().nextRetry().orElseThrow();
    await().until(Instant::now, instant -> instant.isAfter(due));
  }
}
