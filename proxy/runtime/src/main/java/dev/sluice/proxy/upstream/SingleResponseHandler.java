package dev.sluice.proxy.upstream;

import dev.sluice.protocol.FrameValidator;
import dev.sluice.protocol.MalformedFrameException;
import dev.sluice.proxy.net.TlsChannels;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.io.EOFException;
import java.net.SocketTimeoutException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Receives the response to one request that the proxy itself sends on an idle broker connection,
 * then removes itself from the pipeline.
 *
 * <p>Not thread-safe; use only on the channel's event loop.
 */
public final class SingleResponseHandler<T> extends LengthFieldBasedFrameDecoder {

  /** Parses a response frame that has no length prefix, without retaining it. */
  public interface Parser<T> {
    T parse(ByteBuf response) throws MalformedFrameException;
  }

  private static final long TIMEOUT_SECONDS = 5;
  private static final int MAX_RESPONSE_BYTES = 4 * 1024 * 1024;

  private final Parser<T> parser;
  private final Promise<T> result;

  private SingleResponseHandler(Parser<T> parser, Promise<T> result) {
    super(MAX_RESPONSE_BYTES, 0, FrameValidator.LENGTH_BYTES, 0, FrameValidator.LENGTH_BYTES);
    this.parser = parser;
    this.result = result;
  }

  /** Sends the request. If the result fails, the caller must close the channel. */
  public static <T> Future<T> send(
      Channel channel, Function<ByteBufAllocator, ByteBuf> request, Parser<T> parser) {
    Promise<T> result = channel.eventLoop().newPromise();
    try {
      var timeout =
          channel
              .eventLoop()
              .schedule(
                  () ->
                      result.tryFailure(
                          new SocketTimeoutException(
                              "no response within " + TIMEOUT_SECONDS + "s")),
                  TIMEOUT_SECONDS,
                  TimeUnit.SECONDS);
      result.addListener(_ -> timeout.cancel(false));
      var handler = new SingleResponseHandler<>(parser, result);
      var tls = channel.pipeline().context(SslHandler.class);
      if (tls == null) {
        channel.pipeline().addFirst(handler);
      } else {
        channel.pipeline().addAfter(tls.name(), null, handler);
      }
      channel.config().setAutoRead(true);
      channel.writeAndFlush(request.apply(channel.alloc()));
      if (!channel.isActive()) {
        handler.onEndOfInput();
      }
    } catch (RuntimeException | OutOfMemoryError e) {
      result.tryFailure(e);
    }
    return result;
  }

  @Override
  protected @Nullable Object decode(ChannelHandlerContext ctx, ByteBuf in) throws Exception {
    var frame = (ByteBuf) super.decode(ctx, in);
    if (frame != null) {
      try {
        var response = parser.parse(frame);
        ctx.pipeline().remove(this);
        result.trySuccess(response);
      } finally {
        frame.release();
      }
    }
    return null;
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) throws Exception {
    super.userEventTriggered(ctx, event);
    if (TlsChannels.isEndOfInput(event)) {
      onEndOfInput();
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) throws Exception {
    super.channelInactive(ctx);
    onEndOfInput();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    result.tryFailure(TlsChannels.unwrap(cause));
  }

  private void onEndOfInput() {
    result.tryFailure(new EOFException("the broker closed the connection"));
  }
}
