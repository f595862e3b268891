package dev.sluice.bench.stub;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.File;
import java.net.InetAddress;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** The entry point of the stub broker; see {@link StubBrokerHandler}. */
public final class StubBrokerMain {

  private static final int BACKLOG = 4096;

  private StubBrokerMain() {}

  /**
   * Runs the stub. The arguments are the plaintext port, the TLS port and two PEM files: chain and
   * key.
   */
  public static void main(String[] args) throws InterruptedException, SSLException {
    var loop = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
    var tls = StubTls.build(SslContextBuilder.forServer(new File(args[2]), new File(args[3])));
    listen(loop, Integer.parseInt(args[1]), tls);
    listen(loop, Integer.parseInt(args[0]), null);
  }

  private static void listen(EventLoopGroup loop, int port, @Nullable SslContext tls)
      throws InterruptedException {
    new ServerBootstrap()
        .group(loop)
        .channel(EpollServerSocketChannel.class)
        .option(ChannelOption.SO_BACKLOG, BACKLOG)
        .childOption(ChannelOption.TCP_NODELAY, true)
        .childOption(
            ChannelOption.RECVBUF_ALLOCATOR, new AdaptiveRecvByteBufAllocator(256, 1024, 256 << 10))
        .childHandler(
            new ChannelInitializer<SocketChannel>() {
              @Override
              protected void initChannel(SocketChannel channel) {
                if (tls != null) {
                  channel.pipeline().addLast(tls.newHandler(channel.alloc()));
                }
                channel.pipeline().addLast(new StubBrokerHandler(port));
              }
            })
        .bind(InetAddress.getLoopbackAddress(), port)
        .sync();
  }
}
