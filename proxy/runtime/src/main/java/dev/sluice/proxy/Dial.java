package dev.sluice.proxy;

import dev.sluice.protocol.Endpoint;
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
final class Dial {

  private record Place(Endpoint endpoint, InetSocketAddress address) {}

  /** Bootstrap requires a handler, but the caller installs its own after connecting. */
  private static final ChannelHandler NOTHING_YET =
      new ChannelInitializer<SocketChannel>() {
        @Override
        protected void initChannel(SocketChannel channel) {}
      };

  private final BrokerConnector way;
  private final NetworkContext engine;
  private final TlsContexts encryption;
  private final int connectTimeoutMillis;
  private final EventLoop loop;
  private final Queue<Endpoint> endpoints;
  private final Queue<Place> places = new ArrayDeque<>();
  private final StringJoiner failures = new StringJoiner("; ");
  private final Promise<Channel> promise;

  private boolean distrusted;

  private Dial(BrokerConnector way, EventLoop loop, List<Endpoint> endpoints) {
    this.way = way;
    this.engine = way.engine();
    this.encryption = way.encryption();
    this.connectTimeoutMillis =
        Math.clamp(engine.network().connectTimeout().toMillis(), 1, Integer.MAX_VALUE);
    this.loop = loop;
    this.endpoints = new ArrayDeque<>(endpoints);
    this.promise = loop.newPromise();
  }

  /**
   * Starts connecting.
   *
   * @param endpoints at least one endpoint, in order of preference
   * @return a future for a connected channel with auto-read disabled; fails with a {@link
   *     ConnectException} that lists every address tried, or an {@link UpstreamTlsException} if any
   *     TLS negotiation failed
   */
  static Future<Channel> to(List<Endpoint> endpoints, EventLoop loop, BrokerConnector way) {
    var dial = new Dial(way, loop, endpoints);
    dial.next();
    return dial.promise;
  }

  private void next() {
    var place = places.poll();
    if (place != null) {
      connect(place);
      return;
    }
    var endpoint = endpoints.poll();
    if (endpoint == null) {
      promise.setFailure(
          distrusted
              ? new UpstreamTlsException(failures.toString())
              : new ConnectException(failures.toString()));
      return;
    }
    resolve(endpoint);
  }

  private void resolve(Endpoint endpoint) {
    HostResolver.resolve(endpoint.host(), loop)
        .addListener(
            (Future<List<InetAddress>> resolved) -> {
              if (resolved.isSuccess()) {
                for (var address : resolved.getNow()) {
                  places.add(new Place(endpoint, new InetSocketAddress(address, endpoint.port())));
                }
              } else {
                failures.add(endpoint + ": no such host");
              }
              next();
            });
  }

  private void connect(Place place) {
    new Bootstrap()
        .group(loop)
        .channel(engine.transport().socket())
        .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, connectTimeoutMillis)
        .option(ChannelOption.AUTO_READ, false)
        .option(ChannelOption.ALLOW_HALF_CLOSURE, true)
        .option(ChannelOption.SO_KEEPALIVE, true)
        .option(ChannelOption.TCP_NODELAY, true)
        .option(ChannelOption.RECVBUF_ALLOCATOR, SocketDefaults.readSizes())
        .option(ChannelOption.WRITE_BUFFER_WATER_MARK, SocketDefaults.waterMark())
        .handler(NOTHING_YET)
        .connect(place.address())
        .addListener(
            (ChannelFuture connected) -> {
              if (connected.isSuccess()) {
                agree(place, (SocketChannel) connected.channel());
              } else {
                if (connected.cause() instanceof ConnectTimeoutException) {
                  way.reached(LimitType.CONNECT);
                }
                failures.add(connected.cause().getMessage());
                next();
              }
            });
  }

  private void agree(Place place, SocketChannel channel) {
    BrokerRoute.attach(channel, place.endpoint());
    encryption.speakWith(channel, place.endpoint(), engine);
    var tls = TlsChannels.of(channel);
    if (tls == null) {
      promise.setSuccess(channel);
      return;
    }
    var silent = new Silent();
    channel.pipeline().addLast(silent);
    channel.config().setAutoRead(true);
    tls.handshakeFuture()
        .addListener(
            agreed -> {
              if (agreed.isSuccess()) {
                channel.config().setAutoRead(false);
                channel.pipeline().remove(silent);
                promise.setSuccess(channel);
              } else {
                distrusted |= TlsChannels.isNegotiationFailure(agreed.cause());
                if (agreed.cause() instanceof SslHandshakeTimeoutException) {
                  way.reached(LimitType.TLS_HANDSHAKE);
                }
                failures.add(place.endpoint() + ": " + TlsChannels.inWords(agreed.cause()));
                channel.close();
                next();
              }
            });
  }

  /** Closes the channel on an error or EOF. The handshake future reports the failure. */
  private static final class Silent extends ChannelInboundHandlerAdapter {
    @Override
    public void exceptionCaught(ChannelHandlerContext channel, Throwable failure) {
      TlsChannels.cut((SocketChannel) channel.channel());
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext channel, Object event) {
      if (TlsChannels.isEnd(event)) {
        TlsChannels.cut((SocketChannel) channel.channel());
      }
    }
  }
}
