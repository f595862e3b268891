// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.drain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.proxy.lifecycle.quiesce.DrainDeadline;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.config.LimitType;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import java.io.IOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests a client that pipelines more requests than its broker can process within the default drain
 * timeout, as librdkafka does. A retry of a forwarded request that got no response is a duplicate.
 */
class SlowBrokerDrainTest {

  private static final int PIPELINED_REQUESTS = 500;

  /** The number of requests that a broker processes in ten seconds, at 50 ms each. */
  private static final int BROKER_CAPACITY = 200;

  private final CountDownLatch mayRespond = new CountDownLatch(1);
  private final CountDownLatch mayExceedCapacity = new CountDownLatch(1);
  private final AtomicInteger forwarded = new AtomicInteger();

  @Test
  void shouldSwitchWithoutDisconnectingClient() throws Exception {
    try (var broker = new StubBroker(this::respondUpToCapacity);
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      sendBacklog(proxy, client);
      ProxyOperations.switchTo(proxy, proxy.status().config(), SwitchMode.IN_PLACE);
      await().until(() -> proxy.status().drain().isPresent());
      proxy.awaitPendingTasks();

      mayRespond.countDown();

      var report = ProxyOperations.awaitDrainReport(proxy).counts();
      assertThat(report.lostRequests()).isZero();
      assertThat(report.kept()).isEqualTo(1);
      mayExceedCapacity.countDown();
      for (int id = 0; id < PIPELINED_REQUESTS; id++) {
        assertThat(KafkaFrames.correlationIdOfResponse(client.readFrame())).isEqualTo(id);
      }
      client.disconnect();
    }
  }

  @Test
  void shouldAnswerEveryForwardedRequestBeforeClosing() throws Exception {
    try (var broker = new StubBroker(this::respondUpToCapacity);
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      sendBacklog(proxy, client);
      proxy.onlyConnection().closeGracefully(DrainDeadline.never(System.nanoTime()));
      proxy.awaitPendingTasks();

      mayRespond.countDown();

      int responses = 0;
      for (var frame = client.tryReadFrame(); frame.isPresent(); frame = client.tryReadFrame()) {
        assertThat(KafkaFrames.correlationIdOfResponse(frame.get())).isEqualTo(responses++);
      }
      client.disconnect();
      assertThat(forwarded).hasValue(responses);
      proxy.awaitDisconnect(DisconnectCause.DRAINED);
    }
  }

  private void respondUpToCapacity(TestSocket peer) throws IOException, InterruptedException {
    mayRespond.await();
    for (var frame = peer.tryReadFrame(); frame.isPresent(); frame = peer.tryReadFrame()) {
      if (forwarded.incrementAndGet() > BROKER_CAPACITY) {
        mayExceedCapacity.await();
      }
      peer.write(KafkaFrames.echoResponse(frame.get()));
    }
  }

  private static void sendBacklog(ProxyFixture proxy, TestSocket client) throws IOException {
    client.write(
        KafkaFrames.concat(
            IntStream.range(0, PIPELINED_REQUESTS)
                .mapToObj(KafkaFrames::heartbeat)
                .toArray(byte[][]::new)));
    await()
        .ignoreExceptions()
        .until(
            () ->
                proxy.status().requestsInFlight() == PIPELINED_REQUESTS
                    || proxy.limitReachedCount(LimitType.MAX_IN_FLIGHT_REQUESTS) > 0);
  }
}
