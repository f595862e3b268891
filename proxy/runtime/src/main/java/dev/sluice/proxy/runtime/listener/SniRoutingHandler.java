// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.listener;

import dev.sluice.proxy.lifecycle.DurationFormat;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.TruncatedListFormat;
import dev.sluice.proxy.runtime.metrics.LogRateLimiter;
import dev.sluice.proxy.runtime.metrics.SniRejectReason;
import dev.sluice.proxy.runtime.net.AcceptedConnection;
import dev.sluice.proxy.runtime.net.DiscardHandler;
import dev.sluice.proxy.runtime.net.NettyFutures;
import dev.sluice.proxy.runtime.net.ProxyProtocolHeaderReader;
import dev.sluice.proxy.runtime.net.SetupMemoryHandler;
import dev.sluice.proxy.runtime.net.SocketChannels;
import dev.sluice.proxy.runtime.net.UnexpectedErrors;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.ssl.AbstractSniHandler;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Routes a connection on a shared port to a listener by its SNI host name (RFC 6066). Reads pause
 * until the connection is accepted, and the bytes read so far are then passed on unchanged.
 */
final class SniRoutingHandler extends AbstractSniHandler<Void> {

  private static final Logger LOG = LoggerFactory.getLogger(SniRoutingHandler.class);

  /** A TLS record with the fatal alert {@code unrecognized_name} (RFC 5246, section 7.2). */
  private static final byte[] UNRECOGNIZED_NAME = {21, 3, 3, 0, 2, 2, 112};

  private static final int MAX_LOGGED_HOST_LENGTH = 255;

  private final SocketChannel client;
  private final SniPort port;
  private final Promise<Void> handoffPromise;

  /** Succeeds when the connection is handed off or closed. */
  private final Promise<Void> routingEnded;

  private InetSocketAddress remoteAddress;

  /** Whether the connection has been routed or rejected. */
  private boolean decided;

  private SniRoutingHandler(SocketChannel client, SniPort port) {
    super(SetupMemoryHandler.TLS_BYTES, 0); // Netty allocates the declared size at once.
    this.client = client;
    this.port = port;
    this.handoffPromise = client.eventLoop().newPromise();
    this.routingEnded = client.eventLoop().newPromise();
    this.remoteAddress = AcceptedConnection.remoteAddressOf(client);
  }

  /** Starts routing a channel from which nothing has been read. */
  static void install(
      SocketChannel client, List<GatewayConfig> gateways, SniPort port, Duration timeout) {
    var handler = new SniRoutingHandler(client, port);
    var setup = SetupMemoryHandler.of(client);
    if (setup != null) {
      setup.onStage(
          1,
          () ->
              handler.tryReject(SniRejectReason.TOO_MANY_CONNECTIONS, SetupMemoryHandler.EVICTED));
    }
    ProxyProtocolHeaderReader.maybeInstall(
        client,
        gateways,
        handler::onAddressKnown,
        message -> handler.reject(SniRejectReason.BAD_PROXY_HEADER, message));
    client.pipeline().addLast(handler).addLast(handler.new FailureHandler());
    handler.handoffPromise.addListener(_ -> handler.routingEnded.trySuccess(null));
    client.closeFuture().addListener(_ -> handler.routingEnded.trySuccess(null));
    NettyFutures.onTimeout(
        handler.routingEnded, client.eventLoop(), timeout, () -> handler.onTimeout(timeout));
    var sender = handler.remoteAddress;
    if (gateways.stream().noneMatch(gateway -> gateway.acceptsProxyHeaderFrom(sender))) {
      handler.onAddressKnown(sender);
    }
  }

  private void onAddressKnown(InetSocketAddress clientAddress) {
    remoteAddress = clientAddress;
    var address = clientAddress.getAddress();
    var setup = SetupMemoryHandler.of(client);
    if (setup != null) {
      setup.setAddress(address);
    }
    boolean allowed = port.addUnrouted(address);
    routingEnded.addListener(_ -> port.removeUnrouted(address));
    if (!allowed) {
      tryReject(
          SniRejectReason.TOO_MANY_CONNECTIONS,
          "the client's address has reached limits.maxConnectionsPerAddress");
      client.close();
    }
  }

