package dev.sluice.proxy.net;

import dev.sluice.proxy.config.GatewayConfig.ProxyProtocol;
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
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.function.Consumer;

/**
 * Reads the client address from a PROXY protocol header (version 1 or 2), then removes itself from
 * the pipeline.
 */
public final class ProxyProtocolHeaderReader extends ByteToMessageDecoder {

  private final ProxyProtocol mode;
  private final Consumer<InetSocketAddress> onClientAddress;
  private final Consumer<String> onRejected;

  private ProxyProtocolHeaderReader(
      ProxyProtocol mode,
      Consumer<InetSocketAddress> onClientAddress,
      Consumer<String> onRejected) {
    this.mode = mode;
    this.onClientAddress = onClientAddress;
    this.onRejected = onRejected;
  }

  /**
   * Appends a reader to the pipeline unless the PROXY protocol is disabled.
   *
   * @param onClientAddress receives the client's address; not called for the load balancer's own
   *     connections
   * @param onRejected receives the error for a missing or malformed header, and must close the
   *     connection
   */
  public static void maybeInstall(
      SocketChannel client,
      ProxyProtocol mode,
      Consumer<InetSocketAddress> onClientAddress,
      Consumer<String> onRejected) {
    if (mode != ProxyProtocol.DISABLED) {
      client.pipeline().addLast(new ProxyProtocolHeaderReader(mode, onClientAddress, onRejected));
    }
  }

  @Override
  protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
    var state = HAProxyMessageDecoder.detectProtocol(in).state();
    if (state == ProtocolDetectionState.DETECTED) {
      var name = ctx.name();
      ctx.pipeline().addAfter(name, "proxy-header-message", new HeaderHandler());
      ctx.pipeline().addAfter(name, "proxy-header-decoder", new HAProxyMessageDecoder());
      ctx.pipeline().remove(this);
    } else if (state == ProtocolDetectionState.INVALID) {
      if (mode == ProxyProtocol.ALLOWED) {
        ctx.pipeline().remove(this);
      } else {
        in.skipBytes(in.readableBytes());
        onRejected.accept(
            "missing PROXY protocol header. The gateway has 'proxyProtocol: required', so clients must connect through a load balancer that sends the header.");
      }
    }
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
