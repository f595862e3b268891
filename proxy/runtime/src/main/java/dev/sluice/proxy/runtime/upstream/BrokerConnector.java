// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import static dev.sluice.proxy.runtime.net.NettyFutures.handle;
import static dev.sluice.proxy.runtime.net.NettyFutures.recover;

import dev.sluice.proxy.lifecycle.DurationFormat;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.config.AddressMappings;
import dev.sluice.proxy.runtime.config.LimitType;
import dev.sluice.proxy.runtime.net.HostResolver;
import dev.sluice.proxy.runtime.net.LimitedRecvByteBufAllocator;
import dev.sluice.proxy.runtime.net.NettyFutures;
import dev.sluice.proxy.runtime.net.ProxyContext;
import dev.sluice.proxy.runtime.net.SocketChannels;
import dev.sluice.proxy.runtime.net.SocketDefaults;
import dev.sluice.proxy.runtime.net.TlsContexts;
import dev.sluice.proxy.runtime.net.UnexpectedErrors;
import dev.sluice.proxy.runtime.net.VerifiedSession;
import dev.sluice.proxy.runtime.tls.SslContextLoader;
import dev.sluice.proxy.runtime.upstream.StaggeredAttempts.Attempt;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import io.netty.util.concurrent.PromiseNotifier;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/**
 * Opens broker connections with the TLS settings and address mappings of one generation.
 * Thread-safe.
 */
public final class BrokerConnector {

  private final ProxyContext proxy;
  private final Consumer<LimitType> onLimitReached;
  private final TlsContexts tlsContexts;
  private final AddressMappings mappings;
  private final GatewayAddresses ownGateways;
  private final UnansweredConnectionLimiter unanswered;
  private final AtomicReference<@Nullable SslContext> requiredTrust;

  /** Whether a broker has presented a key that BoringSSL does not support. */
  private final AtomicBoolean jdkEngineRequired;

  public BrokerConnector(
      ProxyContext proxy,
      TlsContexts tlsContexts,
      AddressMappings mappings,
      GatewayAddresses ownGateways,
      Consumer<LimitType> onLimitReached) {
    this.proxy = proxy;
    this.tlsContexts = tlsContexts;
    this.mappings = mappings;
    this.ownGateways = ownGateways;
    this.unanswered = new UnansweredConnectionLimiter(proxy.config().connectTimeout());
    this.onLimitReached = onLimitReached;
    this.requiredTrust = new AtomicReference<>();
    this.jdkEngineRequired = new AtomicBoolean();
  }

  /**
   * Creates a connector that presents another certificate, and trusts no more brokers than the
   * first.
   */
  BrokerConnector(BrokerConnector first, SslContext context) {
    this.proxy = first.proxy;
    this.tlsContexts = new TlsContexts(Map.of(), context);
    this.onLimitReached = first.onLimitReached;
    this.mappings = first.mappings;
    this.ownGateways = first.ownGateways;
    this.unanswered = first.unanswered;
    this.requiredTrust = first.requiredTrust;
    this.jdkEngineRequired = first.jdkEngineRequired;
  }

  /** See {@link UpstreamCluster#requireTrustOf}. */
  void requireTrustOf(@Nullable SslContext context) {
    requiredTrust.set(context);
  }

  private Optional<String> findTrustProblem(Channel channel) {
    var context = requiredTrust.get();
    if (context == null) {
      return Optional.empty();
    }
    return VerifiedSession.of(channel).flatMap(session -> session.findCertificateProblem(context));
  }

  /** Returns whether a newer generation's trust settings can make a connection fail. */
  boolean isRestricted() {
    var context = requiredTrust.get();
    return context != null && !context.equals(tlsContexts.upstreamContext());
  }

  /** Returns a connector for the same addresses that does not use TLS. */
  BrokerConnector withoutTls() {
    return new BrokerConnector(proxy, TlsContexts.PLAINTEXT, mappings, ownGateways, _ -> {});
  }

  /** See {@link AddressMappings#describe}. */
  String describe(Endpoint endpoint) {
    return mappings.describe(endpoint);
  }

  /** Returns whether the endpoint could lead to a gateway, without resolving its host. */
  boolean mayBeOwnGateway(Endpoint endpoint) {
    return ownGateways.usesPort(mappings.connectAddress(endpoint).port());
  }

  /** Returns whether the endpoint leads to a gateway. Blocks if it has to resolve the host. */
  boolean isOwnGateway(Endpoint endpoint) {
    return ownGateways.resolveAndCheck(endpoint.host(), mappings.connectAddress(endpoint));
  }

  UnansweredConnectionLimiter unanswered() {
    return unanswered;
  }

  boolean usesTls() {
    return tlsContexts.upstreamContext() != null;
  }

  /**
   * Connects to the first of a broker's IP addresses that accepts the connection.
   *
   * @return a future for a connected channel with auto-read disabled; fails with a {@link
   *     ConnectException} that names the endpoint, or an {@link UpstreamTlsException} if TLS
   *     negotiation failed
   */
  public Future<Channel> connect(Endpoint endpoint, EventLoop eventLoop) {
    return unanswered.open(endpoint, eventLoop, () -> connectToAnyAddress(endpoint, eventLoop));
  }

