package dev.sluice.proxy;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.socket.ServerSocketChannel;
import io.netty.channel.socket.SocketChannel;
import java.util.function.Consumer;

/** The socket settings of the data path. */
final class SocketDefaults {

  static final int FIRST_READ_BYTES = 16 * 1024;

  static final int LARGEST_READ_BYTES = 256 * 1024;

  private static final int BACKLOG = 1024;

  /** Above the high water mark, reads from the opposite channel are paused. */
  private static final WriteBufferWaterMark WATER_MARK =
      new WriteBufferWaterMark(256 * 1024, 1024 * 1024);

  private SocketDefaults() {}

  /**
   * Creates a bootstrap for a server socket with accepting initially disabled.
   *
   * @param accepted called for each connection on the accepting event loop
   * @param arrived called for each connection on its own event loop
   */
  static ServerBootstrap bootstrap(
      NetworkContext engine, Consumer<Object> accepted, Consumer<SocketChannel> arrived) {
    return new ServerBootstrap()
        .group(engine.loops())
        .channel(engine.transport().serverSocket())
        .option(ChannelOption.SO_REUSEADDR, true)
        .option(ChannelOption.SO_BACKLOG, BACKLOG)
        .option(ChannelOption.AUTO_READ, false)
        .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
        .childOption(ChannelOption.SO_KEEPALIVE, true)
        .childOption(ChannelOption.TCP_NODELAY, true)
        .childOption(ChannelOption.RECVBUF_ALLOCATOR, readSizes())
        .childOption(ChannelOption.WRITE_BUFFER_WATER_MARK, WATER_MARK)
        .handler(
            new ChannelInitializer<ServerSocketChannel>() {
              @Override
              protected void initChannel(ServerSocketChannel socket) {
                socket.pipeline().addLast(new AcceptController(socket, engine, accepted));
              }
            })
        .childHandler(
            new ChannelInitializer<SocketChannel>() {
              @Override
              protected void initChannel(SocketChannel client) {
                arrived.accept(client);
              }
            });
  }

  static AdaptiveRecvByteBufAllocator readSizes() {
    return new AdaptiveRecvByteBufAllocator(1024, FIRST_READ_BYTES, LARGEST_READ_BYTES);
  }

  static WriteBufferWaterMark waterMark() {
    return WATER_MARK;
  }
}
