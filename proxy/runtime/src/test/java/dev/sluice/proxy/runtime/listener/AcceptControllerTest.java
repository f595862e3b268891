// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.listener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyLogCapture;
import dev.sluice.proxy.runtime.TestNetworkContexts;
import dev.sluice.proxy.runtime.config.NodeAddressMapping;
import dev.sluice.proxy.runtime.net.AcceptedConnection;
import dev.sluice.proxy.runtime.net.Transport;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.socket.ServerSocketChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Injects accept failures into a real server socket. */
class AcceptControllerTest {

  /** The delay after which Netty's {@code ServerBootstrap} re-enables auto-read after a failure. */
  private static final long NETTY_PAUSE_MS = 1_000;

  /** Much shorter than the time for which a closing listener polls its backlog. */
  private static final long RESUME_DELAY_MS = 50;

  private final ProxyLogCapture log = new ProxyLogCapture();
  private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
  private final Transport transport = Transport.detect();
  private final MultiThreadIoEventLoopGroup eventLoopGroup =
      new MultiThreadIoEventLoopGroup(1, transport.ioHandlerFactory());
  private final Queue<Object> acceptedClients = new ConcurrentLinkedQueue<>();

  private ServerSocketChannel socket;
  private AcceptController controller;

  @BeforeEach
  void setUp() throws InterruptedException {
    var network = TestNetworkContexts.create(transport, eventLoopGroup, registry);
    socket =
        (ServerSocketChannel)
            ServerBootstrapFactory.create(network, _ -> {}, acceptedClients::add)
                .channel(transport.serverChannelClass())
                .bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .sync()
                .channel();
    controller = socket.pipeline().get(AcceptController.class);
  }

  @AfterEach
  void tearDown() {
    eventLoopGroup.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
    log.close();
  }

  @Test
  void shouldPauseAfterAcceptFailureAndThenResume() throws Exception {
    controller.setAccepting(true);
    assertThat(isAcceptingAfterFailure(() -> {})).isFalse();
    try (var _ = new Socket(socket.localAddress().getAddress(), socket.localAddress().getPort())) {
      await().until(acceptedClients::size, count -> count == 1);
    }
    assertThat(registry.get("sluice.accept.pauses").counter().count()).isEqualTo(1);
    assertThat(log.atLeast(Level.INFO))
        .hasSize(2)
        .anyMatch(line -> line.contains("Cannot accept connections: Too many open files"))
        .anyMatch(line -> line.contains("Resumed accepting connections"));
    assertThat(log.nettyWarnings()).isEmpty();
  }

  @Test
  void shouldNotResumeWhenDisabledDuringPause() throws Exception {
    controller.setAccepting(true);
    injectFailure();
    controller.setAccepting(false);
    try (var _ = new Socket(socket.localAddress().getAddress(), socket.localAddress().getPort())) {
      assertThat(isAcceptingAfter(AcceptController.PAUSE_MS + 1)).isFalse();
      assertThat(isAcceptingAfter(NETTY_PAUSE_MS)).isFalse();
      assertThat(acceptedClients).isEmpty();
      controller.setAccepting(true);
      await().until(acceptedClients::size, count -> count == 1);
    }
  }

  @Test
  void shouldFinishPauseWhenEnabledDuringPause() throws Exception {
    controller.setAccepting(true);
    boolean accepts =
        isAcceptingAfterFailure(
            () -> {
              controller.setAccepting(false);
              controller.setAccepting(true);
            });
    assertThat(accepts).isFalse();
    assertThat(isAcceptingAfter(AcceptController.PAUSE_MS + 1)).isTrue();
  }

  @Test
  void shouldOverrideExternalAutoReadChanges() throws Exception {
    controller.setAccepting(true);
    // Netty's ServerBootstrap does this some time after an accept failure.
    assertThat(isAcceptingAfterFailure(() -> socket.config().setAutoRead(true))).isFalse();
    assertThat(isAcceptingAfter(AcceptController.PAUSE_MS + 1)).isTrue();
    controller.setAccepting(false);
    socket.eventLoop().submit(() -> socket.config().setAutoRead(true)).sync();
    assertThat(isAcceptingAfter(0)).isFalse();
  }

