package dev.sluice.proxy.drain;

import static dev.sluice.proxy.ConfigOverrides.withStrategy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.lifecycle.quiesce.QuiesceLimits;
import dev.sluice.lifecycle.quiesce.QuiesceOptions;
import dev.sluice.lifecycle.quiesce.QuiesceOutcome;
import dev.sluice.lifecycle.quiesce.QuiesceReport;
import dev.sluice.proxy.KafkaFrames;
import dev.sluice.proxy.ProxyFixture;
import dev.sluice.proxy.ProxyOperations;
import dev.sluice.proxy.StubBroker;
import dev.sluice.proxy.TestLimits;
import dev.sluice.proxy.TestSocket;
import dev.sluice.proxy.config.DrainConfig;
import dev.sluice.proxy.config.DrainStrategy;
import dev.sluice.proxy.config.LimitType;
import dev.sluice.proxy.config.LimitsConfig;
import dev.sluice.proxy.metrics.DisconnectCause;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;

/** Tests throttling and local responses during a drain. */
class DrainQuiesceTest {

  private static final int FETCH_VERSION = 12;

  @Test
  void shouldCompletePendingFetchEarly() throws Exception {
    var fetch =
        KafkaFrames.request(
            ApiKeys.FETCH,
            FETCH_VERSION,
            2,
            new FetchRequestData().setMaxWaitMs(Integer.MAX_VALUE));
    try (var broker =
            new StubBroker(
                client -> {
                  client.write(KafkaFrames.echoResponse(client.readFrame()));
                  client.readToEnd();
                });
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1));
      client.readFrame();
      client.write(fetch);
      proxy.awaitRequestsInFlight(1);
      var _ = proxy.proxy().stop("now");
      assertThat(KafkaFrames.correlationIdOfResponse(client.readFrame())).isEqualTo(2);
      assertThat(client.readToEnd()).isEmpty();
      client.disconnect();
      proxy.awaitShutdown();
      assertThat(proxy.disconnects(DisconnectCause.DRAINED)).isEqualTo(1);
    }
  }

  /** A second fetch shows that the client ignores the throttle, so reads are suspended. */
  @Test
  void shouldRespondToFetchSentWhileThrottled() throws Exception {
    await().until(DrainQuiesceTest::tryFetchWhileThrottled);
  }

  /** Returns false if the fetch got no response but may have arrived after the throttle time. */
  private static boolean tryFetchWhileThrottled() throws Exception {
    var body = new FetchRequestData().setMaxWaitMs(500);
    var fetch = KafkaFrames.request(ApiKeys.FETCH, FETCH_VERSION, 2, body);
    var mayRespond = new CountDownLatch(1);
    StubBroker.Script answerFirstFetch =
        peer -> {
          peer.readFrame();
          mayRespond.await();
          peer.write(KafkaFrames.response(ApiKeys.FETCH, FETCH_VERSION, 1, new FetchResponseData()))
              .readToEnd();
        };
    // A fetch that the proxy reads after the throttle time is answered shortly before this timeout.
    var drain =
        new DrainConfig(Duration.ofSeconds(30), QuiesceLimits.MAX_THROTTLE_TIME, Duration.ZERO);
    try (var broker = new StubBroker(answerFirstFetch);
        var proxy = ProxyFixture.servingWithDrain(broker, drain);
        var client = proxy.connect()) {
      client.write(KafkaFrames.request(ApiKeys.FETCH, FETCH_VERSION, 1, body));
      await().until(broker::connectionCount, count -> count == 1);
      ProxyOperations.awaitResult(proxy.proxy().drain(ProxyFixture.NAME));
      proxy.awaitQuiescing();
      long startNanos = System.nanoTime();
      mayRespond.countDown();
      client.readFrame();
      client.write(fetch);
      var response = client.tryReadFrame();
      if (response.isEmpty()
          && System.nanoTime() - startNanos > QuiesceLimits.MAX_THROTTLE_TIME.toNanos() / 2) {
        return false;
      }
      assertThat(response).map(KafkaFrames::correlationIdOfResponse).hasValue(2);
      assertThat(client.readToEnd()).isEmpty();
      client.disconnect();
      assertThat(ProxyOperations.awaitDrainReport(proxy).totals().earlyResponses()).isEqualTo(1);
      assertThat(proxy.disconnects(DisconnectCause.DRAINED)).isEqualTo(1);
      return true;
    }
  }

  private static void respondWhenAllowed(CountDownLatch mayRespond, TestSocket client)
      throws IOException, InterruptedException {
    client.readFrame();
    mayRespond.await();
    client.write(
        KafkaFrames.response(
            ApiKeys.HEARTBEAT, ApiKeys.HEARTBEAT.latestVersion(), 1, new HeartbeatResponseData()));
    client.readToEnd();
  }

  @Test
  void shouldUseConfiguredThrottleTime() throws Exception {
    var drain = new DrainConfig(TestLimits.NEVER, QuiesceLimits.MAX_THROTTLE_TIME, Duration.ZERO);

    var response = drainWithRequestInFlight(drain);

    assertThat(response.data().throttleTimeMs())
        .isEqualTo((int) QuiesceLimits.MAX_THROTTLE_TIME.toMillis());
    assertThat(response.counters().throttledResponses()).isEqualTo(1);
    assertThat(response.counters().count(QuiesceOutcome.QUIESCED)).isEqualTo(1);
  }

  @Test
  void shouldNotThrottleWithSuspendReadsStrategy() throws Exception {
    var response =
        drainWithRequestInFlight(withStrategy(TestLimits.DRAIN, DrainStrategy.SUSPEND_READS));

    assertThat(response.data().throttleTimeMs()).isZero();
    assertThat(response.counters().throttledResponses()).isZero();
    assertThat(response.counters().count(QuiesceOutcome.CLOSED_UNREAD)).isEqualTo(1);
  }

  @Test
  void shouldAbandonRequestsWithImmediateStrategy() throws Exception {
    try (var broker = new StubBroker(TestSocket::readToEnd);
        var proxy =
            ProxyFixture.servingWithDrain(
                broker, withStrategy(TestLimits.DRAIN, DrainStrategy.FORCE_CLOSE));
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1));
      await().until(broker::connectionCount, count -> count == 1);
      ProxyOperations.awaitResult(proxy.proxy().drain(ProxyFixture.NAME));
      assertThat(client.readToEnd()).isEmpty();
      var counters = ProxyOperations.awaitDrainReport(proxy).totals();
      assertThat(counters.unanswered()).isEqualTo(Map.of("Heartbeat", 1));
    }
  }

  private record DrainResult(HeartbeatResponseData data, QuiesceReport counters) {}

  /** The broker responds after the drain has started. */
  private static DrainResult drainWithRequestInFlight(DrainConfig drain) throws Exception {
    var mayRespond = new CountDownLatch(1);
    short version = ApiKeys.HEARTBEAT.latestVersion();
    try (var broker = new StubBroker(client -> respondWhenAllowed(mayRespond, client));
        var proxy = ProxyFixture.servingWithDrain(broker, drain);
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1));
      await().until(broker::connectionCount, count -> count == 1);
      ProxyOperations.awaitResult(proxy.proxy().drain(ProxyFixture.NAME));
      proxy.awaitQuiescing();
      mayRespond.countDown();
      var response = KafkaFrames.responseBody(ApiKeys.HEARTBEAT, version, client.readFrame());
      assertThat(client.readToEnd()).isEmpty();
      client.disconnect();
      return new DrainResult(
          new HeartbeatResponseData(response, version),
          ProxyOperations.awaitDrainReport(proxy).totals());
    }
  }

  @Test
  void shouldDrainConnectionThatIsAtMaxInFlight() throws Exception {
    var fetch = new FetchRequestData().setMaxWaitMs(Integer.MAX_VALUE);
    try (var broker =
            new StubBroker(
                peer -> peer.write(KafkaFrames.echoResponse(peer.readFrame())).readToEnd());
        var proxy = ProxyFixture.serving(broker, TestLimits.limits(1024, 10, 1));
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1)).readFrame();
      client.write(
          KafkaFrames.concat(
              KafkaFrames.request(ApiKeys.FETCH, FETCH_VERSION, 2, fetch),
              KafkaFrames.request(ApiKeys.FETCH, FETCH_VERSION, 3, fetch)));
      await()
          .ignoreExceptions()
          .until(() -> proxy.limitReachedCount(LimitType.MAX_IN_FLIGHT_REQUESTS) > 0);

      ProxyOperations.awaitResult(proxy.proxy().drain(ProxyFixture.NAME));

      assertThat(KafkaFrames.correlationIdOfResponse(client.readFrame())).isEqualTo(2);
      assertThat(KafkaFrames.correlationIdOfResponse(client.readFrame())).isEqualTo(3);
      assertThat(client.readToEnd()).isEmpty();
      client.disconnect();
      proxy.awaitDisconnect(DisconnectCause.DRAINED);
    }
  }

  @Test
  void shouldForwardRequestsBufferedAtInFlightLimitBeforeFinishingDrain() throws Exception {
    var limits = new LimitsConfig(LimitsConfig.DEFAULT.maxFrameSize(), 10, 2);
    var respond = new CountDownLatch(1);
    try (var broker =
            new StubBroker(
                peer -> {
                  var first = KafkaFrames.echoResponse(peer.readFrame());
                  var second = KafkaFrames.echoResponse(peer.readFrame());
                  respond.await();
                  peer.write(KafkaFrames.concat(first, second));
                  peer.write(KafkaFrames.echoResponse(peer.readFrame()));
                  peer.readToEnd();
                });
        var proxy = ProxyFixture.serving(broker, ProxyFixture.Options.DEFAULT.withLimits(limits));
        var client = proxy.connect()) {
      client.write(
          KafkaFrames.concat(
              KafkaFrames.heartbeat(1), KafkaFrames.heartbeat(2), KafkaFrames.heartbeat(3)));
      await().until(() -> proxy.limitReachedCount(LimitType.MAX_IN_FLIGHT_REQUESTS) > 0);
      var connection = proxy.onlyConnection();
      connection.quiesce(
          QuiesceOptions.of(
              QuiesceOptions.QuiesceMode.THROTTLE_AND_CLOSE,
              Duration.ofMillis(200),
              System.nanoTime(),
              TestLimits.NEVER));
      // Injected, because only some transports report the client's EOF while reads are paused.
      connection
          .eventLoop()
          .submit(
              () ->
                  proxy
                      .onlyClientChannel()
                      .pipeline()
                      .fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE))
          .sync();

      respond.countDown();

      for (int id = 1; id <= 3; id++) {
        assertThat(KafkaFrames.correlationIdOfResponse(client.readFrame())).isEqualTo(id);
      }
    }
  }
}
