// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.listener;

import dev.sluice.proxy.runtime.net.SocketChannels;
import dev.sluice.proxy.runtime.net.UnexpectedErrors;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.ReferenceCountUtil;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Buffers the input of a queued connection and replays it when removed.
 *
 * <p>Even with auto-read disabled, the epoll transport reads all input of a half-closed socket and
 * reports EOF only once. The buffered data is bounded by the kernel's receive buffer.
 */
final class PendingConnectionHandler extends ChannelInboundHandlerAdapter {

  private final Queue<Object> bufferedMessages = new ArrayDeque<>();
  private @Nullable Object eofEvent;

  private PendingConnectionHandler() {}

  /** Adds the handler unless it is present. Must be called on the channel's event loop. */
  static void install(SocketChannel client) {
    if (client.pipeline().get(PendingConnectionHandler.class) == null) {
      client.pipeline().addLast(new PendingConnectionHandler());
    }
  }

  /** Passes buffered input to the next handlers. Must be called on the channel's event loop. */
  static void removeAndReplay(SocketChannel client) {
    if (client.pipeline().get(PendingConnectionHandler.class) != null) {
      client.pipeline().remove(PendingConnectionHandler.class);
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    bufferedMessages.add(message);
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) {
    // Fired when the buffered messages are replayed.
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (SocketChannels.isEndOfInput(event)) {
      eofEvent = event;
    } else {
      ctx.fireUserEventTriggered(event);
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable failure) {
    UnexpectedErrors.logStackTrace(failure);
    ctx.close();
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    bufferedMessages.forEach(ReferenceCountUtil::release);
    bufferedMessages.clear();
    ctx.fireChannelInactive();
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    boolean hasMessages = !bufferedMessages.isEmpty();
    for (var message = bufferedMessages.poll();
        message != null;
        message = bufferedMessages.poll()) {
      ctx.fireChannelRead(message);
    }
    if (hasMessages) {
      ctx.fireChannelReadComplete();
    }
    if (eofEvent != null) {
      ctx.fireUserEventTriggered(eofEvent);
    }
  }
}
