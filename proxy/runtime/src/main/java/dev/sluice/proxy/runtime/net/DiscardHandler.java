// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.net;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.ReferenceCountUtil;
import java.time.Duration;

/**
 * Discards the input of a channel that is closing gracefully. Closing a socket with unread bytes
 * would reset the connection.
 */
public final class DiscardHandler extends ChannelInboundHandlerAdapter {
  private final GracefulChannelCloser closer;

  public DiscardHandler(GracefulChannelCloser closer) {
    this.closer = closer;
  }

  /**
   * Rejects a connection on its event loop. Always returns true, so it can serve as an acceptor.
   */
  public static boolean reject(AcceptedConnection client) {
    reject(client.channel());
    return true;
  }

  /** Gracefully closes a channel that has not been routed to a listener. */
  public static void reject(SocketChannel client) {
    var closer =
        new GracefulChannelCloser(
            client, Duration.ofSeconds(GracefulChannelCloser.LINGER_SECONDS), () -> {});
    client.pipeline().addLast(new DiscardHandler(closer));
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
    UnexpectedErrors.logStackTrace(failure);
    ctx.close(); // A peer that receives EOF while it is sending may reset the connection.
  }
}
