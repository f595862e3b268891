// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.forward;

import dev.sluice.proxy.protocol.FrameValidator;
import dev.sluice.proxy.protocol.LegacySaslCodec;
import dev.sluice.proxy.protocol.RequestHeaderParser;
import dev.sluice.proxy.runtime.config.LimitType;
import dev.sluice.proxy.runtime.connection.forward.ReadController.PauseReason;
import dev.sluice.proxy.runtime.connection.state.ConnectionState;
import dev.sluice.proxy.runtime.connection.state.ConnectionTimeouts;
import dev.sluice.proxy.runtime.connection.state.InFlightRequests;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import dev.sluice.proxy.runtime.net.SocketChannels;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.ReferenceCountUtil;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Reads requests from a client without a frame decoder. Each chunk is scanned from header to header
 * and forwarded as one slice, regardless of frame boundaries. Of a streamed request, only a header
 * that spans two chunks is copied.
 *
 * <p>Bytes that cannot be forwarded yet are buffered. Reads pause meanwhile, which bounds the
 * buffer to one socket read.
 */
final class RequestHandler extends ChannelInboundHandlerAdapter {

  private final ConnectionState state;
  private final InFlightRequests inFlight;
  private final ConnectionTimeouts timeouts;
  private final ReadController reads;
  private final ConnectionFilters filters;
  private final BrokerConnection broker;
  private final RequestFrameReader frameReader;

  private final Deque<ByteBuf> bufferedChunks = new ArrayDeque<>(2);

  private final StreamedBytes bufferedBytes;
  private @Nullable ByteBuf partialHeader;

  /** Guards against reentry: a write can fail synchronously and close the connection. */
  private boolean consuming;

