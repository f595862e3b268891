package dev.sluice.proxy;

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

  private final Queue<Object> read = new ArrayDeque<>();
  private @Nullable Object end;

  private PendingConnectionHandler() {}

  /** Adds the handler unless it is present. Must be called on the channel's event loop. */
  static void hold(SocketChannel client) {
    if (client.pipeline().get(PendingConnectionHandler.class) == null) {
      client.pipeline().addLast(new PendingConnectionHandler());
    }
  }

  /** Passes buffered input to the next handlers. Must be called on the channel's event loop. */
  static void handOn(SocketChannel client) {
    if (client.pipeline().get(PendingConnectionHandler.class) != null) {
      client.pipeline().remove(PendingConnectionHandler.class);
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext channel, Object message) {
    read.add(message);
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext channel) {
    // Fired when the buffered messages are replayed.
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext channel, Object event) {
    if (TlsChannels.isEnd(event)) {
      end = event;
    } else {
      channel.fireUserEventTriggered(event);
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext channel, Throwable failure) {
    channel.close();
  }

  @Override
  public void channelInactive(ChannelHandlerContext channel) {
    read.forEach(ReferenceCountUtil::release);
    read.clear();
    channel.fireChannelInactive();
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext channel) {
    boolean hasRead = !read.isEmpty();
    for (var message = read.poll(); message != null; message = read.poll()) {
      channel.fireChannelRead(message);
    }
    if (hasRead) {
      channel.fireChannelReadComplete();
    }
    if (end != null) {
      channel.fireUserEventTriggered(end);
    }
  }
}
