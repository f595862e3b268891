package dev.sluice.bench.load;

import dev.sluice.bench.stub.StubFrames;
import dev.sluice.bench.stub.StubTls;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.netty.util.ReferenceCountUtil;
import java.nio.ByteBuffer;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLException;

/**
 * Connects many TLS clients at once. Each sends ApiVersions after a full handshake, does not retry,
 * and stays connected until the last one has been served.
 */
final class HandshakeLoad {

  /** The default {@code request.timeout.ms} of Kafka's clients. */
  private static final int TIMEOUT_SECONDS = 30;

  private static final int MAX_RESPONSE_BYTES = 64 << 10;

  private final ByteBuffer apiVersionsRequest = StubFrames.apiVersionsRequest();
  private final AtomicInteger served = new AtomicInteger();
  private final Set<String> negotiated = ConcurrentHashMap.newKeySet();
  private final CountDownLatch pending;

  private HandshakeLoad(int clients) {
    this.pending = new CountDownLatch(clients);
  }

  /** Returns the number of clients that were not served as the extra value. */
  static LoadResult run(LoadRequest request) throws SSLException, InterruptedException {
    return new HandshakeLoad(request.amount()).connectAll(request);
  }

  private LoadResult connectAll(LoadRequest request) throws SSLException, InterruptedException {
    // Validating the chain would only slow down the load generator.
    var tls =
        StubTls.build(
            SslContextBuilder.forClient()
                .trustManager(InsecureTrustManagerFactory.INSTANCE)
                .endpointIdentificationAlgorithm(null));
    var loop = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
    try {
      var bootstrap =
          new Bootstrap()
              .group(loop)
              .channel(EpollSocketChannel.class)
              .remoteAddress(HostPorts.parse(request.bootstrapServers()))
              .handler(
                  new ChannelInitializer<SocketChannel>() {
                    @Override
                    protected void initChannel(SocketChannel channel) {
                      // An engine without a peer address never resumes a session.
                      var sslHandler = tls.newHandler(channel.alloc());
                      sslHandler.setHandshakeTimeoutMillis(0);
                      channel
                          .pipeline()
                          .addLast(
                              sslHandler,
                              new LengthFieldBasedFrameDecoder(
                                  MAX_RESPONSE_BYTES,
                                  0,
                                  StubFrames.LENGTH_BYTES,
                                  0,
                                  StubFrames.LENGTH_BYTES),
                              new ClientHandler());
                    }
                  });
      var stopwatch = CpuStopwatch.start(request.pid());
      for (int i = 0; i < request.amount(); i++) {
        bootstrap.connect();
      }
      var _ = pending.await(TIMEOUT_SECONDS, TimeUnit.SECONDS);
      return stopwatch
          .stop()
          .withExtraValues((double) (request.amount() - served.get()))
          .withNegotiatedTls(String.join(", ", negotiated));
    } finally {
      loop.shutdownGracefully(0, TIMEOUT_SECONDS, TimeUnit.SECONDS).sync();
      ReferenceCountUtil.release(tls);
    }
  }

  private final class ClientHandler extends SimpleChannelInboundHandler<ByteBuf> {
    private boolean finished;

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
      ctx.writeAndFlush(Unpooled.wrappedBuffer(apiVersionsRequest.duplicate()));
    }

    @Override
    protected void channelRead0(ChannelHandlerContext ctx, ByteBuf frame) {
      if (!finished && StubFrames.isApiVersionsResponse(frame.nioBuffer())) {
        var session = ctx.pipeline().get(SslHandler.class).engine().getSession();
        negotiated.add(session.getProtocol() + " " + session.getCipherSuite());
        served.incrementAndGet();
      }
      finish();
    }

    @Override
    public void channelUnregistered(ChannelHandlerContext ctx) {
      finish();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
      ctx.close();
    }

    private void finish() {
      if (!finished) {
        finished = true;
        pending.countDown();
      }
    }
  }
}
