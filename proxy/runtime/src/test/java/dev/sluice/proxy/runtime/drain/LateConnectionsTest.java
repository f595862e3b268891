// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.drain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.proxy.lifecycle.VirtualClusterState;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.TestSocket;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests connections that are opened while a virtual cluster drains in order to stop. */
class LateConnectionsTest {

  /** The broker does not answer this request until {@link #mayRespond} is released. */
  private static final byte[] BLOCKING_REQUEST = KafkaFrames.heartbeat(1);

  private static final byte[] ACKS_ZERO_REQUEST = KafkaFrames.produce(2, 0, 100);

  private final CountDownLatch mayRespond = new CountDownLatch(1);
  private final BlockingQueue<byte[]> received = new LinkedBlockingQueue<>();

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void shouldServeLateConnectionAndDrainItAfterPortsClose(boolean shutdown) throws Exception {
    try (var broker = new StubBroker(this::respond);
        var proxy = start(broker, TestLimits.NEVER);
        var initial = blockDrain(proxy)) {
      var _ = shutdown ? proxy.proxy().stop("now") : proxy.proxy().drain(ProxyFixture.NAME);
      proxy.awaitState(ProxyFixture.NAME, VirtualClusterState.Draining.class);

      try (var late = proxy.connect()) {
        var request = KafkaFrames.heartbeat(9);
        assertThat(late.write(request).readFrame()).isEqualTo(KafkaFrames.echoResponse(request));
        mayRespond.countDown();
        assertThat(initial.readToEnd()).isEqualTo(KafkaFrames.echoResponse(BLOCKING_REQUEST));
        initial.disconnect();

        assertThat(late.readToEnd()).isEmpty();
        ProxyFixture.assertRefusedAt(proxy.bootstrap());
        late.disconnect();
      }
      var report = ProxyOperations.awaitDrainReport(proxy);

      assertThat(report.lateConnections()).isEqualTo(1);
      assertThat(report.counts().closed()).isEqualTo(2);
      assertThat(proxy.registry().get("sluice.drain.late.connections").counter().count()).isOne();
    }
  }

  @Test
  void shouldForwardAcksZeroRequestOfLateConnectionWithoutHandshake() throws Exception {
    try (var broker = new StubBroker(this::respond);
        var proxy = start(broker, TestLimits.NEVER);
        var _ = blockDrain(proxy)) {
      var _ = proxy.proxy().stop("now");
      proxy.awaitState(ProxyFixture.NAME, VirtualClusterState.Draining.class);

      proxy.connect().write(ACKS_ZERO_REQUEST).disconnect();

      await().untilAsserted(() -> assertThat(received).contains(ACKS_ZERO_REQUEST));
      mayRespond.countDown();
    }
  }

  @Test
  @Tag("integration")
  void shouldCloseLateConnectionGracefullyWhenInitialConnectionIsStuck() throws Exception {
    try (var broker = new StubBroker(this::respond);
        var proxy = start(broker, Duration.ofSeconds(14));
        var initial = blockDrain(proxy)) {
      var _ = proxy.proxy().stop("now");
      proxy.awaitState(ProxyFixture.NAME, VirtualClusterState.Draining.class);

      try (var late = proxy.connect()) {
        late.write(KafkaFrames.heartbeat(9)).readFrame();
        assertThat(late.readToEnd()).isEmpty();
      }
      mayRespond.countDown();
      assertThat(initial.readFrame()).isEqualTo(KafkaFrames.echoResponse(BLOCKING_REQUEST));
    }
  }

  @Test
  void shouldAcceptConnectionsAgainWhenStartedAfterTimedOutDrain() throws Exception {
    try (var broker = new StubBroker(this::respond);
        var proxy = start(broker, Duration.ZERO);
        var _ = blockDrain(proxy)) {
      var _ = proxy.proxy().drain(ProxyFixture.NAME);
      proxy.awaitState(ProxyFixture.NAME, VirtualClusterState.Stopped.class);
      mayRespond.countDown();

      var _ = proxy.proxy().start(ProxyFixture.NAME);
      proxy.awaitServing(ProxyFixture.NAME);
      ProxyFixture.assertEchoedAt(proxy.bootstrap());
    }
  }

  private static ProxyFixture start(StubBroker broker, Duration drainTimeout) {
    return ProxyFixture.serving(
        broker, ProxyFixture.Options.DEFAULT.withDrainTimeout(drainTimeout));
  }

  private TestSocket blockDrain(ProxyFixture proxy) throws IOException {
    var client = proxy.connect().write(BLOCKING_REQUEST);
    await().until(() -> !received.isEmpty());
    return client;
  }

  private void respond(TestSocket client) throws IOException, InterruptedException {
    for (var next = client.tryReadFrame(); next.isPresent(); next = client.tryReadFrame()) {
      var request = next.get();
      received.add(request);
      if (Arrays.equals(request, BLOCKING_REQUEST)) {
        mayRespond.await();
      }
      if (!Arrays.equals(request, ACKS_ZERO_REQUEST)) {
        client.write(KafkaFrames.echoResponse(request));
      }
    }
  }
}
