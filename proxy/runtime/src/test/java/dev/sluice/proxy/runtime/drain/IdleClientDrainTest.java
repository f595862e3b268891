// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.drain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import ch.qos.logback.classic.Level;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.proxy.lifecycle.quiesce.DrainCounts;
import dev.sluice.proxy.lifecycle.quiesce.QuiesceLimits;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.ConfigOverrides;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.ProxyTlsFixture;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.cluster.RestartMode;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollSocketChannel;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests drains of clients that do not close their connections after the proxy's EOF. */
class IdleClientDrainTest {

  /** The Linux TCP state of a socket whose FIN has been acknowledged. */
  private static final int TCP_FIN_WAIT2 = 5;

  @TempDir private static Path dir;
  private static ProxyTlsFixture tls;
  private static TlsConfig gatewayTls;

  private final List<TestSocket> clients = new ArrayList<>();

  enum Operation {
    DRAIN,
    RESTART,
    RELOAD,
    SHUTDOWN
  }

  @BeforeAll
  static void issueCertificate() {
    assumeTrue(Epoll.isAvailable(), "only epoll reports whether the client has received the EOF");
    tls = new ProxyTlsFixture(dir);
    gatewayTls = tls.serverConfig(tls.issue("gateway"));
  }

  @AfterEach
  void closeClients() throws IOException {
    for (var client : clients) {
      client.close();
    }
  }

  @Test
  void shouldDrainIdleConnectionsWithoutWaitingForClient() throws Exception {
    shouldCloseIdleConnectionsInEveryOperation(Operation.DRAIN, true);
  }

