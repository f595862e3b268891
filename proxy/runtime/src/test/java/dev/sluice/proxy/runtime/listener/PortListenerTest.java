// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.listener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.config.NodeAddressMapping;
import dev.sluice.proxy.runtime.net.AcceptedConnection;
import dev.sluice.proxy.runtime.net.SocketChannels;
import dev.sluice.proxy.runtime.net.Transport;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.socket.SocketChannel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests connections that arrive while the listener has no acceptor. */
class PortListenerTest {

  private static final byte[] PAYLOAD = "payload".getBytes(StandardCharsets.US_ASCII);

  private final Transport transport = Transport.detect();
  private final AtomicReference<SocketChannel> pendingChannel = new AtomicReference<>();
  private final AtomicReference<String> received = new AtomicReference<>("");
  private MultiThreadIoEventLoopGroup eventLoopGroup;
  private Channel serverChannel;
  private PortListener listener;
  private GatewayEndpoint endpoint;

  @BeforeEach
  void setUp() throws Exception {
    eventLoopGroup = new MultiThreadIoEventLoopGroup(1, transport.ioHandlerFactory());
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    endpoint =
        new GatewayEndpoint(
            address,
            Optional.empty(),
            new NodeAddressMapping(ProxyFixture.gatewayConfig("127.0.0.1", 1)),
            OptionalInt.empty());
    listener = new PortListener(endpoint, eventLoopGroup.next());
    serverChannel =
        new ServerBootstrap()
            .group(eventLoopGroup)
            .channel(transport.serverChannelClass())
            .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
            .childHandler(
                new ChannelInitializer<SocketChannel>() {
                  @Override
                  protected void initChannel(SocketChannel client) {
                    listener.dispatch(AcceptedConnection.of(client));
                    pendingChannel.set(client);
                  }
                })
            .bind(address)
            .sync()
            .channel();
  }

  @AfterEach
  void tearDown() throws Exception {
    serverChannel.close().sync();
    eventLoopGroup.shutdownGracefully(0, 5, TimeUnit.SECONDS).sync();
  }

  @Test
  void shouldDeliverDataAndEofOfPendingConnection() throws Exception {
    try (var client = connect()) {
      client.write(PAYLOAD);
      client.disconnect();
    }
    awaitInputShutdown();
    listener.startAccepting(endpoint, this::accept);
    await().untilAsserted(() -> assertThat(received).hasValue("payload."));
  }

  @Test
  void shouldDeliverEofOfPendingConnection() throws Exception {
    connect().disconnect();
    awaitInputShutdown();
    listener.startAccepting(endpoint, this::accept);
    await().untilAsserted(() -> assertThat(received).hasValue("."));
  }

  private TestSocket connect() throws Exception {
    int port = ((InetSocketAddress) serverChannel.localAddress()).getPort();
    var client = TestSocket.connect(new Endpoint("127.0.0.1", port));
    await().until(pendingChannel::get, Objects::nonNull);
    return client;
  }

  /** Only epoll reports EOF while reads are paused. */
  private void awaitInputShutdown() {
    if (transport.name().equals("epoll")) {
      await().until(() -> pendingChannel.get().isInputShutdown());
    }
  }

  private void append(String text) {
    received.accumulateAndGet(text, String::concat);
  }

  private boolean accept(AcceptedConnection connection) {
    connection
        .channel()
        .pipeline()
        .addLast(
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelRead(ChannelHandlerContext ctx, Object message) {
                var bytes = (ByteBuf) message;
                append(bytes.toString(StandardCharsets.US_ASCII));
                bytes.release();
              }

              @Override
              public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
                if (SocketChannels.isEndOfInput(event)) {
                  append(".");
                  ctx.close();
                }
              }
            });
    return true;
  }
}
