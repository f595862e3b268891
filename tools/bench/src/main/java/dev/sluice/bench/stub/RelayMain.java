package dev.sluice.bench.stub;

import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.socket.SocketChannel;
import java.net.InetAddress;

/**
 * A minimal Netty TCP relay that serves as the baseline for a Java proxy. Uses epoll, one event
 * loop, and the proxy's read sizes and water marks.
 */
public final class RelayMain {

  private static final int MIN_READ_BYTES = 1024;
  private static final int INITIAL_READ_BYTES = 16 * 1024;
  private static final int MAX_READ_BYTES = 256 * 1024;
  private static final WriteBufferWaterMark WATER_MARK =
      new WriteBufferWaterMark(256 * 1024, 1024 * 1024);

  private RelayMain() {}

  /** Runs the relay. The arguments are the listen port and the upstream port. */
  public static void main(String[] args) throws InterruptedException {
    int listenPort = Integer.parseInt(args[0]);
    int upstreamPort = Integer.parseInt(args[1]);
    var loop = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
    new ServerBootstrap()
        .group(loop)
        .channel(EpollServerSocketChannel.class)
        .childOption(ChannelOption.AUTO_READ, false)
        .childOption(ChannelOption.TCP_NODELAY, true)
        .childOption(ChannelOption.RECVBUF_ALLOCATOR, newReceiveAllocator())
        .childOption(ChannelOption.WRITE_BUFFER_WATER_MARK, WATER_MARK)
        .childHandler(
            new ChannelInitializer<SocketChannel>() {
              @Override
              protected void initChannel(SocketChannel client) {
                connectUpstream(client, upstreamPort);
              }
            })
        .bind(InetAddress.getLoopbackAddress(), listenPort)
        .sync()
        .channel()
        .closeFuture()
        .sync();
  }

  private static void connectUpstream(SocketChannel client, int upstreamPort) {
    new Bootstrap()
        .group(client.eventLoop())
        .channel(EpollSocketChannel.class)
        .option(ChannelOption.AUTO_READ, false)
        .option(ChannelOption.TCP_NODELAY, true)
        .option(ChannelOption.RECVBUF_ALLOCATOR, newReceiveAllocator())
        .option(ChannelOption.WRITE_BUFFER_WATER_MARK, WATER_MARK)
        .handler(new ChannelInboundHandlerAdapter())
        .connect(InetAddress.getLoopbackAddress(), upstreamPort)
        .addListener(
            (ChannelFuture future) -> {
              if (!future.isSuccess()) {
                client.close();
                return;
              }
              var broker = future.channel();
              broker.pipeline().addLast(new RelayHandler(client));
              client.pipeline().addLast(new RelayHandler(broker));
              broker.config().setAutoRead(true);
              client.config().setAutoRead(true);
            });
  }

  private static AdaptiveRecvByteBufAllocator newReceiveAllocator() {
    return new AdaptiveRecvByteBufAllocator(MIN_READ_BYTES, INITIAL_READ_BYTES, MAX_READ_BYTES);
  }
}
