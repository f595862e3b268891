// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.drain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.cluster.RestartMode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests an {@code acks=0} producer that reconnects while the broker is behind on its requests. */
@Tag("integration")
class AcksZeroReconnectTest {

  /** The broker does not process this request until {@link #mayProcess} is released. */
  private static final byte[] FIRST_PRODUCE = KafkaFrames.produce(1, 0, 100);

  private static final byte[] SECOND_PRODUCE = KafkaFrames.produce(2, 0, 100);

  /** A broker's default {@code socket.receive.buffer.bytes}. */
  private static final int KAFKA_SOCKET_BUFFER_BYTES = 100 * 1024;

  private final CountDownLatch firstProduceRead = new CountDownLatch(1);
  private final CountDownLatch mayProcess = new CountDownLatch(1);
  private final List<Integer> processed = new CopyOnWriteArrayList<>();

  @AfterEach
  void releaseBroker() {
    mayProcess.countDown();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void shouldNotOvertakeRequestsOfDrainedConnection(boolean disconnectsAtOnce) throws Exception {
    try (var broker = new StubBroker(this::respond);
        var proxy = start(broker, TestLimits.NEVER)) {
      drainProducer(proxy);

      try (var reconnected = proxy.connect().write(SECOND_PRODUCE)) {
        if (disconnectsAtOnce) {
          reconnected.disconnect();
        }
        assertOtherClientIsServed(proxy);
        mayProcess.countDown();

        await().until(() -> processed.size() == 2);
        assertThat(processed).containsExactly(1, 2);
      }
    }
  }

  @Test
  void shouldForwardRequestsWhenBrokerNeverFinishesDrainedConnection() throws Exception {
    try (var broker = new StubBroker(this::respond);
        var proxy = start(broker, Duration.ofSeconds(3))) {
      drainProducer(proxy);

      proxy.connect().write(SECOND_PRODUCE).disconnect();

      await().untilAsserted(() -> assertThat(processed).containsExactly(2));
      mayProcess.countDown();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void shouldForwardRequestsOfWaitingClientThatClosesDuringShutdown(boolean reset)
      throws Exception {
    try (var broker = new StubBroker(this::respond);
        var proxy = start(broker, TestLimits.NEVER)) {
      drainProducer(proxy);
      var reconnected = proxy.connect().write(SECOND_PRODUCE);
      assertOtherClientIsServed(proxy);

      var _ = proxy.proxy().stop("now");
      if (reset) {
        reconnected.reset();
      } else {
        reconnected.disconnect();
      }

      await().untilAsserted(() -> assertThat(processed).containsExactly(2));
      mayProcess.countDown();
    }
  }

  @Test
  void shouldKeepWaitingAfterRestartThatKeepsConnections() throws Exception {
    try (var broker = new StubBroker(this::respond);
        var proxy = start(broker, TestLimits.NEVER)) {
      drainProducer(proxy);
      ProxyOperations.awaitReloadComplete(proxy);

      try (var _ = proxy.connect().write(SECOND_PRODUCE)) {
        assertOtherClientIsServed(proxy);
        ProxyOperations.awaitResult(
            proxy.proxy().restart(ProxyFixture.NAME, RestartMode.KEEP_CONNECTIONS));
        ProxyOperations.awaitReloadComplete(proxy);
        assertOtherClientIsServed(proxy);
        mayProcess.countDown();

        await().until(() -> processed.size() == 2);
        assertThat(processed).containsExactly(1, 2);
      }
    }
  }

  /** The broker first keeps up, so that the kernel would enlarge the socket buffers. */
  @Test
  void shouldLimitBacklogWhenBrokerFallsBehind() throws Exception {
    var request = KafkaFrames.produce(1, 0, 16 * 1024);
    int stallAfter = 2_000;
    int total = 5_000;
    var sent = new AtomicInteger();
    var received = new AtomicInteger();
    StubBroker.Script stallingBroker =
        client -> {
          client.socket().setReceiveBufferSize(KAFKA_SOCKET_BUFFER_BYTES);
          while (client.tryReadFrame().isPresent()) {
            if (received.incrementAndGet() == stallAfter) {
              mayProcess.await();
            }
          }
        };
    try (var executor = Executors.newSingleThreadExecutor();
        var broker = new StubBroker(stallingBroker);
        var proxy = start(broker, TestLimits.NEVER);
        var producer = proxy.connect()) {
      producer.socket().setSendBufferSize(KAFKA_SOCKET_BUFFER_BYTES);
      var producing =
          executor.submit(
              () -> {
                for (; sent.get() < total; sent.incrementAndGet()) {
                  producer.write(request);
                }
                return null;
              });
      await().until(() -> received.get() == stallAfter);
      var previous = new AtomicInteger();
      await()
          .pollInterval(Duration.ofMillis(100))
          .until(sent::get, count -> count == previous.getAndSet(count));
      long backlogBytes = (long) (sent.get() - stallAfter) * request.length;
      mayProcess.countDown();

      assertThat(producing).succeedsWithin(Duration.ofMinutes(2));
      await().until(() -> received.get() == total);
      assertThat(backlogBytes).isLessThan(3 << 20);
    }
  }

  private static ProxyFixture start(StubBroker broker, Duration drainTimeout) {
    return ProxyFixture.serving(
        broker,
        ProxyFixture.Options.DEFAULT
            .withNetwork(TestLimits.shutdownTimeout(Duration.ofSeconds(4)))
            .withDrainTimeout(drainTimeout));
  }

  private void drainProducer(ProxyFixture proxy) throws IOException {
    try (var producer = proxy.connect().write(FIRST_PRODUCE)) {
      await().until(() -> firstProduceRead.getCount() == 0);
      ProxyOperations.awaitResult(
          proxy.proxy().restart(ProxyFixture.NAME, RestartMode.CLOSE_CONNECTIONS));
      assertThat(producer.readToEnd()).isEmpty();
      producer.disconnect();
    }
  }

  private static void assertOtherClientIsServed(ProxyFixture proxy) throws IOException {
    var request =
        new String(KafkaFrames.heartbeat(9), StandardCharsets.ISO_8859_1)
            .replace("a-client", "b-client")
            .getBytes(StandardCharsets.ISO_8859_1);
    try (var other = proxy.connect()) {
      for (int i = 0; i < 20; i++) {
        assertThat(other.write(request).readFrame()).isEqualTo(KafkaFrames.echoResponse(request));
      }
    }
  }

  private void respond(TestSocket client) throws IOException, InterruptedException {
    for (var next = client.tryReadFrame(); next.isPresent(); next = client.tryReadFrame()) {
      var request = next.get();
      if (Arrays.equals(request, FIRST_PRODUCE)) {
        firstProduceRead.countDown();
        mayProcess.await();
        processed.add(1);
      } else if (Arrays.equals(request, SECOND_PRODUCE)) {
        processed.add(2);
      } else {
        client.write(KafkaFrames.echoResponse(request));
      }
    }
  }
}
