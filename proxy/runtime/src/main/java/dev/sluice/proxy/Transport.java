package dev.sluice.proxy;

import io.netty.channel.ChannelOption;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.ServerSocketChannel;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.net.StandardSocketOptions;

/**
 * A Netty transport.
 *
 * @param name the name used in logs
 * @param reusePort the transport's SO_REUSEPORT option
 */
record Transport(
    String name,
    IoHandlerFactory ioHandler,
    Class<? extends ServerSocketChannel> serverSocket,
    Class<? extends SocketChannel> socket,
    ChannelOption<Boolean> reusePort) {

  /** Returns native epoll if it is available, and NIO otherwise. */
  static Transport best() {
    return Epoll.isAvailable()
        ? new Transport(
            "epoll",
            new EpollRegistrationWorkaround(),
            EpollServerSocketChannel.class,
            EpollSocketChannel.class,
            EpollChannelOption.SO_REUSEPORT)
        : new Transport(
            "nio",
            NioIoHandler.newFactory(),
            NioServerSocketChannel.class,
            NioSocketChannel.class,
            NioChannelOption.of(StandardSocketOptions.SO_REUSEPORT));
  }
}
