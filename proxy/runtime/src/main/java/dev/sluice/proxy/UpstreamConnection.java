package dev.sluice.proxy;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.ReferenceCountUtil;

/** A connected broker channel and its handlers. */
record UpstreamConnection(
    SocketChannel channel,
    BrokerRoute route,
    FilterRequestHandler filterRequests,
    ResponseHandler responses,
    GracefulChannelCloser farewell) {

  /** Installs the handlers that link a broker channel to a client connection. */
  static UpstreamConnection serving(ClientConnection connection, SocketChannel channel) {
    var generation = connection.generation();
    var responses = new ResponseHandler(connection, generation);
    var filterRequests = new FilterRequestHandler(connection, channel);
    channel.pipeline().addLast(filterRequests, responses);
    return new UpstreamConnection(
        channel,
        BrokerRoute.of(channel),
        filterRequests,
        responses,
        new GracefulChannelCloser(
            channel, generation.idleTimeout(), connection.parting()::leaveIfOver));
  }

  /** Gracefully closes a channel that has been replaced, discarding further responses. */
  void leave() {
    channel.pipeline().replace(responses, null, new Unheard(farewell));
    farewell.close();
  }

  private static final class Unheard extends ChannelInboundHandlerAdapter {
    private final GracefulChannelCloser farewell;

    Unheard(GracefulChannelCloser farewell) {
      this.farewell = farewell;
    }

    @Override
    public void channelRead(ChannelHandlerContext channel, Object message) {
      ReferenceCountUtil.release(message);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext channel, Object event) {
      if (TlsChannels.isEnd(event)) {
        farewell.peerEnded();
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext channel, Throwable failure) {
      channel.close(); // A broker that receives EOF while responding may reset the connection.
    }
  }
}