  private Future<Channel> connectToAnyAddress(Endpoint endpoint, EventLoop eventLoop) {
    var attempt =
        tryAddresses(
            endpoint,
            null,
            address -> open(endpoint, address, eventLoop),
            unused -> SocketChannels.reset((SocketChannel) unused),
            eventLoop);
    return named(endpoint, attempt, eventLoop);
  }

  /** Like {@link #connect(Endpoint, EventLoop)}, for one resolved address. */
  Future<Channel> connect(Endpoint endpoint, InetSocketAddress address, EventLoop eventLoop) {
    return unanswered.open(
        endpoint, eventLoop, () -> named(endpoint, open(endpoint, address, eventLoop), eventLoop));
  }

  private Future<Channel> named(Endpoint endpoint, Future<Channel> attempt, EventLoop eventLoop) {
    return recover(
        attempt,
        eventLoop,
        cause ->
            eventLoop.newFailedFuture(
                failure(
                    describe(endpoint) + ": " + cause.getMessage(),
                    cause instanceof UpstreamTlsException)));
  }

  /**
   * Returns the sockets at which a bootstrap server or broker may be reached. All connections get
   * their addresses here, so that none can miss a mapping.
   */
  Future<List<InetSocketAddress>> resolve(Endpoint endpoint, EventLoop eventLoop) {
    var target = mappings.connectAddress(endpoint);
    return NettyFutures.map(
        HostResolver.resolve(target.host(), eventLoop),
        eventLoop,
        addresses ->
            addresses.stream().map(it -> new InetSocketAddress(it, target.port())).toList());
  }

  /**
   * Resolves the endpoint and runs {@link StaggeredAttempts} on its addresses.
   *
   * @param preferred the address to try first, if the host still has it
   */
  <T> Future<T> tryAddresses(
      Endpoint endpoint,
      @Nullable InetSocketAddress preferred,
      Function<InetSocketAddress, Future<T>> action,
      Consumer<T> discard,
      EventLoop eventLoop) {
    return handle(
        resolve(endpoint, eventLoop),
        eventLoop,
        lookup -> {
          if (!lookup.isSuccess()) {
            return eventLoop.newFailedFuture(new ConnectException("no such host"));
          }
          var attempts = createAttempts(lookup.getNow(), preferred, action);
          return StaggeredAttempts.start(attempts, discard, eventLoop);
        });
  }

  private static <T> List<Attempt<T>> createAttempts(
      List<InetSocketAddress> addresses,
      @Nullable InetSocketAddress preferred,
      Function<InetSocketAddress, Future<T>> action) {
    var preferredFirst = new ArrayList<>(addresses);
    preferredFirst.sort(Comparator.comparing(address -> !address.equals(preferred)));
    var attempts = new ArrayList<Attempt<T>>();
    for (var address : preferredFirst) {
      var label = addresses.size() == 1 ? "" : address.getAddress().getHostAddress();
      attempts.add(new Attempt<>(label, () -> action.apply(address)));
    }
    return attempts;
  }

  /** An attempt to open a connection, including its TLS handshake. */
  private record PendingConnection(
      Endpoint endpoint, InetSocketAddress address, boolean jdkEngine, Promise<Channel> result) {}

  /**
   * Connects to one address. The error message does not name it. The connection is not limited, so
   * that a probe can always show that the address responds.
   */
  Future<Channel> open(Endpoint endpoint, InetSocketAddress address, EventLoop eventLoop) {
    if (ownGateways.contains(endpoint.host(), address)) {
      return eventLoop.newFailedFuture(
          new ConnectException(
              "this address is the virtual cluster's own gateway, so the proxy would connect to itself; correct the broker's advertised.listeners, or name another listener in targetCluster.bootstrapServers"));
    }
    return open(endpoint, address, jdkEngineRequired.get(), eventLoop);
  }

  private Future<Channel> open(
      Endpoint endpoint, InetSocketAddress address, boolean jdkEngine, EventLoop eventLoop) {
    Promise<Channel> result = eventLoop.newPromise();
    var pending = new PendingConnection(endpoint, address, jdkEngine, result);
    var connect = newBootstrap(eventLoop).connect(address);
    connect.addListener(_ -> onConnectEnded(connect, pending));
    return result;
  }

