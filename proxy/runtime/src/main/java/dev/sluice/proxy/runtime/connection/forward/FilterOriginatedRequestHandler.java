// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.forward;

import dev.sluice.proxy.filter.api.FilterKafkaClient;
import dev.sluice.proxy.lifecycle.DurationFormat;
import dev.sluice.proxy.protocol.FrameValidator;
import dev.sluice.proxy.runtime.connection.state.ConnectionState;
import dev.sluice.proxy.runtime.connection.state.InFlightRequests;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import dev.sluice.proxy.runtime.net.SocketChannels;
import dev.sluice.proxy.runtime.upstream.BrokerClient;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests of filters on a client's upstream connection, which is authenticated as that
 * client, and removes their responses from the stream before {@link ResponseHandler} sees it. The
 * proxy's own SASL requests take the same route.
 *
 * <p>Not thread-safe; use only on the connection's event loop.
 */
final class FilterOriginatedRequestHandler extends ChannelInboundHandlerAdapter {

  private static final String CLOSED = "The broker connection is closed";

  private record Request(ByteBuf frame, CompletableFuture<ByteBuf> response) {}

  private record SentRequest(int correlationId, CompletableFuture<ByteBuf> response) {}

  private final ConnectionState state;
  private final InFlightRequests inFlight;
  private final ReadController reads;
  private final Channel channel;
  private final BooleanSupplier atFrameBoundary;
  private final Queue<Request> unsent = new ArrayDeque<>(0);
  private final Queue<SentRequest> sent = new ArrayDeque<>(0);

  /** The length and correlation ID of the current response, as far as they have been read. */
  private long header;

  private int headerBytes;
  private boolean headerWithheld;
  private long remainingBytes;

  /** The current response, if it belongs to a filter. */
  private @Nullable ByteBuf response;

  /** Bytes that were read in spite of backpressure in order to reach a filter's response. */
  private long readAheadBytes;

  private boolean inputClosed;

  FilterOriginatedRequestHandler(
      ConnectionState state,
      InFlightRequests inFlight,
      ReadController reads,
      Channel channel,
      BooleanSupplier atFrameBoundary) {
    this.state = state;
    this.inFlight = inFlight;
    this.reads = reads;
    this.channel = channel;
    this.atFrameBoundary = atFrameBoundary;
  }

  /** Sends a request and completes the future with its response. Neither frame needs releasing. */
  void send(ByteBuf frame, CompletableFuture<ByteBuf> future) {
    if (inputClosed) {
      future.completeExceptionally(new IOException(CLOSED));
      return;
    }
    if (unsent.size() + sent.size() >= FilterKafkaClient.MAX_IN_FLIGHT_REQUESTS) {
      future.completeExceptionally(
          new IOException(
              "Filters already have "
                  + FilterKafkaClient.MAX_IN_FLIGHT_REQUESTS
                  + " requests in flight on this connection"));
      return;
    }
    long timeoutMs = state.context().idleTimeout().toMillis();
    var timer =
        channel
            .eventLoop()
            .schedule(
                () ->
                    close(
                        "The broker did not respond to a filter's request within "
                            + DurationFormat.format(Duration.ofMillis(timeoutMs))),
                timeoutMs,
                TimeUnit.MILLISECONDS);
    future.whenComplete((_, _) -> timer.cancel(false));
    unsent.add(new Request(frame, future));
    maybeWrite();
    reads.updateBrokerReads();
  }

  /** Writes waiting requests, unless a client request has been forwarded only in part. */
  void maybeWrite() {
    while (!unsent.isEmpty() && atFrameBoundary.getAsBoolean()) {
      var request = unsent.remove();
      int correlationId = unusedCorrelationId();
      sent.add(new SentRequest(correlationId, request.response()));
      channel.writeAndFlush(
          request.frame().setInt(BrokerClient.CORRELATION_ID_OFFSET, correlationId),
          channel.voidPromise());
    }
  }

