// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.net;

import io.netty.channel.ChannelOption;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.ServerSocketChannel;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.net.StandardSocketOptions;
import jdk.net.ExtendedSocketOptions;

/**
 * A Netty transport.
 *
 * @param name the name used in logs
 * @param reusePortOption the transport's SO_REUSEPORT option
 * @param keepAliveIdleOption the transport's TCP_KEEPIDLE option, in seconds
 */
public record Transport(
    String name,
    IoHandlerFactory ioHandlerFactory,
    Class<? extends ServerSocketChannel> serverChannelClass,
    Class<? extends SocketChannel> channelClass,
    ChannelOption<Boolean> reusePortOption,
    ChannelOption<Integer> keepAliveIdleOption) {

  /** Returns whether listening sockets can be passed to another process. */
  public static boolean canPassSockets() {
    return Epoll.isAvailable();
  }

  /** Returns native epoll if it is available, and NIO otherwise. */
  public static Transport detect() {
    return Epoll.isAvailable()
        ? new Transport(
            "epoll",
            EpollIoHandler.newFactory(),
            EpollServerSocketChannel.class,
            EpollSocketChannel.class,
            EpollChannelOption.SO_REUSEPORT,
            EpollChannelOption.TCP_KEEPIDLE)
        : new Transport(
            "nio",
            NioIoHandler.newFactory(),
            NioServerSocketChannel.class,
            NioSocketChannel.class,
            NioChannelOption.of(StandardSocketOptions.SO_REUSEPORT),
            NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPIDLE));
  }
}