  @ParameterizedTest
  @Tag("acceptance")
  @CsvSource({
    "DRAIN, false",
    "RESTART, false",
    "RESTART, true",
    "RELOAD, false",
    "RELOAD, true",
    "SHUTDOWN, false",
    "SHUTDOWN, true"
  })
  @Tag("tls")
  void shouldCloseIdleConnectionsInEveryOperation(Operation operation, boolean useTls)
      throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = start(broker, useTls, TestLimits.NEVER)) {
      for (int node = 0; node <= ProxyFixture.NODES; node++) {
        connect(proxy.node(node), useTls).write(KafkaFrames.heartbeat(1)).readFrame();
        if (node == 0 && useTls) {
          disableLingerTimeout(proxy);
        }
        connect(proxy.node(node), useTls).write(KafkaFrames.heartbeat(1)).readFrame();
        connect(proxy.node(node), false); // Sends nothing, not even a TLS handshake.
      }
      await().until(() -> proxy.status().connections() == clients.size());

      run(operation, proxy);

      var report = ProxyOperations.awaitDrainReport(proxy);

      assertThat(report.counts()).isEqualTo(new DrainCounts(0, clients.size(), 0, 0));
      assertThat(proxy.disconnects(DisconnectCause.DRAINED)).isEqualTo(clients.size());
      assertThat(proxy.log().atLeast(Level.WARN)).isEmpty();
      assertThat(clients.getFirst().readToEnd()).isEmpty();
    }
  }

  @Test
  void shouldNotWaitForIdleClientWhoseBrokerHasDisconnected() throws Exception {
    try (var broker =
            new StubBroker(
                peer -> peer.write(KafkaFrames.echoResponse(peer.readFrame())).readFrame());
        var proxy = start(broker, true, TestLimits.NEVER)) {
      var client = connect(proxy.bootstrap(), true);
      client.write(KafkaFrames.heartbeat(1)).readFrame();
      disableLingerTimeout(proxy);
      client.write(KafkaFrames.heartbeat(2)).readToEnd();

      run(Operation.DRAIN, proxy);

      assertThat(ProxyOperations.awaitDrainReport(proxy).counts().forceClosed()).isZero();
    }
  }

  /**
   * Makes the proxy's only connection wait forever if it waits for the client's EOF. A TLS
   * connection that does not wait is closed below its TLS handler, and so bypasses this one.
   */
  private static void disableLingerTimeout(ProxyFixture proxy) {
    proxy
        .onlyClientChannel()
        .pipeline()
        .addLast(
            new ChannelOutboundHandlerAdapter() {
              @Override
              public void close(ChannelHandlerContext ctx, ChannelPromise promise) {}
            });
  }

  @Test
  void shouldNotLogHalfClosedIdleConnectionAsForceClosedAtDeadline() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy =
            ProxyFixture.serving(
                broker,
                ProxyFixture.Options.DEFAULT.withNetwork(
                    TestLimits.shutdownTimeout(Duration.ZERO)))) {
      connect(proxy.bootstrap(), false).write(KafkaFrames.heartbeat(1)).readFrame();
      var channel = (EpollSocketChannel) proxy.onlyClientChannel();
      run(Operation.DRAIN, proxy);
      await()
          .ignoreExceptions()
          .until(() -> !channel.isOpen() || channel.tcpInfo().state() == TCP_FIN_WAIT2);

      proxy.stop(); // Moves the deadline to now.

      assertThat(ProxyOperations.awaitDrainReport(proxy).counts().forceClosed()).isZero();
      assertThat(proxy.log().atLeast(Level.INFO)).noneMatch(line -> line.contains("force-closed"));
    }
  }

  @Test
  @Tag("acceptance")
  void shouldReportClientThatNeverReceivesItsResponseAsForced() throws Exception {
    var response = KafkaFrames.opaqueResponse(1, 64 * 1024);
    try (var broker = respondingWith(response);
        var proxy = start(broker, false, Duration.ofSeconds(3))) {
      slowReader(proxy, false).write(KafkaFrames.heartbeat(1)).awaitData();

      run(Operation.DRAIN, proxy);

      assertThat(ProxyOperations.awaitDrainReport(proxy).counts().forceClosed()).isOne();
      proxy.awaitDisconnect(DisconnectCause.FORCED);
      assertThat(proxy.log().atLeast(Level.WARN))
          .singleElement()
          .asString()
          .contains("timed out after", "force-closed 1 connection");
    }
  }

  /** The response fits into the proxy's socket buffer, where a reset would discard it. */
  @ParameterizedTest
  @Tag("acceptance")
  @ValueSource(booleans = {false, true})
  @Tag("tls")
  void shouldDeliverResponseToSlowReaderThatSendsAnotherRequest(boolean useTls) throws Exception {
    var response = KafkaFrames.opaqueResponse(1, 64 * 1024);
    try (var broker = respondingWith(response);
        var proxy = start(broker, useTls, TestLimits.NEVER)) {
      var client = slowReader(proxy, useTls).write(KafkaFrames.heartbeat(1));
      await().until(() -> broker.connectionCount() == 1);
      proxy.awaitRequestsInFlight(0);

      run(Operation.DRAIN, proxy);
      await()
          .during(QuiesceLimits.HALF_CLOSE_TIMEOUT.multipliedBy(4))
          .until(() -> proxy.status().connections() == 1);
      client.write(KafkaFrames.heartbeat(2));

      assertThat(client.readToEnd()).isEqualTo(response);
      assertThat(ProxyOperations.awaitDrainReport(proxy).counts())
          .isEqualTo(new DrainCounts(0, 1, 0, 0));
    }
  }

  @ParameterizedTest
  @Tag("acceptance")
  @ValueSource(booleans = {false, true})
  @Tag("tls")
  void shouldForwardOrFailEveryAcksZeroRequestOfIdleClient(boolean useTls) throws Exception {
    var received = new AtomicInteger();
    try (var broker =
            new StubBroker(
                peer -> {
                  peer.write(KafkaFrames.echoResponse(peer.readFrame()));
                  while (peer.tryReadFrame().isPresent()) {
                    received.incrementAndGet();
                  }
                });
        var proxy = start(broker, useTls, TestLimits.NEVER)) {
      var client = connect(proxy.bootstrap(), useTls);
      client.write(KafkaFrames.heartbeat(1)).readFrame();
      var channel = proxy.onlyClientChannel();

      long silentSinceNanos = System.nanoTime();
      run(Operation.DRAIN, proxy);
      await().until(channel::isOutputShutdown);
      // The requests continue for longer than the half-close timeout.
      for (int sent = 1; sent <= 20; sent++) {
        long sentNanos = System.nanoTime();
        int expected = sent;
        if (channel.isOpen()) {
          client.write(KafkaFrames.produce(sent, 0, 100));
        }
        await()
            .pollDelay(Duration.ofMillis(100))
            .until(() -> received.get() == expected || !channel.isOpen());
        if (!channel.isOpen()) {
          // Only an overloaded machine keeps the client silent for this long.
          assertThat(Duration.ofNanos(System.nanoTime() - silentSinceNanos))
              .isGreaterThan(QuiesceLimits.HALF_CLOSE_TIMEOUT);
          return;
        }
        silentSinceNanos = sentNanos;
      }

      var report = ProxyOperations.awaitDrainReport(proxy);
      assertThat(report.counts()).isEqualTo(new DrainCounts(0, 1, 0, 0));
      assertThat(report.counts().lostRequests()).isZero();
      assertThatIOException().isThrownBy(() -> client.write(KafkaFrames.produce(0, 0, 100)));
    }
  }

  private static void run(Operation operation, ProxyFixture proxy) {
    switch (operation) {
      case DRAIN -> ProxyOperations.awaitResult(proxy.proxy().drain(ProxyFixture.NAME));
      case RESTART ->
          ProxyOperations.awaitResult(
              proxy.proxy().restart(ProxyFixture.NAME, RestartMode.CLOSE_CONNECTIONS));
      case RELOAD ->
          ProxyOperations.switchTo(
              proxy,
              ConfigOverrides.withLimits(proxy.status().config(), new LimitsConfig(4096, 100, 5)),
              SwitchMode.DRAIN);
      case SHUTDOWN -> proxy.stop();
    }
  }

  private static StubBroker respondingWith(byte[] response) {
    return new StubBroker(
        peer -> {
          peer.readFrame();
          peer.write(response).readToEnd();
        });
  }

  private static ProxyFixture start(StubBroker broker, boolean useTls, Duration drainTimeout) {
    var cluster =
        ProxyFixture.clusterConfig(
            ProxyFixture.NAME,
            List.of(broker.endpoint()),
            FreePorts.allocateRange(ProxyFixture.NODES + 1),
            LimitsConfig.DEFAULT,
            drainTimeout);
    var gateway =
        cluster.gateways().getFirst().withTls(useTls ? Optional.of(gatewayTls) : Optional.empty());
    var proxy =
        ProxyFixture.start(
            TestLimits.NETWORK,
            VirtualClusterFailurePolicy.DEFAULT,
            List.of(ConfigOverrides.withGateways(cluster, List.of(gateway))));
    proxy.awaitServing(ProxyFixture.NAME);
    return proxy;
  }

  private TestSocket slowReader(ProxyFixture proxy, boolean useTls) throws IOException {
    var socket = new Socket();
    socket.setReceiveBufferSize(4 * 1024);
    return connect(proxy.bootstrap(), socket, useTls);
  }

  private TestSocket connect(Endpoint endpoint, boolean useTls) throws IOException {
    return connect(endpoint, new Socket(), useTls);
  }

  private TestSocket connect(Endpoint endpoint, Socket socket, boolean useTls) throws IOException {
    var plain = TestSocket.connect(endpoint, socket);
    var client = useTls ? new TestSocket(tls.wrap(socket, endpoint, null)) : plain;
    clients.add(client);
    return client;
  }
}