  /**
   * Another thread enables accepting just before auto-read is turned off. Losing that update would
   * disable accepting permanently.
   */
  @Test
  void shouldNotLoseConcurrentEnable() throws Exception {
    var racingChannel = new RacingServerChannel();
    try {
      var racingController =
          new AcceptController(
              racingChannel,
              TestNetworkContexts.create(transport, eventLoopGroup, registry),
              _ -> {});
      racingChannel.onAutoReadDisabled(() -> racingController.setAccepting(true));
      racingController.read(
          new EmbeddedChannel(new ChannelDuplexHandler()).pipeline().firstContext());
      racingChannel.awaitRacingTask();
      assertThat(racingChannel.config().isAutoRead()).isTrue();
    } finally {
      racingChannel.closeUnregistered();
    }
  }

  /** Netty's {@code ServerBootstrap} pauses accepting without notifying the controller. */
  @Test
  void shouldAcceptBacklogWhenClosedDuringNettyPause() throws Exception {
    var bindAddress = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    var mapping = new NodeAddressMapping(ProxyFixture.gatewayConfig("127.0.0.1", 1));
    var endpoint = new GatewayEndpoint(bindAddress, Optional.empty(), mapping, OptionalInt.empty());
    var listener = new PortListener(endpoint, eventLoopGroup.next());
    var serverChannel = bind(listener, bindAddress);
    listener.startAccepting(endpoint, client -> acceptedClients.add(client.channel()));
    serverChannel.eventLoop().submit(() -> serverChannel.config().setAutoRead(false)).sync();
    var address = (InetSocketAddress) serverChannel.localAddress();
    try (var _ = new Socket(address.getAddress(), address.getPort())) {
      var _ =
          serverChannel
              .eventLoop()
              .schedule(
                  () -> serverChannel.config().setAutoRead(true),
                  RESUME_DELAY_MS,
                  TimeUnit.MILLISECONDS);
      listener.close().sync();
      assertThat(acceptedClients).hasSize(1);
    }
  }

  private Channel bind(PortListener listener, InetSocketAddress bindAddress)
      throws InterruptedException {
    var network = TestNetworkContexts.create(transport, eventLoopGroup, registry);
    var bind =
        ServerBootstrapFactory.create(
                network,
                _ -> listener.onAccepted(),
                client -> listener.dispatch(AcceptedConnection.of(client)))
            .channel(transport.serverChannelClass())
            .bind(bindAddress);
    listener.bind(new ListeningSocket(network, bind));
    listener.bindFuture().sync();
    return bind.channel();
  }

  @Test
  void shouldAcceptBacklogWhenClosedDuringPause() throws Exception {
    var bindAddress = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    var mapping = new NodeAddressMapping(ProxyFixture.gatewayConfig("127.0.0.1", 1));
    var endpoint = new GatewayEndpoint(bindAddress, Optional.empty(), mapping, OptionalInt.empty());
    var listener = new PortListener(endpoint, eventLoopGroup.next());
    var serverChannel = bind(listener, bindAddress);
    listener.startAccepting(endpoint, client -> acceptedClients.add(client.channel()));
    serverChannel
        .eventLoop()
        .submit(() -> serverChannel.pipeline().fireExceptionCaught(new IOException("No more")))
        .sync();
    var address = (InetSocketAddress) serverChannel.localAddress();
    try (var _ = new Socket(address.getAddress(), address.getPort())) {
      listener.close().sync();
      assertThat(acceptedClients).hasSize(1);
    }
  }

  @Test
  void shouldLogRepeatedFailuresOnce() throws Exception {
    controller.setAccepting(true);
    for (int i = 0; i < 5; i++) {
      injectFailure();
    }
    assertThat(log.errors()).hasSize(1);
    assertThat(registry.get("sluice.accept.pauses").counter().count()).isEqualTo(5);
  }

  private void injectFailure() throws Exception {
    isAcceptingAfterFailure(() -> {});
  }

  /** Runs in one event loop task, so the short pause cannot end before the check. */
  private boolean isAcceptingAfterFailure(Runnable action) throws Exception {
    return socket
        .eventLoop()
        .submit(
            () -> {
              socket.pipeline().fireExceptionCaught(new IOException("Too many open files"));
              action.run();
              return socket.config().isAutoRead();
            })
        .get();
  }

  /** Checks on the event loop, after all tasks that are due within the delay. */
  private boolean isAcceptingAfter(long delayMs) throws Exception {
    return socket
        .eventLoop()
        .schedule(() -> socket.config().isAutoRead(), delayMs, TimeUnit.MILLISECONDS)
        .get();
  }
}
