// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.awaitility.Awaitility.await;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.lifecycle.RetryDecision;
import dev.sluice.proxy.lifecycle.TransitionResult;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.lifecycle.VirtualClusterLifecycle;
import dev.sluice.proxy.lifecycle.VirtualClusterState;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Failed;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Stopped;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.VirtualClusterConfigs;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import java.io.IOException;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Tests how startup failures of virtual clusters are isolated, reported and retried. */
class VirtualClusterStartupTest {

  private static final VirtualClusterFailurePolicy SERVE_REMAINING =
      new VirtualClusterFailurePolicy(
          VirtualClusterFailurePolicy.Serve.REMAINING, Optional.empty());
  private static final Endpoint UNREACHABLE = new Endpoint("127.0.0.1", 1);

  @Test
  void shouldFailOnlyClusterWhosePortIsInUse() throws IOException {
    int badPort = FreePorts.allocateRange(3);
    int goodPort = FreePorts.allocateRange(3);
    try (var occupiedSocket = ProxyFixture.occupyPort(badPort + 2);
        var broker = StubBroker.echo();
        var proxy =
            start(
                SERVE_REMAINING,
                ProxyFixture.clusterConfig("bad", broker.endpoint(), badPort),
                ProxyFixture.clusterConfig("good", broker.endpoint(), goodPort))) {
      proxy.awaitServing("good");
      proxy.awaitState("bad", Failed.class);
      var failure = failure(proxy, "bad");
      assertThat(failure.code()).isEqualTo("port_busy");
      assertThat(failure.cause())
          .contains("port " + (badPort + 2), "node 2 of gateway local", "already in use");
      // The failed cluster has released its other ports.
      ProxyFixture.awaitPortFree(badPort);
      ProxyFixture.awaitPortFree(badPort + 1);
      try (var client = TestSocket.connect(new Endpoint("127.0.0.1", goodPort))) {
        client.write(KafkaFrames.heartbeat(1));
        assertThat(client.readFrame())
            .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(1)));
      }
      ProxyFixture.releasePort(occupiedSocket);
      assertThat(proxy.proxy().start("bad")).isPresent();
      proxy.awaitServing("bad");
      try (var client = TestSocket.connect(new Endpoint("127.0.0.1", badPort))) {
        client.write(KafkaFrames.heartbeat(2));
        assertThat(client.readFrame())
            .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(2)));
      }
    }
  }

  @Test
  void shouldStayFailedWithoutRetryPolicy() throws IOException {
    int port = FreePorts.allocateRange(3);
    try (var _ = ProxyFixture.occupyPort(port);
        var proxy = start(SERVE_REMAINING, ProxyFixture.clusterConfig("bad", UNREACHABLE, port))) {
      proxy.awaitState("bad", Failed.class);
      assertThat(proxy.proxy().lifecycles().getFirst().state())
          .isInstanceOfSatisfying(
              Failed.class, failed -> assertThat(failed.retryDecision().nextRetry()).isEmpty());
      assertThat(proxy.proxy().isStopping()).isFalse();
    }
  }

  @Test
  void shouldStopProxyOnFailureWhenServeIsNone() throws Exception {
    int badPort = FreePorts.allocateRange(3);
    int goodPort = FreePorts.allocateRange(3);
    // The shutdown can close a probe's connection before its request, so count bytes instead.
    var clientBytes = new AtomicInteger();
    try (var _ = ProxyFixture.occupyPort(badPort);
        var broker = new StubBroker(client -> clientBytes.addAndGet(client.readToEnd().length));
        var proxy =
            start(
                VirtualClusterFailurePolicy.DEFAULT,
                ProxyFixture.clusterConfig("good", broker.endpoint(), goodPort),
                ProxyFixture.clusterConfig("bad", broker.endpoint(), badPort))) {
      var result = proxy.awaitShutdown();
      assertThat(result.byFailurePolicy()).isTrue();
      assertThat(result.reason())
          .contains(
              "proxy.onVirtualClusterFailure.serve is 'none'", "bad has failed", "port " + badPort);
      assertThat(clientBytes).hasValue(0);
      assertThat(proxy.proxy().lifecycles())
          .allMatch(lifecycle -> lifecycle.state() instanceof Stopped);
      try (ServerSocket socket = ProxyFixture.occupyPort(goodPort)) {
        assertThat(socket.isBound()).isTrue();
      }
    }
  }

  @Test
  void shouldRetryUntilPortIsFree() throws Exception {
    int port = FreePorts.allocateRange(3);
    var policy =
        new VirtualClusterFailurePolicy(
            VirtualClusterFailurePolicy.Serve.NONE,
            Optional.of(
                new VirtualClusterFailurePolicy.Retry(
                    VirtualClusterFailurePolicy.Retry.UNLIMITED,
                    Duration.ofMillis(50),
                    Duration.ofMillis(200))));
    var recorder = new FailureRecorder();
    try (var occupiedSocket = ProxyFixture.occupyPort(port);
        var broker = StubBroker.echo();
        var proxy =
            ProxyFixture.start(
                TestLimits.NETWORK,
                policy,
                List.of(ProxyFixture.clusterConfig("one", broker.endpoint(), port)),
                recorder)) {
      await().until(recorder.willRetry::size, size -> size >= 3);
      assertThat(recorder.willRetry).containsOnly(true);
      ProxyFixture.releasePort(occupiedSocket);
      proxy.awaitServing("one");
    }
  }

  @Test
  void shouldStopProxyWhenRetriesAreExhausted() throws Exception {
    int port = FreePorts.allocateRange(3);
    var policy =
        new VirtualClusterFailurePolicy(
            VirtualClusterFailurePolicy.Serve.NONE,
            Optional.of(
                new VirtualClusterFailurePolicy.Retry(
                    2, Duration.ofMillis(20), Duration.ofMillis(200))));
    var recorder = new FailureRecorder();
    try (var _ = ProxyFixture.occupyPort(port);
        var proxy =
            ProxyFixture.start(
                TestLimits.NETWORK,
                policy,
                List.of(ProxyFixture.clusterConfig("one", UNREACHABLE, port)),
                recorder)) {
      assertThat(proxy.awaitShutdown().byFailurePolicy()).isTrue();
      assertThat(recorder.willRetry).containsExactly(true, true, false);
    }
  }

  private static final class FailureRecorder implements LifecycleListener {
    final Queue<Boolean> willRetry = new ConcurrentLinkedQueue<>();

    @Override
    public void onTransition(
        VirtualClusterLifecycle before, VirtualClusterLifecycle after, TransitionResult result) {}

    @Override
    public void onFailed(VirtualClusterLifecycle lifecycle, VirtualClusterState.Failed state) {
      willRetry.add(state.retryDecision().nextRetry().isPresent());
    }
  }

  @Test
  void shouldServeWhenLifecycleListenerThrows() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy =
            ProxyFixture.start(
                TestLimits.NETWORK,
                SERVE_REMAINING,
                List.of(
                    ProxyFixture.clusterConfig(
                        "one", broker.endpoint(), FreePorts.allocateRange(3))),
                (_, _, _) -> {
                  throw new IllegalStateException("injected failure");
                })) {
      proxy.awaitServing("one");
    }
  }

  @Test
  void shouldFailWhenNoBootstrapServerResolves() {
    try (var proxy =
        start(
            SERVE_REMAINING,
            ProxyFixture.clusterConfig(
                "one", new Endpoint("no-such-host.invalid", 9092), FreePorts.allocateRange(3)))) {
      proxy.awaitState("one", Failed.class);
      assertThat(failure(proxy, "one").code()).isEqualTo("bootstrap_unresolvable");
      assertThat(failure(proxy, "one").cause()).contains("no-such-host.invalid:9092");
    }
  }

  @Test
  void shouldFailWhenBindAddressDoesNotResolve() {
    var proxy = startWithBindAddress("no-such-host.invalid");
    try (proxy) {
      proxy.awaitState("one", Failed.class);
      assertThat(failure(proxy, "one").code()).isEqualTo("bind_failed");
      assertThat(failure(proxy, "one").cause()).contains("no-such-host.invalid", "bindAddress");
    }
  }

  @Test
  void shouldFailWhenBindAddressIsNotLocal() {
    try (var proxy = startWithBindAddress("192.0.2.1")) {
      proxy.awaitState("one", Failed.class);
      assertThat(failure(proxy, "one").code()).isEqualTo("bind_failed");
      assertThat(failure(proxy, "one").cause()).contains("bindAddress", "bootstrap of gateway");
    }
  }

  private static ProxyFixture startWithBindAddress(String bindAddress) {
    int port = FreePorts.allocateRange(3);
    return start(
        SERVE_REMAINING,
        VirtualClusterConfigs.create(
            "one",
            Duration.ofSeconds(1),
            List.of(UNREACHABLE),
            List.of(ProxyFixture.gatewayConfig(bindAddress, port)),
            LimitsConfig.DEFAULT));
  }

  @Test
  void shouldServeWhenAllBrokersAreDown() {
    try (var proxy =
        start(
            VirtualClusterFailurePolicy.DEFAULT,
            ProxyFixture.clusterConfig("one", UNREACHABLE, FreePorts.allocateRange(3)))) {
      proxy.awaitServing("one");
    }
  }

  @Test
  void shouldAllowStopWhileWaitingForOtherClusters() throws Exception {
    int waitingPort = FreePorts.allocateRange(3);
    int badPort = FreePorts.allocateRange(3);
    var policy =
        new VirtualClusterFailurePolicy(
            VirtualClusterFailurePolicy.Serve.NONE,
            Optional.of(
                new VirtualClusterFailurePolicy.Retry(
                    5, Duration.ofMinutes(5), Duration.ofMinutes(5))));
    try (var _ = ProxyFixture.occupyPort(badPort);
        var broker = StubBroker.echo();
        var proxy =
            start(
                policy,
                ProxyFixture.clusterConfig("held", broker.endpoint(), waitingPort),
                ProxyFixture.clusterConfig("bad", broker.endpoint(), badPort))) {
      proxy.awaitState("bad", Failed.class);
      assertThat(proxy.proxy().virtualCluster("bad").orElseThrow().lifecycle().state())
          .isInstanceOfSatisfying(
              Failed.class,
              failed ->
                  assertThat(failed.retryDecision()).isInstanceOf(RetryDecision.RetryAt.class));
      // Once its ports are bound, only the failed cluster keeps it from serving.
      await()
          .untilAsserted(
              () ->
                  assertThatCode(
                          () -> TestSocket.connect(new Endpoint("127.0.0.1", waitingPort)).close())
                      .doesNotThrowAnyException());
      proxy.awaitPendingTasks();
      assertThat(proxy.proxy().lifecycles().getFirst().state()).isInstanceOf(Initializing.class);
      assertThat(proxy.stop().byFailurePolicy()).isFalse();
      assertThat(proxy.proxy().lifecycles())
          .allMatch(lifecycle -> lifecycle.state() instanceof Stopped);
      ProxyFixture.occupyPort(waitingPort).close();
    }
  }

  private static ProxyFixture start(
      VirtualClusterFailurePolicy policy, VirtualClusterConfig... clusters) {
    return ProxyFixture.start(TestLimits.NETWORK, policy, List.of(clusters));
  }

  private static dev.sluice.proxy.lifecycle.InitializationFailure failure(
      ProxyFixture proxy, String name) {
    return ((Failed) proxy.proxy().virtualCluster(name).orElseThrow().lifecycle().state())
        .failure();
  }
}