  /**
   * Responses arrive in order, so the ID only has to differ from those of earlier client requests.
   */
  private int unusedCorrelationId() {
    var used = new HashSet<Integer>();
    for (long position = inFlight.brokerPosition();
        position < inFlight.nextPosition();
        position++) {
      used.add(inFlight.correlationId(position));
    }
    int id = -1;
    while (used.contains(id)) {
      id--;
    }
    return id;
  }

  boolean hasPendingRequests() {
    return !sent.isEmpty() || !unsent.isEmpty();
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    var chunk = (ByteBuf) message;
    try {
      limitReadAhead(chunk.readableBytes());
      scan(ctx, chunk);
    } catch (Throwable t) {
      chunk.release();
      throw t;
    }
    if (chunk.isReadable()) {
      ctx.fireChannelRead(chunk);
    } else {
      chunk.release();
    }
  }

  private void limitReadAhead(int bytes) {
    if (reads.needsReadAhead()) {
      readAheadBytes += bytes;
      if (readAheadBytes > state.limits().maxFrameSize()) {
        close("More than maxFrameSize bytes of responses are queued ahead of a filter's request");
      }
    } else if (!reads.isFilteringResponse()) {
      readAheadBytes = 0;
    }
  }

  /** Tracks frame boundaries. The bytes that remain readable afterwards belong to the client. */
  private void scan(ChannelHandlerContext ctx, ByteBuf chunk) {
    int index = chunk.readerIndex();
    while (index < chunk.writerIndex()) {
      if (remainingBytes == 0) {
        index = readHeader(ctx, chunk, index);
      }
      int length = (int) Math.min(remainingBytes, chunk.writerIndex() - index);
      index += length;
      remainingBytes -= length;
      var frame = response;
      if (frame != null) {
        frame.writeBytes(chunk, length);
        if (remainingBytes == 0) {
          response = null;
          sent.remove().response().complete(frame);
          reads.updateBrokerReads();
        }
      }
    }
  }

  private int readHeader(ChannelHandlerContext ctx, ByteBuf chunk, int start) {
    if (headerBytes == 0) {
      headerWithheld = !sent.isEmpty();
    }
    int index = start;
    for (; headerBytes < Long.BYTES && index < chunk.writerIndex(); headerBytes++) {
      header = (header << Byte.SIZE) | chunk.getUnsignedByte(index++);
    }
    if (headerWithheld) {
      if (start > chunk.readerIndex()) {
        ctx.fireChannelRead(chunk.readRetainedSlice(start - chunk.readerIndex()));
      }
      chunk.readerIndex(index);
    }
    if (headerBytes == Long.BYTES) {
      headerBytes = 0;
      onHeader(ctx, (int) (header >> Integer.SIZE), (int) header);
    }
    return index;
  }

  private void onHeader(ChannelHandlerContext ctx, int length, int correlationId) {
    remainingBytes = Math.max(0, (long) length - Integer.BYTES);
    if (headerWithheld) {
      var frame = Unpooled.buffer().writeLong(header);
      var next = sent.peek();
      if (next != null
          && next.correlationId() == correlationId
          && FrameValidator.isValidResponseLength(length, state.limits().maxFrameSize())) {
        response = frame;
      } else {
        ctx.fireChannelRead(frame);
      }
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (SocketChannels.isEndOfInput(event)) {
      // ResponseHandler defers closing while a filter has a response, so that filter must not wait.
      inputClosed = true;
      failAll(CLOSED);
    }
    ctx.fireUserEventTriggered(event);
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    failAll(CLOSED);
  }

  private void close(String reason) {
    state.close(DisconnectCause.FILTERED, reason);
    failAll(reason);
  }

  private void failAll(String reason) {
    response = null;
    while (!sent.isEmpty()) {
      sent.remove().response().completeExceptionally(new IOException(reason));
    }
    while (!unsent.isEmpty()) {
      unsent.remove().response().completeExceptionally(new IOException(reason));
    }
  }
}
