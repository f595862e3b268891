package dev.sluice.proxy.listener;

import dev.sluice.proxy.net.AcceptedConnection;
import dev.sluice.proxy.net.GracefulChannelCloser;
import dev.sluice.proxy.net.SocketChannels;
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

  private final GracefulChannelCloser closer;

  private DiscardAndCloseHandler(GracefulChannelCloser closer) {
    this.closer = closer;
  }

  /**
   * Rejects a connection on its event loop. Always returns true, so it can serve as an acceptor.
   */
  static boolean reject(AcceptedConnection client) {
    reject(client.channel());
    return true;
  }

  /** Rejects a channel that has not been routed to a listener. */
  static void reject(SocketChannel client) {
    var closer =
        new GracefulChannelCloser(
            client, Duration.ofSeconds(GracefulChannelCloser.LINGER_SECONDS), () -> {});
    client.pipeline().addLast(new DiscardAndCloseHandler(closer));
    client.config().setAutoRead(true);
    closer.close();
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    ReferenceCountUtil.release(message);
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (SocketChannels.isEndOfInput(event)) {
      closer.onInputClosed();
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable failure) {
    ctx.close();
  }
}
