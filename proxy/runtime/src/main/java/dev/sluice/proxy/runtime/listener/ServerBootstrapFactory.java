// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.listener;

import dev.sluice.proxy.runtime.net.LimitedRecvByteBufAllocator;
import dev.sluice.proxy.runtime.net.ProxyContext;
import dev.sluice.proxy.runtime.net.SetupMemoryHandler;
import dev.sluice.proxy.runtime.net.SocketDefaults;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.ServerSocketChannel;
import io.netty.channel.socket.SocketChannel;
import java.util.function.Consumer;

/**
 * Configures the server sockets that accept client connections. Their backlog is the system's
 * maximum, because all clients reconnect at once when an instance is replaced.
 */
final class ServerBootstrapFactory {

  private ServerBootstrapFactory() {}

  /**
   * Creates a bootstrap, still without a channel factory, for a server socket with accepting
   * initially disabled.
   *
   * @param onAccepted called for each connection on the accepting event loop
   * @param childInitializer called for each connection on its own event loop
   */
  static ServerBootstrap create(
      ProxyContext proxy, Consumer<Object> onAccepted, Consumer<SocketChannel> childInitializer) {
    return new ServerBootstrap()
        .group(proxy.workerGroup())
        .option(ChannelOption.SO_REUSEADDR, true)
        .option(ChannelOption.AUTO_READ, false)
        .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
        .childOption(ChannelOption.TCP_NODELAY, true)
        .childOption(ChannelOption.WRITE_BUFFER_WATER_MARK, SocketDefaults.waterMark())
        .handler(
            new ChannelInitializer<ServerSocketChannel>() {
              @Override
              protected void initChannel(ServerSocketChannel socket) {
                socket.pipeline().addLast(new AcceptController(socket, proxy, onAccepted));
              }
            })
        .childHandler(
            new ChannelInitializer<SocketChannel>() {
              @Override
              protected void initChannel(SocketChannel client) {
                SocketDefaults.enableKeepAlive(client, proxy.transport());
                client.config().setRecvByteBufAllocator(new LimitedRecvByteBufAllocator());
                SetupMemoryHandler.install(client, proxy.memoryManager().setupPool());
                childInitializer.accept(client);
              }
            });
  }
}