  private void onTimeout(Duration timeout) {
    var message =
        "no TLS ClientHello received within tlsHandshakeTimeout of "
            + DurationFormat.format(timeout);
    if (tryReject(SniRejectReason.HANDSHAKE_TIMEOUT, message)) {
      client.close();
    }
  }

  @Override
  protected Future<Void> lookup(ChannelHandlerContext ctx, @Nullable ByteBuf clientHello)
      throws Exception {
    if (clientHello != null) {
      return super.lookup(ctx, clientHello);
    }
    client.pipeline().remove(FailureHandler.class);
    reject(SniRejectReason.BAD_HANDSHAKE, SocketChannels.describe(new NotSslRecordException()));
    handOff();
    return handoffPromise;
  }

  @Override
  protected Future<Void> lookup(ChannelHandlerContext ctx, @Nullable String hostName) {
    if (decided) {
      handOff(); // Already rejected for its address.
      return handoffPromise;
    }
    decided = true;
    var route = hostName == null ? null : port.findRoute(hostName).orElse(null);
    client.pipeline().remove(FailureHandler.class);
    if (route != null) {
      route.listener().onAccepted();
      route
          .listener()
          .dispatch(new AcceptedConnection(client, remoteAddress, route.nodeId(), this::handOff));
    } else if (hostName != null && port.isKnownHost(hostName)) {
      // The cluster is stopped or failed. Close without an alert so that the client retries.
      port.recordClusterUnavailable();
      DiscardHandler.reject(client);
      handOff();
    } else {
      rejectUnknownHost(hostName);
    }
    return handoffPromise;
  }

  /** Removes this handler, which passes on the bytes that it has read. */
  private void handOff() {
    handoffPromise.trySuccess(null);
  }

  @Override
  protected void onLookupComplete(
      ChannelHandlerContext ctx, @Nullable String hostName, Future<Void> future) {
    ctx.pipeline().remove(this);
  }

  private void rejectUnknownHost(@Nullable String hostName) {
    port.recordRejection(
            hostName == null ? SniRejectReason.MISSING_SNI : SniRejectReason.UNKNOWN_HOST)
        .ifPresent(
            suppressed ->
                LogRateLimiter.withSuppressed(suppressed, LOG.atWarn())
                    .addKeyValue("client", remoteAddress)
                    .addKeyValue("port", port.localAddress().getPort())
                    .log(
                        "Rejected connection with {}. Known host names: {}",
                        hostName == null
                            ? "no SNI host name"
                            : "unknown SNI host name '" + sanitize(hostName) + "'",
                        TruncatedListFormat.format(port.hostPatterns())));
    client.writeAndFlush(Unpooled.wrappedBuffer(UNRECOGNIZED_NAME));
    DiscardHandler.reject(client);
    handOff();
  }

  /** Sanitizes an untrusted host name to prevent log injection. */
  private static String sanitize(String hostName) {
    var sanitized = hostName.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9._-]", "?");
    return sanitized.substring(0, Math.min(sanitized.length(), MAX_LOGGED_HOST_LENGTH));
  }

  private void reject(SniRejectReason reason, String message) {
    if (tryReject(reason, message)) {
      DiscardHandler.reject(client);
    }
  }

  /** Records a rejection and returns true, unless the connection has been routed or rejected. */
  private boolean tryReject(SniRejectReason reason, String message) {
    if (decided) {
      return false;
    }
    decided = true;
    port.recordRejection(reason)
        .ifPresent(
            suppressed ->
                LogRateLimiter.withSuppressed(suppressed, LOG.atWarn())
                    .addKeyValue("client", remoteAddress)
                    .addKeyValue("port", port.localAddress().getPort())
                    .log("Closed connection: {}", message));
    return true;
  }

  /** Handles errors and EOF before the ClientHello is complete. */
  private final class FailureHandler extends ChannelInboundHandlerAdapter {
    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
      if (SocketChannels.isEndOfInput(event)) {
        ctx.close();
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable failure) {
      UnexpectedErrors.logStackTrace(failure);
      reject(
          SniRejectReason.BAD_HANDSHAKE, SocketChannels.describe(SocketChannels.unwrap(failure)));
      ctx.close();
    }
  }
}
