// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.net;

import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.GatewayConfig.ProxyProtocol;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.ProtocolDetectionState;
import io.netty.handler.codec.haproxy.HAProxyCommand;
import io.netty.handler.codec.haproxy.HAProxyMessage;
import io.netty.handler.codec.haproxy.HAProxyMessageDecoder;
import io.netty.handler.codec.haproxy.HAProxyProtocolException;
import io.netty.handler.codec.haproxy.HAProxyProxiedProtocol.AddressFamily;
import io.netty.util.AttributeKey;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Reads the client address from a PROXY protocol header (version 1 or 2), then removes itself from
 * the pipeline. Only the header of a trusted sender is parsed.
 */
public final class ProxyProtocolHeaderReader extends ByteToMessageDecoder {

  private static final AttributeKey<Boolean> HEADER_RECEIVED =
      AttributeKey.valueOf(ProxyProtocolHeaderReader.class, "headerReceived");

  private final SocketChannel client;
  private final List<GatewayConfig> gateways;
  private final Consumer<InetSocketAddress> onClientAddress;
  private final Consumer<String> onRejected;
  private boolean rejected;

  private ProxyProtocolHeaderReader(
      SocketChannel client,
      List<GatewayConfig> gateways,
      Consumer<InetSocketAddress> onClientAddress,
      Consumer<String> onRejected) {
    this.client = client;
    this.gateways = gateways;
    this.onClientAddress = onClientAddress;
    this.onRejected = onRejected;
  }

  /**
   * Appends a reader to the pipeline unless the PROXY protocol is disabled.
   *
   * @param gateways the gateways that the connection may be for. It is rejected if none accepts it,
   *     so with more than one, the caller must call {@link #findSenderProblem} after routing.
   * @param onClientAddress receives the client's address; not called for the load balancer's own
   *     connections
   * @param onRejected receives the error for a missing, untrusted or malformed header, and must
   *     close the connection
   */
  public static void maybeInstall(
      SocketChannel client,
      List<GatewayConfig> gateways,
      Consumer<InetSocketAddress> onClientAddress,
      Consumer<String> onRejected) {
    if (gateways.stream().anyMatch(gateway -> gateway.proxyProtocol() != ProxyProtocol.DISABLED)) {
      client
          .pipeline()
          .addLast(new ProxyProtocolHeaderReader(client, gateways, onClientAddress, onRejected));
    }
  }

  /** Returns whether the connection has started with a header. Thread-safe. */
  public static boolean hasHeader(SocketChannel client) {
    return client.hasAttr(HEADER_RECEIVED);
  }

  /**
   * Returns why a gateway rejects a connection's header, or the lack of one, if it does.
   * Thread-safe.
   */
  public static Optional<String> findSenderProblem(SocketChannel client, GatewayConfig gateway) {
    if (hasHeader(client)) {
      var sender = AcceptedConnection.remoteAddressOf(client);
      return gateway.acceptsProxyHeaderFrom(sender)
          ? Optional.empty()
          : Optional.of(
              "PROXY protocol header from "
                  + sender.getAddress().getHostAddress()
                  + ", which is not in proxyProtocol.trustedSenders");
    }
    return gateway.proxyProtocol() == ProxyProtocol.REQUIRED
        ? Optional.of(
            "missing PROXY protocol header. The gateway has 'proxyProtocol: required', so clients must connect through a load balancer that sends the header.")
        : Optional.empty();
  }

  @Override
  protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
    if (rejected) {
      in.skipBytes(in.readableBytes());
      return;
    }
    var state = HAProxyMessageDecoder.detectProtocol(in).state();
    if (state == ProtocolDetectionState.NEEDS_MORE_DATA) {
      return;
    }
    if (state == ProtocolDetectionState.DETECTED) {
      client.attr(HEADER_RECEIVED).set(true);
    }
    if (gateways.stream().allMatch(gateway -> findSenderProblem(client, gateway).isPresent())) {
      rejected = true;
      in.skipBytes(in.readableBytes());
      onRejected.accept(findSenderProblem(client, gateways.getFirst()).orElseThrow());
      return;
    }
    if (state == ProtocolDetectionState.DETECTED) {
      var name = ctx.name();
      ctx.pipeline().addAfter(name, "proxy-header-message", new HeaderHandler());
      ctx.pipeline().addAfter(name, "proxy-header-decoder", new HAProxyMessageDecoder());
    }
    ctx.pipeline().remove(this);
  }

  private final class HeaderHandler extends ChannelInboundHandlerAdapter {

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
      if (!(message instanceof HAProxyMessage header)) {
        ctx.fireChannelRead(message);
        return;
      }
      try {
        reportClientAddress(header);
      } finally {
        header.release();
      }
      ctx.pipeline().remove(this);
    }

    private void reportClientAddress(HAProxyMessage header) {
      var family = header.proxiedProtocol().addressFamily();
      boolean ipAddress = family == AddressFamily.AF_IPv4 || family == AddressFamily.AF_IPv6;
      if (header.command() == HAProxyCommand.PROXY && ipAddress) {
        var address = InetAddress.ofLiteral(header.sourceAddress());
        onClientAddress.accept(new InetSocketAddress(address, header.sourcePort()));
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable failure) {
      if (failure instanceof HAProxyProtocolException) {
        onRejected.accept("malformed PROXY protocol header");
      } else {
        ctx.fireExceptionCaught(failure);
      }
    }
  }
}