  private Bootstrap newBootstrap(EventLoop eventLoop) {
    int timeoutMs = Math.clamp(proxy.config().connectTimeout().toMillis(), 1, Integer.MAX_VALUE);
    return new Bootstrap()
        .group(eventLoop)
        .channel(proxy.transport().channelClass())
        .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, timeoutMs)
        .option(ChannelOption.AUTO_READ, false)
        .option(ChannelOption.ALLOW_HALF_CLOSURE, true)
        .option(ChannelOption.TCP_NODELAY, true)
        .option(ChannelOption.RECVBUF_ALLOCATOR, new LimitedRecvByteBufAllocator())
        .option(ChannelOption.WRITE_BUFFER_WATER_MARK, SocketDefaults.waterMark())
        .handler(
            new ChannelInitializer<SocketChannel>() {
              @Override
              protected void initChannel(SocketChannel channel) {
                SocketDefaults.enableKeepAlive(channel, proxy.transport());
              }
            });
  }

  private void onConnectEnded(ChannelFuture connect, PendingConnection pending) {
    if (!connect.isSuccess()) {
      pending.result().setFailure(onConnectFailed(connect.cause()));
      return;
    }
    try {
      BrokerRouteVerifier.attach(connect.channel(), pending.endpoint(), pending.address());
      maybeHandshake((SocketChannel) connect.channel(), pending);
    } catch (RuntimeException | OutOfMemoryError e) {
      UnexpectedErrors.logStackTrace(e);
      connect.channel().close();
      pending.result().tryFailure(e);
    }
  }

  private ConnectException onConnectFailed(Throwable cause) {
    if (cause instanceof ConnectTimeoutException) {
      onLimitReached.accept(LimitType.CONNECT_TIMEOUT);
      return new ConnectException(
          "connection timed out after " + DurationFormat.format(proxy.config().connectTimeout()));
    }
    // The native transport adds the system call and the error number.
    var message = String.valueOf(cause.getMessage());
    return new ConnectException(
        message.contains("Connection refused") ? "connection refused" : message);
  }

  private void maybeHandshake(SocketChannel channel, PendingConnection pending) {
    tlsContexts.addSslHandler(channel, pending.endpoint(), pending.jdkEngine(), proxy);
    var sslHandler = SocketChannels.sslHandler(channel);
    if (sslHandler == null) {
      pending.result().setSuccess(channel);
      return;
    }
    channel.pipeline().addLast(new HandshakeFailureHandler());
    channel.config().setAutoRead(true);
    var handshake = sslHandler.handshakeFuture();
    handshake.addListener(_ -> onHandshakeEnded(channel, sslHandler.engine(), handshake, pending));
  }

  private void onHandshakeEnded(
      SocketChannel channel, SSLEngine engine, Future<?> handshake, PendingConnection pending) {
    var distrust = findTrustProblem(channel);
    if (distrust.isPresent()) {
      SocketChannels.forceClose(channel);
      var message = "the broker is not trusted: " + distrust.get();
      pending.result().setFailure(new UpstreamTlsException(message));
      return;
    }
    if (!handshake.isSuccess()) {
      onHandshakeFailed(channel, engine, handshake.cause(), pending);
      return;
    }
    if (pending.jdkEngine() && SslContextLoader.needsJdkEngine(engine.getSession())) {
      jdkEngineRequired.set(true);
    }
    channel.config().setAutoRead(false);
    channel.pipeline().remove(HandshakeFailureHandler.class);
    pending.result().setSuccess(channel);
  }

  private void onHandshakeFailed(
      SocketChannel channel, SSLEngine engine, Throwable cause, PendingConnection pending) {
    if (cause instanceof SslHandshakeTimeoutException) {
      onLimitReached.accept(LimitType.TLS_HANDSHAKE_TIMEOUT);
    }
    channel.close();
    // BoringSSL lacks Ed25519, RSASSA-PSS and P-521. A broker does not say which type of key it
    // has, so the only way to find out is to try again with the JDK's engine.
    boolean usedBoringSsl = engine instanceof ReferenceCountedOpenSslEngine;
    if (usedBoringSsl && SocketChannels.mayLackCommonKeyType(cause)) {
      var retry =
          open(pending.endpoint(), pending.address(), /* jdkEngine= */ true, channel.eventLoop());
      PromiseNotifier.cascade(false, retry, pending.result());
      return;
    }
    pending.result().setFailure(explainHandshakeFailure(pending.endpoint(), cause));
  }

  private ConnectException explainHandshakeFailure(Endpoint endpoint, Throwable cause) {
    if (SocketChannels.isNegotiationFailure(cause)) {
      return new UpstreamTlsException(
          UpstreamTlsException.withChainHint(SocketChannels.describe(cause)));
    }
    // A tunnel accepts the connection before it knows whether its far end can be reached.
    if (SocketChannels.isDisconnect(cause) && mappings.find(endpoint).isPresent()) {
      return new ConnectException(
          "the connection closed during the TLS handshake; check that the tunnel's far end reaches the broker, and that the listener uses TLS");
    }
    return new ConnectException(SocketChannels.describe(cause));
  }

  private static ConnectException failure(String message, boolean tlsNegotiationFailed) {
    return tlsNegotiationFailed ? new UpstreamTlsException(message) : new ConnectException(message);
  }

  /** Closes the channel on an error or EOF. The handshake future reports the failure. */
  private static final class HandshakeFailureHandler extends ChannelInboundHandlerAdapter {
    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable failure) {
      UnexpectedErrors.logStackTrace(failure);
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
