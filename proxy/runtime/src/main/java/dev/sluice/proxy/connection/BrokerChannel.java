package dev.sluice.proxy.connection;

import dev.sluice.proxy.net.GracefulChannelCloser;
import dev.sluice.proxy.net.TlsChannels;
import dev.sluice.proxy.upstream.BrokerRoute;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.ReferenceCountUtil;

/** A connected broker channel and its handlers. */
public record BrokerChannel(
    SocketChannel channel,
    BrokerRoute route,
    FilterRequestHandler filterRequests,
    ResponseHandler responseHandler,
    GracefulChannelCloser closer) {

  /** Installs the handlers that link a broker channel to a client connection. */
  static BrokerChannel attach(ClientConnection connection, SocketChannel channel) {
    var generation = connection.generation();
    var responseHandler = new ResponseHandler(connection, generation);
    var filterRequests = new FilterRequestHandler(connection, channel);
    channel.pipeline().addLast(filterRequests, responseHandler);
    return new BrokerChannel(
        channel,
        BrokerRoute.of(channel),
        filterRequests,
        responseHandler,
        new GracefulChannelCloser(
            channel, generation.idleTimeout(), connection.closer()::maybeDeregister));
  }

  /** Gracefully closes a channel that has been replaced, discarding further responses. */
  void detachAndClose() {
    channel.pipeline().replace(responseHandler, null, new DiscardHandler(closer));
    closer.close();
  }

  private static final class DiscardHandler extends ChannelInboundHandlerAdapter {
    private final GracefulChannelCloser closer;

    DiscardHandler(GracefulChannelCloser closer) {
      this.closer = closer;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
      ReferenceCountUtil.release(message);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
      if (TlsChannels.isEndOfInput(event)) {
        closer.onInputClosed();
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable failure) {
      ctx.close(); // A broker that receives EOF while responding may reset the connection.
    }
  }
}
