package dev.sluice.proxy;

import dev.sluice.proxy.GatewayConfig.ProxyProtocol;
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
import java.util.Locale;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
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

  private static final int LONGEST_SHOWN = 255;

  private final SocketChannel client;
  private final SniPort port;
  private final Promise<Void> entered;
  private InetSocketAddress from;

  /** Whether the connection has been routed or rejected. */
  private boolean led;

  private SniRoutingHandler(SocketChannel client, SniPort port) {
    super(0);
    this.client = client;
    this.port = port;
    this.entered = client.eventLoop().newPromise();
    this.from = AcceptedConnection.addressOf(client);
  }

  /** Starts routing a channel from which nothing has been read. */
  static void read(SocketChannel client, ProxyProtocol mode, SniPort port, Duration limit) {
    var asked = new SniRoutingHandler(client, port);
    ProxyProtocolDetector.read(
        client,
        mode,
        who -> asked.from = who,
        why -> asked.refuse(SniRejectReason.BAD_PROXY_HEADER, why));
    client.pipeline().addLast(asked).addLast(asked.new Failures());
    var timer =
        client
            .eventLoop()
            .schedule(() -> asked.tooSlow(limit), limit.toMillis(), TimeUnit.MILLISECONDS);
    asked.entered.addListener(_ -> timer.cancel(false));
    client.closeFuture().addListener(_ -> timer.cancel(false));
  }

  private void tooSlow(Duration limit) {
    if (!led) {
      led = true;
      closed(
          SniRejectReason.TOO_SLOW,
          "it did not say within tlsHandshakeTimeout of %d ms for which host it came"
              .formatted(limit.toMillis()));
      client.close();
    }
  }

  @Override
  protected Future<Void> lookup(ChannelHandlerContext channel, @Nullable ByteBuf hello)
      throws Exception {
    if (hello != null) {
      return super.lookup(channel, hello);
    }
    client.pipeline().remove(Failures.class);
    refuse(SniRejectReason.BAD_HANDSHAKE, TlsChannels.inWords(new NotSslRecordException()));
    entered.trySuccess(null);
    return entered;
  }

  @Override
  protected Future<Void> lookup(ChannelHandlerContext channel, @Nullable String name) {
    led = true;
    var found = name == null ? null : port.led(name).orElse(null);
    client.pipeline().remove(Failures.class);
    if (found != null) {
      lead(found.door(), found.node());
    } else if (name != null && port.isKnown(name)) {
      // The cluster is stopped or failed. Close without an alert so that the client retries.
      port.nobodyThere();
      lead(null, OptionalInt.empty());
    } else {
      refuseUnknown(name);
    }
    return entered;
  }

  private void lead(@Nullable PortListener door, OptionalInt node) {
    var arrival = new AcceptedConnection(client, from, node, () -> entered.trySuccess(null));
    if (door == null) {
      DiscardAndCloseHandler.say(arrival);
      arrival.entering().run();
    } else {
      door.accepted();
      door.arrived(arrival);
    }
  }

  @Override
  protected void onLookupComplete(
      ChannelHandlerContext channel, @Nullable String name, Future<Void> done) {
    channel.pipeline().remove(this);
  }

  private void refuseUnknown(@Nullable String name) {
    port.unled(name == null ? SniRejectReason.NO_HOST : SniRejectReason.UNKNOWN_HOST)
        .ifPresent(
            leftOut ->
                LogRateLimiter.after(leftOut, LOG.atWarn())
                    .addKeyValue("client", from)
                    .addKeyValue("port", port.at().getPort())
                    .log(
                        "Refused a client that asked for {}; known there are {}",
                        name == null ? "no host name" : "host '" + shown(name) + "'",
                        ListFormat.of(port.names())));
    client.writeAndFlush(Unpooled.wrappedBuffer(UNRECOGNIZED_NAME));
    DiscardAndCloseHandler.say(client);
    entered.trySuccess(null);
  }

  /** Sanitizes an untrusted host name to prevent log injection. */
  private static String shown(String name) {
    var plain = name.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9._-]", "?");
    return plain.substring(0, Math.min(plain.length(), LONGEST_SHOWN));
  }

  private void refuse(SniRejectReason reason, String why) {
    if (!led) {
      led = true;
      closed(reason, why);
      DiscardAndCloseHandler.say(client);
    }
  }

  private void closed(SniRejectReason reason, String why) {
    port.unled(reason)
        .ifPresent(
            leftOut ->
                LogRateLimiter.after(leftOut, LOG.atWarn())
                    .addKeyValue("client", from)
                    .addKeyValue("port", port.at().getPort())
                    .log("Closed a connection: {}", why));
  }

  /** Handles errors and EOF before the ClientHello is complete. */
  private final class Failures extends ChannelInboundHandlerAdapter {
    @Override
    public void userEventTriggered(ChannelHandlerContext channel, Object event) {
      if (TlsChannels.isEnd(event)) {
        channel.close();
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext channel, Throwable failure) {
      refuse(SniRejectReason.BAD_HANDSHAKE, TlsChannels.inWords(TlsChannels.cause(failure)));
      channel.close();
    }
  }
}
