package dev.sluice.proxy.upstream;

import dev.sluice.protocol.Endpoint;
import dev.sluice.proxy.config.LimitType;
import dev.sluice.proxy.net.HostResolver;
import dev.sluice.proxy.net.ProxyContext;
import dev.sluice.proxy.net.SocketChannels;
import dev.sluice.proxy.net.SocketDefaults;
import dev.sluice.proxy.net.TlsContexts;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.StringJoiner;

/**
 * Connects to a broker by trying each resolved address in turn, each with its own connect timeout.
 * Runs on the event loop of the resulting channel.
 */
final class ConnectAttempt {

  private record ResolvedEndpoint(Endpoint endpoint, InetSocketAddress address) {}

  /** Bootstrap requires a handler, but the caller installs its own after connecting. */
  private static final ChannelHandler NO_OP_INITIALIZER =
      new ChannelInitializer<SocketChannel>() {
        @Override
        protected void initChannel(SocketChannel channel) {}
      };

  private final BrokerConnector connector;
  private final ProxyContext network;
  private final TlsContexts tlsContexts;
  private final int connectTimeoutMs;
  private final EventLoop eventLoop;
  private final Queue<Endpoint> endpoints;
  private final Queue<ResolvedEndpoint> candidates = new ArrayDeque<>();
  private final StringJoiner failures = new StringJoiner("; ");
  private final Promise<Channel> promise;

  private boolean tlsNegotiationFailed;

  private ConnectAttempt(BrokerConnector connector, EventLoop eventLoop, List<Endpoint> endpoints) {
    this.connector = connector;
    this.network = connector.network();
    this.tlsContexts = connector.tlsContexts();
    this.connectTimeoutMs =
        Math.clamp(network.config().connectTimeout().toMillis(), 1, Integer.MAX_VALUE);
    this.eventLoop = eventLoop;
    this.endpoints = new ArrayDeque<>(endpoints);
    this.promise = eventLoop.newPromise();
  }

  /**
   * Starts connecting.
   *
   * @param endpoints at least one endpoint, in order of preference
   * @return a future for a connected channel with auto-read disabled; fails with a {@link
   *     ConnectException} that lists every address tried, or an {@link UpstreamTlsException} if any
   *     TLS negotiation failed
   */
  static Future<Channel> start(
      List<Endpoint> endpoints, EventLoop eventLoop, BrokerConnector connector) {
    var attempt = new ConnectAttempt(connector, eventLoop, endpoints);
    attempt.tryNext();
    return attempt.promise;
  }

  private void tryNext() {
    var candidate = candidates.poll();
    if (candidate != null) {
      connect(candidate);
      return;
    }
    var endpoint = endpoints.poll();
    if (endpoint == null) {
      promise.setFailure(
          tlsNegotiationFailed
              ? new UpstreamTlsException(failures.toString())
              : new ConnectException(failures.toString()));
      return;
    }
    resolve(endpoint);
  }

  private void resolve(Endpoint endpoint) {
    HostResolver.resolve(endpoint.host(), eventLoop)
        .addListener(
            (Future<List<InetAddress>> lookup) -> {
              if (lookup.isSuccess()) {
                for (var address : lookup.getNow()) {
                  candidates.add(
                      new ResolvedEndpoint(
                          endpoint, new InetSocketAddress(address, endpoint.port())));
                }
              } else {
                failures.add(endpoint + ": no such host");
              }
              tryNext();
            });
  }

  private void connect(ResolvedEndpoint candidate) {
    new Bootstrap()
        .group(eventLoop)
        .channel(network.transport().channelClass())
        .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, connectTimeoutMs)
        .option(ChannelOption.AUTO_READ, false)
        .option(ChannelOption.ALLOW_HALF_CLOSURE, true)
        .option(ChannelOption.SO_KEEPALIVE, true)
        .option(ChannelOption.TCP_NODELAY, true)
        .option(ChannelOption.RECVBUF_ALLOCATOR, SocketDefaults.recvAllocator())
        .option(ChannelOption.WRITE_BUFFER_WATER_MARK, SocketDefaults.waterMark())
        .handler(NO_OP_INITIALIZER)
        .connect(candidate.address())
        .addListener(
            (ChannelFuture connectFuture) -> {
              if (connectFuture.isSuccess()) {
                maybeHandshake(candidate, (SocketChannel) connectFuture.channel());
              } else {
                if (connectFuture.cause() instanceof ConnectTimeoutException) {
                  connector.recordLimitReached(LimitType.CONNECT_TIMEOUT);
                }
                failures.add(connectFuture.cause().getMessage());
                tryNext();
              }
            });
  }

  private void maybeHandshake(ResolvedEndpoint candidate, SocketChannel channel) {
    BrokerRouteVerifier.attach(channel, candidate.endpoint());
    tlsContexts.addSslHandler(channel, candidate.endpoint(), network);
    var sslHandler = SocketChannels.sslHandler(channel);
    if (sslHandler == null) {
      promise.setSuccess(channel);
      return;
    }
    var failureHandler = new HandshakeFailureHandler();
    channel.pipeline().addLast(failureHandler);
    channel.config().setAutoRead(true);
    sslHandler
        .handshakeFuture()
        .addListener(
            handshake -> {
              if (handshake.isSuccess()) {
                channel.config().setAutoRead(false);
                channel.pipeline().remove(failureHandler);
                promise.setSuccess(channel);
              } else {
                tlsNegotiationFailed |= SocketChannels.isNegotiationFailure(handshake.cause());
                if (handshake.cause() instanceof SslHandshakeTimeoutException) {
                  connector.recordLimitReached(LimitType.TLS_HANDSHAKE_TIMEOUT);
                }
                failures.add(
                    candidate.endpoint() + ": " + SocketChannels.describe(handshake.cause()));
                channel.close();
                tryNext();
              }
            });
  }

  /** Closes the channel on an error or EOF. The handshake future reports the failure. */
  private static final class HandshakeFailureHandler extends ChannelInboundHandlerAdapter {
    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable failure) {
      SocketChannels.forceClose((SocketChannel) ctx.channel());
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
      if (SocketChannels.isEndOfInput(event)) {
        SocketChannels.forceClose((SocketChannel) ctx.channel());
      }
    }
  }
}