  RequestHandler(
      ConnectionState state,
      InFlightRequests inFlight,
      ConnectionTimeouts timeouts,
      ReadController reads,
      ConnectionFilters filters,
      BrokerConnection broker,
      RequestFrameReader frameReader) {
    this.state = state;
    this.inFlight = inFlight;
    this.timeouts = timeouts;
    this.reads = reads;
    this.filters = filters;
    this.broker = broker;
    this.frameReader = frameReader;

    this.bufferedBytes = new StreamedBytes(state);
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    var chunk = (ByteBuf) message;
    state.owner().onClientRead();
    if (state.isClosing()) {
      chunk.release();
      return;
    }
    timeouts.recordActivity();
    bufferedChunks.add(chunk);
    if (bufferedChunks.size() == 1) {
      consumeBuffered();
      return;
    }
    bufferedBytes.add(chunk);
    if (bufferedBytes.isOverrun()) {
      state.close(DisconnectCause.OUT_OF_MEMORY, StreamedBytes.OVERRUN);
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) {
    completeRead();
  }

  /** Parses and forwards the requests that were buffered while reads were paused. */
  void resume() {
    consumeBuffered();
    completeRead();
  }

  private void completeRead() {
    filters.onReadComplete();
    broker.flush();
    reads.updateClientReads();

    state.closer().onProgress();
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext ctx) {
    timeouts.recordActivity();
    reads.updateBrokerReads();
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (SocketChannels.isEndOfInput(event)) {
      state.closer().onClientInputClosed();
    } else if (event instanceof SslHandshakeCompletionEvent handshake && !handshake.isSuccess()) {
      state.closer().onHandshakeFailure(handshake.cause());
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    state.closer().onClientInactive();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable failure) {
    state.closer().onClientError(SocketChannels.unwrap(failure));
  }

  /** Puts a request in front of the buffered input. Call only while requests are deferred. */
  void pushBack(ByteBuf frame) {
    if (partialHeader != null) {
      bufferedChunks.addFirst(partialHeader);
      partialHeader = null;
    }
    bufferedChunks.addFirst(frame);
  }

  boolean hasBufferedChunks() {
    return !bufferedChunks.isEmpty();
  }

  /** Returns whether no request is partly read or waits to be started. */
  boolean isAtFrameBoundary() {
    return !isWithinFrame() && partialHeader == null && bufferedChunks.isEmpty();
  }

  /** Returns whether a frame has been consumed only in part. */
  boolean isWithinFrame() {
    return frameReader.remainingBytes() > 0;
  }

  /** Consumes as much of the buffered input as can be forwarded. */
  private void consumeBuffered() {
    if (consuming) {
      return;
    }
    consuming = true;
    broker.setAtFrameBoundary(false);
    try {
      while (!bufferedChunks.isEmpty() && !state.isClosing()) {
        var chunk = bufferedChunks.element();
        if (partialHeader != null && completeHeader(partialHeader, chunk)) {
          bufferedChunks.addFirst(partialHeader); // From here on, it is a chunk like any other.
          partialHeader = null;
        } else if (!chunk.isReadable() || consume(chunk)) {
          bufferedChunks.remove().release();
        } else {
          break;
        }
      }
    } finally {
      consuming = false;
      broker.setAtFrameBoundary(!isWithinFrame() || !frameReader.isStreaming());
      if (state.isClosing()) {
        release(); // Even if closing threw an exception.
      }
      bufferedBytes.set(bufferedChunks, partialHeader);
    }
    timeouts.onRequestBytes(partialHeader != null, frameReader.remainingBytes() > 0);
  }

  /** Releases the buffered input. If a chunk is being consumed, this happens afterwards. */
  void release() {
    if (!consuming) {
      bufferedChunks.forEach(ReferenceCountUtil::release);
      bufferedChunks.clear();
      ReferenceCountUtil.release(partialHeader);
      partialHeader = null;
      bufferedBytes.set(0);
      frameReader.release();
    }
  }

  /**
   * Returns whether the chunk was fully consumed. Otherwise its reader index marks the remainder.
   */
  private boolean consume(ByteBuf chunk) {

    int index = chunk.readerIndex();
    int end = chunk.writerIndex();
    int sliceStart = index;
    while (true) {
      int length = (int) Math.min(frameReader.remainingBytes(), end - index);
      if (length > 0) {
        frameReader.consume(chunk, index, length);
        index += length;
      }
      if (!frameReader.isStreaming()) {
        sliceStart = index;
      }
      if (index == end || !canStartFrame(chunk, index)) {
        break;
      }
      var outcome = frameReader.parseHeader(chunk, index);
      if (outcome != RequestHeaderParser.Result.PARSED) {
        forward(chunk, sliceStart, index);
        return onUnparsedHeader(outcome, chunk);
      }
      var versionError = frameReader.withheldVersionError();
      if (versionError != null) {
        forward(chunk, sliceStart, index);
        state.close(DisconnectCause.BAD_REQUEST, versionError);
        return false;
      }
      if (!frameReader.tryStartFrame(chunk, index)) {
        break;
      }
      if (!frameReader.isStreaming()) {
        forward(chunk, sliceStart, index);
        sliceStart = index;
      }
    }
    forward(chunk, sliceStart, index);
    return index == end;
  }

  private boolean onUnparsedHeader(RequestHeaderParser.Result outcome, ByteBuf chunk) {
    if (outcome == RequestHeaderParser.Result.INCOMPLETE) {
      partialHeader = chunk.alloc().buffer(chunk.readableBytes());
      partialHeader.writeBytes(chunk);
      return true;
    }
    onMalformedRequest(chunk);
    return false;
  }

  /** Appends the missing bytes to a partial header. Returns false if the chunk was not enough. */
  private boolean completeHeader(ByteBuf header, ByteBuf chunk) {
    while (frameReader.parseHeader(header, header.readerIndex())
        == RequestHeaderParser.Result.INCOMPLETE) {
      if (!chunk.isReadable()) {
        return false;
      }
      int received = header.readableBytes();
      int missingBytes = Math.max(1, frameReader.bytesNeeded() - received);
      if (received > FrameValidator.LENGTH_BYTES + FrameValidator.MIN_REQUEST_BYTES) {
        // Parsing again after each of thousands of tagged fields would take quadratic time.
        int restOfFrame = frameReader.frameBytes() - (received - FrameValidator.LENGTH_BYTES);
        missingBytes = Math.max(missingBytes, Math.min(received, restOfFrame));
      }
      header.writeBytes(chunk, Math.min(missingBytes, chunk.readableBytes()));
    }
    return true;
  }

  /**
   * Returns whether another frame may start. While reads are stopped, only fully received frames
   * start, so that none is left partly read. The interceptor then discards all but {@code acks=0}
   * requests.
   */
  private boolean canStartFrame(ByteBuf in, int index) {
    if (state.isClosing() || filters.isFilteringRequest() || state.interceptor().defersRequests()) {
      return false;
    }
    if (inFlight.size() >= state.limits().maxInFlightRequests()) {
      state.metrics().recordLimitReached(LimitType.MAX_IN_FLIGHT_REQUESTS);
      reads.pause(PauseReason.AWAITING_RESPONSES);
      return false;
    }
    int availableBytes = in.writerIndex() - index;
    return !reads.isStoppedAtFrameBoundary()
        || (availableBytes >= FrameValidator.LENGTH_BYTES
            && in.getInt(index) <= availableBytes - FrameValidator.LENGTH_BYTES);
  }

  private void forward(ByteBuf chunk, int sliceStart, int sliceEnd) {
    if (sliceEnd > sliceStart) {
      frameReader.forward(chunk.retainedSlice(sliceStart, sliceEnd - sliceStart));
    }
    chunk.readerIndex(sliceEnd);
  }

  private void onMalformedRequest(ByteBuf in) {
    if (frameReader.lacksSaslHandshake(in)) {
      // Puts the handshake that a Kerberos client omitted in front of its token, and parses again.
      bufferedChunks.addFirst(LegacySaslCodec.kerberosHandshake());
      reads.scheduleResume();
      return;
    }
    int index = in.readerIndex();
    if (FrameValidator.isRequestTooLarge(
        in, index, in.writerIndex(), state.limits().maxFrameSize())) {
      state.metrics().recordLimitReached(LimitType.MAX_FRAME_SIZE);
    }
    state.close(
        DisconnectCause.BAD_REQUEST,
        FrameValidator.describeInvalidRequest(
            in, index, in.writerIndex(), state.limits().maxFrameSize()));
  }
}
