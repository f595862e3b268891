package dev.sluice.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.lifecycle.quiesce.QuiesceLimits;
import dev.sluice.lifecycle.quiesce.QuiesceOutcome;
import dev.sluice.lifecycle.quiesce.QuiesceReport;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;

/** Tests throttling and local responses during a drain. */
class QuietDrainTest {

  private static final int VERSION = 12;

  @Test
  void a_poll_that_the_proxy_ended_leaves_nothing_in_flight() throws Exception {
    var poll =
        Frames.request(ApiKeys.FETCH, VERSION, 2, new FetchRequestData().setMaxWaitMs(30_000));
    try (var broker =
            new StubBroker(
                client -> {
                  client.write(Frames.echoed(client.frame()));
                  client.readToEnd();
                });
        var proxy = ProxyUnderTest.inFrontOf(broker);
        var client = proxy.connect()) {
      client.write(Frames.heartbeat(1));
      client.frame();
      client.write(poll);
      await().until(() -> proxy.view().requestsInFlight(), inFlight -> inFlight == 1);
      var _ = proxy.proxy().stop("now");
      assertThat(Frames.correlationIdOfResponse(client.frame())).isEqualTo(2);
      assertThat(client.readToEnd()).isEmpty();
      client.leave();
      proxy.awaitEnded();
      assertThat(proxy.disconnects(DisconnectCause.DRAINED)).isEqualTo(1);
    }
  }

  /** The fetch is the only in-flight request, and reads on the connection are suspended. */
  @Test
  void a_poll_that_is_sent_in_a_pause_is_answered_and_the_end_said() throws Exception {
    int tries = 1;
    while (!isAnsweredInPause()) {
      assertThat(tries++).as("tries in which a poll could come too late").isLessThan(5);
    }
  }

  /** Returns false if the fetch got no response but may have arrived after the throttle time. */
  private static boolean isAnsweredInPause() throws Exception {
    var poll = Frames.request(ApiKeys.FETCH, VERSION, 2, new FetchRequestData().setMaxWaitMs(500));
    var mayAnswer = new CountDownLatch(1);
    try (var broker = new StubBroker(client -> answerWhen(mayAnswer, client));
        var proxy =
            ProxyUnderTest.draining(
                broker,
                new DrainConfig(
                    DrainConfig.DEFAULT_TIMEOUT, QuiesceLimits.MAX_PAUSE, Duration.ZERO));
        var client = proxy.connect()) {
      client.write(Frames.heartbeat(1));
      await().until(broker::served, served -> served == 1);
      Asked.of(proxy.proxy().drain(ProxyUnderTest.NAME));
      await().until(() -> proxy.view().drain().isPresent());
      long before = System.nanoTime();
      mayAnswer.countDown();
      client.frame();
      client.write(poll);
      var answer = client.tryFrame();
      if (answer.isEmpty() && System.nanoTime() - before > QuiesceLimits.MAX_PAUSE.toNanos() / 2) {
        return false;
      }
      assertThat(answer).map(Frames::correlationIdOfResponse).hasValue(2);
      assertThat(client.readToEnd()).isEmpty();
      client.leave();
      assertThat(Asked.lastDrain(proxy).counted().earlyAnswers()).isEqualTo(1);
      assertThat(proxy.disconnects(DisconnectCause.DRAINED)).isEqualTo(1);
      return true;
    }
  }

  private static void answerWhen(CountDownLatch mayAnswer, Peer client)
      throws IOException, InterruptedException {
    client.frame();
    mayAnswer.await();
    client.write(
        Frames.response(
            ApiKeys.HEARTBEAT, ApiKeys.HEARTBEAT.latestVersion(), 1, new HeartbeatResponseData()));
    client.readToEnd();
  }

