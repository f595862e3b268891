// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection;

import static dev.sluice.proxy.runtime.ConfigOverrides.withGateways;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.filter.api.RequestFilterResult;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyFixture.Options;
import dev.sluice.proxy.runtime.ProxyTlsFixture;
import dev.sluice.proxy.runtime.ScriptedFilter;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.config.LimitType;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.connection.forward.ConnectionCloser;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import java.io.IOException;
import java.nio.file.Path;
import java.util.AbstractList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * Injects failures where they could be swallowed, such as in future listeners or during a close,
 * and checks that the connection closes. Closing the proxy checks for leaks.
 */
class ConnectionFailureTest {

  private static final int ALWAYS = Integer.MAX_VALUE;
  private static final Options ONE_IN_FLIGHT =
      Options.DEFAULT.withLimits(
          new LimitsConfig(
              LimitsConfig.DEFAULT.maxFrameSize(), LimitsConfig.DEFAULT.maxConnections(), 1));

  @Test
  void shouldCloseWhenDeferredRequestRunsOutOfMemory() throws Exception {
    assertClosesOnResumeFailure(
        () -> new OutOfMemoryError("injected failure"), DisconnectCause.OUT_OF_MEMORY);
  }

  @Test
  void shouldCloseWhenLoggingAlsoRunsOutOfMemory() throws Exception {
    assertClosesOnResumeFailure(UnloggableError::new, DisconnectCause.OUT_OF_MEMORY);
  }

  @Test
  void shouldCloseWhenDeferredRequestThrowsError() throws Exception {
    assertClosesOnResumeFailure(
        () -> new AssertionError("injected failure"), DisconnectCause.FAILED);
  }

  /** Simulates running out of memory again while the error is logged. */
  private static final class UnloggableError extends OutOfMemoryError {
    private static final long serialVersionUID = 1;

    @Override
    public String getMessage() {
      throw new OutOfMemoryError("second injected failure");
    }
  }

  /** Injects the failure when a deferred request that needs a local response is resumed. */
  private static void assertClosesOnResumeFailure(Supplier<Error> failure, DisconnectCause expected)
      throws Exception {
    var mayRespond = new CountDownLatch(1);
    try (var broker = new StubBroker(client -> echoOnce(client, mayRespond));
        var proxy = ProxyFixture.serving(broker, ONE_IN_FLIGHT);
        var client = proxy.connect()) {
      proxy.expectInternalError("injected failure");
      client.write(KafkaFrames.concat(KafkaFrames.heartbeat(1), KafkaFrames.futureApiVersions(2)));
      await()
          .until(
              () -> proxy.limitReachedCount(LimitType.MAX_IN_FLIGHT_REQUESTS), count -> count == 1);
      new FailingAllocator(1, failure).install(proxy);
      mayRespond.countDown();
      awaitClose(client);
      proxy.awaitDisconnect(expected);
      await().until(() -> proxy.status().connections(), count -> count == 0);
    }
  }

  private static void echoOnce(TestSocket client, CountDownLatch mayRespond)
      throws IOException, InterruptedException {
    var frame = client.readFrame();
    mayRespond.await();
    client.write(KafkaFrames.echoResponse(frame));
    awaitClose(client);
  }

  /** Reads until EOF or a reset and then closes the socket. */
  private static void awaitClose(TestSocket peer) throws IOException {
    try {
      peer.readToEnd();
    } catch (IOException _) {
      // Connection reset.
    }
    peer.disconnect();
  }

  @Test
  void shouldCloseWhenEncodingFilterResultThrowsError() throws Exception {
    var members =
        new AbstractList<LeaveGroupRequestData.MemberIdentity>() {
          @Override
          public LeaveGroupRequestData.MemberIdentity get(int index) {
            throw new AssertionError("injected failure");
          }

          @Override
          public int size() {
            return 1;
          }
        };
    var filter =
        new ScriptedFilter(ApiSelector.NONE.withRequests(ApiKeys.LEAVE_GROUP))
            .onRequest(
                (_, _) ->
                    RequestFilterResult.forward(new LeaveGroupRequestData().setMembers(members)));
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker, filter);
        var client = proxy.connect()) {
      client.write(
          KafkaFrames.request(
              ApiKeys.LEAVE_GROUP, 5, 1, new LeaveGroupRequestData().setGroupId("g")));
      awaitClose(client);
      proxy.awaitDisconnect(DisconnectCause.FILTERED);
    }
  }

  @Test
  @Tag("tls")
  void shouldCloseWhenResponseCannotBeEncrypted(@TempDir Path dir) throws Exception {
    var tls = new ProxyTlsFixture(dir);
    var requestReceived = new CountDownLatch(1);
    var mayRespond = new CountDownLatch(1);
    try (var broker =
        new StubBroker(
            peer -> {
              requestReceived.countDown();
              echoOnce(peer, mayRespond);
            })) {
      var plain =
          ProxyFixture.clusterConfig(
              ProxyFixture.NAME,
              broker.endpoint(),
              FreePorts.allocateRange(ProxyFixture.NODES + 1));
      var gateway =
          plain.gateways().getFirst().withTls(Optional.of(tls.serverConfig(tls.issue("one"))));
      var cluster = withGateways(plain, List.of(gateway));
      try (var proxy =
          ProxyFixture.start(
              TestLimits.NETWORK, VirtualClusterFailurePolicy.DEFAULT, List.of(cluster))) {
        proxy.awaitServing(ProxyFixture.NAME);
        try (var client = new TestSocket(tls.connect(proxy.bootstrap()))) {
          client.write(KafkaFrames.heartbeat(1));
          requestReceived.await();
          new FailingAllocator(ALWAYS, () -> new OutOfMemoryError("injected failure"))
              .install(proxy);
          mayRespond.countDown();
          awaitClose(client);
          proxy.awaitDisconnect(DisconnectCause.OUT_OF_MEMORY);
        }
      }
    }
  }

  @Test
  void shouldReleaseRequestsThatCannotBeWritten() throws Exception {
    try (var broker =
            new StubBroker(
                client -> {
                  client.readFrame();
                  client.reset();
                });
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      try {
        for (int i = 0; i < 1_000; i++) {
          client.write(KafkaFrames.heartbeat(i, 10_000));
        }
      } catch (IOException _) {
        // The proxy has already closed the connection.
      }
      awaitClose(client);
      proxy.awaitDisconnect(DisconnectCause.UPSTREAM_CLOSED);
    }
  }

  @Test
  void shouldReleaseDeferredBytesWhenClosingThrows() throws Exception {
    var appender = new FailingAppender();
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1));
      client.readFrame();
      proxy.expectInternalError("injected failure");
      appender.attach();
      client.write(KafkaFrames.concat(KafkaFrames.heartbeat(2), new byte[100]));
      awaitClose(client);
      proxy.awaitDisconnect(DisconnectCause.BAD_REQUEST);
    } finally {
      appender.detach();
    }
    assertThat(appender.failed).isTrue();
  }

  /** Throws on the first log event. */
  private static final class FailingAppender extends AppenderBase<ILoggingEvent> {
    private volatile boolean failed;

    private static Logger logger() {
      return (Logger) LoggerFactory.getLogger(ConnectionCloser.class);
    }

    void attach() {
      start();
      logger().addAppender(this);
    }

    void detach() {
      logger().detachAppender(this);
    }

    @Override
    protected void append(ILoggingEvent event) {
      if (!failed) {
        failed = true;
        throw new AssertionError("injected failure");
      }
    }
  }
}
