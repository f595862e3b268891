package dev.sluice.proxy.net;

import dev.sluice.proxy.listener.AcceptController;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.socket.ServerSocketChannel;
import io.netty.channel.socket.SocketChannel;
import java.util.function.Consumer;

/** The socket settings of the data path. */
public final class SocketDefaults {

  static final int INITIAL_READ_BYTES = 16 * 1024;

  static final int MAX_READ_BYTES = 256 * 1024;

  private static final int BACKLOG = 1024;

  /** Above the high water mark, reads from the opposite channel are paused. */
  private static final WriteBufferWaterMark WATER_MARK =
      new WriteBufferWaterMark(256 * 1024, 1024 * 1024);

  private SocketDefaults() {}

  /**
   * Creates a bootstrap for a server socket with accepting initially disabled.
   *
   * @param onAccepted called for each connection on the accepting event loop
   * @param childInitializer called for each connection on its own event loop
   */
  public static ServerBootstrap serverBootstrap(
      NetworkContext network,
      Consumer<Object> onAccepted,
      Consumer<SocketChannel> childInitializer) {
    return new ServerBootstrap()
        .group(network.workerGroup())
        .channel(network.transport().serverChannelClass())
        .option(ChannelOption.SO_REUSEADDR, true)
        .option(ChannelOption.SO_BACKLOG, BACKLOG)
        .option(ChannelOption.AUTO_READ, false)
        .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
        .childOption(ChannelOption.SO_KEEPALIVE, true)
        .childOption(ChannelOption.TCP_NODELAY, true)
        .childOption(ChannelOption.RECVBUF_ALLOCATOR, newRecvAllocator())
        .childOption(ChannelOption.WRITE_BUFFER_WATER_MARK, WATER_MARK)
        .handler(
            new ChannelInitializer<ServerSocketChannel>() {
              @Override
              protected void initChannel(ServerSocketChannel socket) {
                socket.pipeline().addLast(new AcceptController(socket, network, onAccepted));
              }
            })
        .childHandler(
            new ChannelInitializer<SocketChannel>() {
              @Override
              protected void initChannel(SocketChannel client) {
                childInitializer.accept(client);
              }
            });
  }

  public static AdaptiveRecvByteBufAllocator newRecvAllocator() {
    return new AdaptiveRecvByteBufAllocator(1024, INITIAL_READ_BYTES, MAX_READ_BYTES);
  }

  public static WriteBufferWaterMark waterMark() {
    return WATER_MARK;
  }
}