  @Test
  void a_client_is_asked_for_the_pause_that_is_configured() throws Exception {
    var drain =
        new DrainConfig(DrainConfig.DEFAULT_TIMEOUT, QuiesceLimits.MAX_PAUSE, Duration.ZERO);

    var answer = answerDuringDrain(drain);

    assertThat(answer.data().throttleTimeMs()).isEqualTo((int) QuiesceLimits.MAX_PAUSE.toMillis());
    assertThat(answer.counted().stamps()).isEqualTo(1);
    assertThat(answer.counted().count(QuiesceOutcome.QUIESCED)).isEqualTo(1);
  }

  @Test
  void for_comparison_connections_are_closed_without_a_pause() throws Exception {
    var answer = answerDuringDrain(DrainConfig.DEFAULT.by(DrainStrategy.UNREAD));

    assertThat(answer.data().throttleTimeMs()).isZero();
    assertThat(answer.counted().stamps()).isZero();
    assertThat(answer.counted().count(QuiesceOutcome.CLOSED_UNREAD)).isEqualTo(1);
  }

  @Test
  void for_comparison_connections_are_closed_at_once() throws Exception {
    try (var broker = new StubBroker(Peer::readToEnd);
        var proxy = ProxyUnderTest.draining(broker, DrainConfig.DEFAULT.by(DrainStrategy.AT_ONCE));
        var client = proxy.connect()) {
      client.write(Frames.heartbeat(1));
      await().until(broker::served, served -> served == 1);
      Asked.of(proxy.proxy().drain(ProxyUnderTest.NAME));
      assertThat(client.readToEnd()).isEmpty();
      var counted = Asked.lastDrain(proxy).counted();
      assertThat(counted.unanswered()).isEqualTo(Map.of("Heartbeat", 1));
    }
  }

  private record Answer(HeartbeatResponseData data, QuiesceReport counted) {}

  /** The broker responds after the drain has started. */
  private static Answer answerDuringDrain(DrainConfig drain) throws Exception {
    var mayAnswer = new CountDownLatch(1);
    short version = ApiKeys.HEARTBEAT.latestVersion();
    try (var broker = new StubBroker(client -> answerWhen(mayAnswer, client));
        var proxy = ProxyUnderTest.draining(broker, drain);
        var client = proxy.connect()) {
      client.write(Frames.heartbeat(1));
      await().until(broker::served, served -> served == 1);
      Asked.of(proxy.proxy().drain(ProxyUnderTest.NAME));
      await().until(() -> proxy.view().drain().isPresent());
      mayAnswer.countDown();
      var answer = Frames.body(ApiKeys.HEARTBEAT, version, client.frame());
      assertThat(client.readToEnd()).isEmpty();
      client.leave();
      return new Answer(
          new HeartbeatResponseData(answer, version), Asked.lastDrain(proxy).counted());
    }
  }

  @Test
  void shouldDrainConnectionThatIsAtMaxInFlight() throws Exception {
    var fetch = new FetchRequestData().setMaxWaitMs(30_000);
    try (var broker = new StubBroker(peer -> peer.write(Frames.echoed(peer.frame())).readToEnd());
        var proxy = ProxyUnderTest.inFrontOf(broker, Wishes.limits(1024, 10, 1));
        var client = proxy.connect()) {
      client.write(Frames.heartbeat(1)).frame();
      client.write(
          Frames.joined(
              Frames.request(ApiKeys.FETCH, VERSION, 2, fetch),
              Frames.request(ApiKeys.FETCH, VERSION, 3, fetch)));
      await().ignoreExceptions().until(() -> proxy.reached(LimitType.MAX_IN_FLIGHT) > 0);

      Asked.of(proxy.proxy().drain(ProxyUnderTest.NAME));

      assertThat(Frames.correlationIdOfResponse(client.frame())).isEqualTo(2);
      assertThat(Frames.correlationIdOfResponse(client.frame())).isEqualTo(3);
      assertThat(client.readToEnd()).isEmpty();
      client.leave();
      proxy.awaitDisconnect(DisconnectCause.DRAINED);
    }
  }
}
