// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.drain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.proxy.lifecycle.quiesce.DrainCounts;
import dev.sluice.proxy.lifecycle.quiesce.DrainDeadline;
import dev.sluice.proxy.lifecycle.quiesce.QuiesceLimits;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.config.DrainConfig;
import dev.sluice.proxy.runtime.config.LimitType;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** Tests throttling and early responses during a drain. */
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
    var drain = DrainConfig.ofTimeout(Duration.ofSeconds(30));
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
          && System.nanoTime() - startNanos > QuiesceLimits.THROTTLE_TIME.toNanos() / 2) {
        return false;
      }
      assertThat(response).map(KafkaFrames::correlationIdOfResponse).hasValue(2);
      assertThat(client.readToEnd()).isEmpty();
      client.disconnect();
      assertThat(ProxyOperations.awaitDrainReport(proxy).counts())
          .isEqualTo(DrainCounts.ofClosed(false, 0));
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
  void shouldThrottleClientBeforeClosing() throws Exception {
    var response = drainWithRequestInFlight(TestLimits.DRAIN);

    assertThat(Duration.ofMillis(response.data().throttleTimeMs()))
        .isBetween(QuiesceLimits.THROTTLE_TIME, QuiesceLimits.MAX_THROTTLE_TIME);
    assertThat(response.counts()).isEqualTo(DrainCounts.ofClosed(false, 0));
  }

  @Test
  void shouldAnswerJoinGroupAtEndOfGracePeriod() throws Exception {
    short version = ApiKeys.JOIN_GROUP.latestVersion();
    try (var broker = new StubBroker(TestSocket::readToEnd);
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      client.write(KafkaFrames.request(ApiKeys.JOIN_GROUP, version, 1, new JoinGroupRequestData()));
      await().until(broker::connectionCount, count -> count == 1);

      long now = System.nanoTime();
      proxy
          .onlyConnection()
          .closeGracefully(new DrainDeadline(now, DrainDeadline.never(now).end()));

      var body = KafkaFrames.responseBody(ApiKeys.JOIN_GROUP, version, client.readFrame());
      assertThat(new JoinGroupResponseData(body, version).errorCode())
          .isEqualTo(Errors.NOT_COORDINATOR.code());
      assertThat(client.readToEnd()).isEmpty();
    }
  }

  @Test
  void shouldCountRequestAsLostIfBrokerDisconnects() throws Exception {
    var mayClose = new CountDownLatch(1);
    try (var broker = new StubBroker(_ -> mayClose.await());
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1));
      await().until(broker::connectionCount, count -> count == 1);
      ProxyOperations.awaitResult(proxy.proxy().drain(ProxyFixture.NAME));

      mayClose.countDown();

      assertThat(client.readToEnd()).isEmpty();
      client.disconnect();
      assertThat(ProxyOperations.awaitDrainReport(proxy).counts())
          .isEqualTo(DrainCounts.ofClosed(false, 1));
    }
  }

  private record DrainResult(HeartbeatResponseData data, DrainCounts counts) {}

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
          ProxyOperations.awaitDrainReport(proxy).counts());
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
      // The broker still holds the first Fetch, so the second is not forwarded.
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
      connection.closeGracefully(DrainDeadline.never(System.nanoTime()));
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
