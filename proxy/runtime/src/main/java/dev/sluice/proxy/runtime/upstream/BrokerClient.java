// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import static dev.sluice.proxy.runtime.net.NettyFutures.onTimeout;

import dev.sluice.proxy.lifecycle.DurationFormat;
import dev.sluice.proxy.protocol.FrameValidator;
import dev.sluice.proxy.protocol.MalformedFrameException;
import dev.sluice.proxy.runtime.net.SocketChannels;
import dev.sluice.proxy.runtime.net.UnexpectedErrors;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sends the proxy's own requests on an otherwise idle broker connection and matches the responses
 * to them. The caller owns the channel and must close it after a failure.
 *
 * <p>The owner of the channel must enable {@code autoRead}.
 *
 * <p>Not thread-safe; use only on the channel's event loop.
 */
public final class BrokerClient {

  /** Parses a response frame that has no length prefix, without retaining it. */
  public interface Parser<T> {
    T parse(ByteBuf response) throws MalformedFrameException;
  }

  /** The correlation ID of a request follows the length, API key and API version. */
  public static final int CORRELATION_ID_OFFSET = FrameValidator.LENGTH_BYTES + 2 * Short.BYTES;

  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(5);
  static final int MAX_PROBE_RESPONSE_BYTES = 4 * 1024 * 1024;

  private record Call<T>(int correlationId, Parser<T> parser, Promise<T> result) {

    void complete(ByteBuf response) {
      try {
        result.trySuccess(parser.parse(response));
      } catch (MalformedFrameException e) {
        result.tryFailure(e);
      }
    }
  }

  private final Channel channel;
  private final ResponseDecoder decoder;
  private final Runnable onFailure;
  private final Queue<Call<?>> calls = new ArrayDeque<>();
  private int nextCorrelationId;
  private boolean failed;

  private BrokerClient(Channel channel, int maxResponseBytes, Runnable onFailure) {
    this.channel = channel;
    this.decoder = new ResponseDecoder(maxResponseBytes);
    this.onFailure = onFailure;
  }

  /**
   * Starts reading responses from a channel, ahead of all its handlers except TLS.
   *
   * @param onFailure called once when the connection becomes unusable, before its requests fail
   */
  public static BrokerClient attach(Channel channel, int maxResponseBytes, Runnable onFailure) {
    var client = new BrokerClient(channel, maxResponseBytes, onFailure);
    var tls = channel.pipeline().context(SslHandler.class);
    if (tls == null) {
      channel.pipeline().addFirst(client.decoder);
    } else {
      channel.pipeline().addAfter(tls.name(), null, client.decoder);
    }
    return client;
  }

  /**
   * Sends one request with a fixed timeout. On success, later input goes to the channel's other
   * handlers again.
   */
  public static <T> Future<T> probe(
      Channel channel, Function<ByteBufAllocator, ByteBuf> request, Parser<T> parser) {
    return probe(channel, request, parser, PROBE_TIMEOUT);
  }

  /** Like {@link #probe(Channel, Function, Parser)}, with the given timeout. */
  public static <T> Future<T> probe(
      Channel channel,
      Function<ByteBufAllocator, ByteBuf> request,
      Parser<T> parser,
      Duration limit) {
    Promise<T> result = channel.eventLoop().newPromise();
    try {
      onTimeout(result, channel.eventLoop(), limit, () -> result.tryFailure(noResponse(limit)));
      var client = attach(channel, MAX_PROBE_RESPONSE_BYTES, () -> {});
      client.send(
          request.apply(channel.alloc()),
          frame -> {
            var response = parser.parse(frame);
            channel.pipeline().remove(client.decoder);
            return response;
          },
          result);
    } catch (RuntimeException | OutOfMemoryError e) {
      UnexpectedErrors.logStackTrace(e);
      result.tryFailure(e);
    }
    return result;
  }

  private static SocketTimeoutException noResponse(Duration limit) {
    return new SocketTimeoutException("no response within " + DurationFormat.format(limit));
  }

  /**
   * Checks that the broker of a new channel responds to a request, and resets the channel. Clients
   * can cause pings, so one must not leave its port in TIME_WAIT.
   */
  static Future<Boolean> ping(Channel channel, Function<ByteBufAllocator, ByteBuf> request) {
    return exchange(channel, request)
        .addListener(_ -> SocketChannels.reset((SocketChannel) channel));
  }

  /**
   * Sends a request on a channel that nobody reads yet, and drops the response. Closes the channel
   * on failure.
   */
  public static Future<Boolean> exchange(
      Channel channel, Function<ByteBufAllocator, ByteBuf> request) {
    return exchange(channel, request, _ -> true, PROBE_TIMEOUT);
  }

  /** Like {@link #exchange(Channel, Function)}, but returns the response. */
  static <T> Future<T> exchange(
      Channel channel,
      Function<ByteBufAllocator, ByteBuf> request,
      Parser<T> parser,
      Duration limit) {
    channel.config().setAutoRead(true);
    return probe(channel, request, parser, limit)
        .addListener(
            response -> {
              channel.config().setAutoRead(false);
              if (!response.isSuccess()) {
                SocketChannels.reset((SocketChannel) channel);
              }
            });
  }

  public Channel channel() {
    return channel;
  }

  /**
   * Sends a request without a timeout.
   *
   * @param request a length-prefixed frame; this method sets its correlation ID and releases it
   */
  public <T> Future<T> send(ByteBuf request, Parser<T> parser) {
    Promise<T> result = channel.eventLoop().newPromise();
    send(request, parser, result);
    return result;
  }

  private <T> void send(ByteBuf request, Parser<T> parser, Promise<T> result) {
    int correlationId = nextCorrelationId++;
    calls.add(new Call<>(correlationId, parser, result));
    channel.writeAndFlush(request.setInt(CORRELATION_ID_OFFSET, correlationId));
    if (failed || !channel.isActive()) {
      onEndOfInput();
    }
  }

  private void onResponse(ByteBuf frame) {
    var call = calls.peek();
    int correlationId = frame.getInt(frame.readerIndex());
    if (call == null || call.correlationId() != correlationId) {
      fail(new IOException("unexpected response with correlation ID " + correlationId));
      return;
    }
    // The call stays queued meanwhile, so that it fails with the others if the parser throws.
    call.complete(frame);
    calls.remove(call);
  }

  private void onEndOfInput() {
    fail(new EOFException("the broker closed the connection"));
  }

  private void fail(Throwable cause) {
    if (!failed) {
      failed = true;
      onFailure.run();
    }
    while (!calls.isEmpty()) {
      calls.remove().result().tryFailure(cause);
    }
  }

  private final class ResponseDecoder extends LengthFieldBasedFrameDecoder {

    ResponseDecoder(int maxResponseBytes) {
      super(maxResponseBytes, 0, FrameValidator.LENGTH_BYTES, 0, FrameValidator.LENGTH_BYTES);
    }

    @Override
    protected @Nullable Object decode(ChannelHandlerContext ctx, ByteBuf in) throws Exception {
      var frame = (ByteBuf) super.decode(ctx, in);
      if (frame != null) {
        try {
          onResponse(frame);
        } finally {
          frame.release();
        }
      }
      return null;
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) throws Exception {
      if (SocketChannels.isEndOfInput(event)) {
        onEndOfInput(); // First, so that the caller can report why the connection closes.
      }
      super.userEventTriggered(ctx, event);
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) throws Exception {
      super.channelInactive(ctx);
      onEndOfInput();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
      fail(SocketChannels.unwrap(cause));
      UnexpectedErrors.logStackTrace(cause);
    }
  }
}
