package dev.sluice.proxy;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.ReferenceCountUtil;
import java.time.Duration;

/**
 * Gracefully closes a connection that will not be served. Its input is read and discarded, because
 * closing a socket with unread bytes would reset the connection.
 */
final class DiscardAndCloseHandler extends ChannelInboundHandlerAdapter {

  private final GracefulChannelCloser farewell;

  private DiscardAndCloseHandler(GracefulChannelCloser farewell) {
    this.farewell = farewell;
  }

  /**
   * Rejects a connection on its event loop. Always returns true, so it can serve as an acceptor.
   */
  static boolean say(AcceptedConnection client) {
    say(client.client());
    return true;
  }

  /** Rejects a channel that has not been routed to a listener. */
  static void say(SocketChannel client) {
    var farewell =
        new GracefulChannelCloser(
            client, Duration.ofSeconds(GracefulChannelCloser.LINGER_SECONDS), () -> {});
    client.pipeline().addLast(new DiscardAndCloseHandler(farewell));
    farewell.close();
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
    channel.close();
  }
}
