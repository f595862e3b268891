// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.listener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.TestNetworkContexts;
import dev.sluice.proxy.runtime.config.NodeAddressMapping;
import dev.sluice.proxy.runtime.net.Transport;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Uses the NIO transport, which the proxy has on every system except Linux. */
class ListeningSocketTest {

  private final MultiThreadIoEventLoopGroup eventLoopGroup =
      new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());

  @AfterEach
  void tearDown() {
    eventLoopGroup.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
  }

  @Test
  void shouldReportCloseOnlyOnceAddressIsFree() throws Exception {
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), FreePorts.allocate());
    var proxy =
        TestNetworkContexts.create(Transport.detect(), eventLoopGroup, new SimpleMeterRegistry());
    var bind =
        ServerBootstrapFactory.create(proxy, _ -> {}, _ -> {})
            .channel(NioServerSocketChannel.class)
            .bind(address);
    var socket = new ListeningSocket(proxy, bind);
    await().until(socket.bindFuture()::isSuccess);
    var mapping = new NodeAddressMapping(ProxyFixture.gatewayConfig("127.0.0.1", 1));
    var endpoint = new GatewayEndpoint(address, Optional.empty(), mapping, OptionalInt.empty());
    var listener = new PortListener(endpoint, eventLoopGroup.next());
    socket.add(listener);

    // The test's control executor runs this listener on the event loop, before its next select.
    var freeWhenClosed = new CompletableFuture<Boolean>();
    socket.closeFuture().addListener(_ -> freeWhenClosed.complete(isFree(address.getPort())));
    socket.remove(listener);

    assertThat(freeWhenClosed.get()).isTrue();
  }

  private static boolean isFree(int port) {
    try (var _ = ProxyFixture.occupyPort(port)) {
      return true;
    } catch (IOException _) {
      return false;
    }
  }
}
