package dev.sluice.proxy.connection;

import dev.sluice.protocol.FrameValidator;
import dev.sluice.protocol.LegacySaslCodec;
import dev.sluice.protocol.RequestHeaderParser;
import dev.sluice.proxy.config.LimitType;
import dev.sluice.proxy.config.LimitsConfig;
import dev.sluice.proxy.connection.ReadController.PauseReason;
import dev.sluice.proxy.metrics.DisconnectCause;
import dev.sluice.proxy.net.SocketChannels;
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

  interface Listener extends ConnectionErrorListener {
    /** Called before bytes from the client are handled, and may close the connection. */
    void onClientRead();

    void onClientReadComplete();

    void onHandshakeFailure(Throwable failure);

    void onClientInputClosed();

    void onClientInactive();
  }

  private final ConnectionState state;
  private final InFlightRequests inFlight;
  private final ConnectionTimeouts timeouts;
  private final ReadController reads;
  private final ConnectionFilters filters;
  private final BrokerConnection broker;
  private final AuthenticationGate gate;
  private final RequestFrameReader frameReader;
  private final Listener listener;
  private LimitsConfig limits;
  private final Deque<ByteBuf> bufferedChunks = new ArrayDeque<>(2);

  private final StreamedBytes bufferedBytes;
  private @Nullable ByteBuf partialHeader;

  /** Whether {@link #completeHeader} last failed because it ran out of input. */
  private boolean headerNeedsMoreBytes;

  /** Guards against reentry: a write can fail synchronously and close the connection. */
  private boolean consuming;

  RequestHandler(
      ConnectionState state,
      InFlightRequests inFlight,
      ConnectionTimeouts timeouts,
      ReadController reads,
      ConnectionFilters filters,
      BrokerConnection broker,
      AuthenticationGate gate,
      RequestFrameReader frameReader,
      Listener listener) {
    this.state = state;
    this.inFlight = inFlight;
    this.timeouts = timeouts;
    this.reads = reads;
    this.filters = filters;
    this.broker = broker;
    this.gate = gate;
    this.frameReader = frameReader;
    this.listener = listener;
    this.limits = state.limits();
    this.bufferedBytes = new StreamedBytes(state);
  }

  void setLimits(LimitsConfig newLimits) {
    limits = newLimits;
    frameReader.setMaxFrameSize(newLimits.maxFrameSize());
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    var chunk = (ByteBuf) message;
    listener.onClientRead();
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
      listener.onCloseRequired(DisconnectCause.OUT_OF_MEMORY, StreamedBytes.OVERRUN);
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
    state.interceptor().onReadComplete();
    listener.onClientReadComplete();
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext ctx) {
    timeouts.recordActivity();
    reads.updateBrokerReads();
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (SocketChannels.isEndOfInput(event)) {
      listener.onClientInputClosed();
    } else if (event instanceof SslHandshakeCompletionEvent handshake && !handshake.isSuccess()) {
      listener.onHandshakeFailure(handshake.cause());
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    listener.onClientInactive();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable failure) {
    listener.onClientError(SocketChannels.unwrap(failure));
  }

  boolean hasBufferedChunks() {
    return !bufferedChunks.isEmpty();
  }

  /**
   * Returns whether no request is partially read. Unstarted requests are ignored while quiescing.
   */
  boolean isAtFrameBoundary() {
    return frameReader.remainingBytes() == 0
        && (reads.isStoppedAtFrameBoundary()
            || (partialHeader == null && bufferedChunks.isEmpty()));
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
      while (!bufferedChunks.isEmpty() && !state.isClosing() && consume(bufferedChunks.element())) {
        bufferedChunks.remove().release();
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
    state.interceptor().onRequestsParsed();
  }

  /** Releases the buffered input. If a chunk is being consumed, this happens afterwards. */
  void release() {
    if (!consuming) {
      bufferedChunks.forEach(ReferenceCountUtil::release);
      bufferedChunks.clear();
      releasePartialHeader();
      bufferedBytes.set(0);
      frameReader.release();
    }
  }

  /**
   * Returns whether the chunk was fully consumed. Otherwise its reader index marks the remainder.
   */
  private boolean consume(ByteBuf chunk) {
    if (partialHeader != null && !completeHeader(partialHeader, chunk)) {
      return partialHeader != null && headerNeedsMoreBytes;
    }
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
        listener.onCloseRequired(DisconnectCause.BAD_REQUEST, versionError);
        return false;
      }
      if (!canForward(chunk, index) || !frameReader.tryAdmit(chunk, index)) {
        break;
      }
      frameReader.startFrame(chunk, index);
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

  /** Appends the missing bytes to a partial header and returns whether its frame was started. */
  private boolean completeHeader(ByteBuf header, ByteBuf chunk) {
    headerNeedsMoreBytes = false;
    var outcome = frameReader.parseHeader(header, header.readerIndex());
    while (outcome == RequestHeaderParser.Result.INCOMPLETE) {
      int received = header.readableBytes();
      int missingBytes = Math.max(1, frameReader.bytesNeeded() - received);
      if (received > FrameValidator.LENGTH_BYTES + FrameValidator.MIN_REQUEST_BYTES) {
        // Parsing again after each of thousands of tagged fields would take quadratic time.
        int restOfFrame = frameReader.frameBytes() - (received - FrameValidator.LENGTH_BYTES);
        missingBytes = Math.max(missingBytes, Math.min(received, restOfFrame));
      }
      if (!chunk.isReadable()) {
        headerNeedsMoreBytes = true;
        return false;
      }
      header.writeBytes(chunk, Math.min(missingBytes, chunk.readableBytes()));
      outcome = frameReader.parseHeader(header, header.readerIndex());
    }
    if (outcome == RequestHeaderParser.Result.MALFORMED) {
      onMalformedRequest(header);
      return false;
    }
    var versionError = frameReader.withheldVersionError();
    if (versionError != null) {
      listener.onCloseRequired(DisconnectCause.BAD_REQUEST, versionError);
      return false;
    }
    if (!canStartFrame(header, header.readerIndex())
        || !canForward(header, header.readerIndex())
        || !frameReader.tryAdmit(header, header.readerIndex())) {
      return false;
    }
    partialHeader = null;
    frameReader.startFrame(header, header.readerIndex());
    frameReader.consume(header, header.readerIndex(), header.readableBytes());
    if (frameReader.isStreaming()) {
      frameReader.forward(header);
    } else {
      header.release();
    }
    return true;
  }

  /**
   * Returns whether another frame may start. While quiescing, only fully received frames start, so
   * that none is left partially forwarded.
   */
  private boolean canStartFrame(ByteBuf in, int index) {
    if (state.isClosing() || filters.isFilteringRequest()) {
      return false;
    }
    if (inFlight.size() >= limits.maxInFlightRequests()) {
      state.metrics().recordLimitReached(LimitType.MAX_IN_FLIGHT_REQUESTS);
      reads.pause(PauseReason.AWAITING_RESPONSES);
      return false;
    }
    int availableBytes = in.writerIndex() - index;
    return !reads.isStoppedAtFrameBoundary()
        || (availableBytes >= FrameValidator.LENGTH_BYTES
            && in.getInt(index) <= availableBytes - FrameValidator.LENGTH_BYTES);
  }

  private boolean canForward(ByteBuf in, int index) {
    frameReader.maybeIdentifyClient(in, index); // The reconnect barrier needs the client ID.
    return gate.tryPass(frameReader.apiKey(), frameReader.frameBytes())
        && (frameReader.needsLocalResponse()
            || (broker.ensureReady(frameReader.apiKey(), frameReader.apiVersion())
                && frameReader.tryReserveMemory()));
  }

  private void forward(ByteBuf chunk, int sliceStart, int sliceEnd) {
    if (sliceEnd > sliceStart) {
      frameReader.forward(chunk.retainedSlice(sliceStart, sliceEnd - sliceStart));
    }
    chunk.readerIndex(sliceEnd);
  }

  private void onMalformedRequest(ByteBuf in) {
    if (frameReader.lacksSaslHandshake(in)) {
      insertSaslHandshake();
      return;
    }
    int index = in.readerIndex();
    if (FrameValidator.isRequestTooLarge(in, index, in.writerIndex(), limits.maxFrameSize())) {
      state.metrics().recordLimitReached(LimitType.MAX_FRAME_SIZE);
    }
    listener.onCloseRequired(
        DisconnectCause.BAD_REQUEST,
        FrameValidator.describeInvalidRequest(in, index, in.writerIndex(), limits.maxFrameSize()));
  }

  /** Puts the handshake that a Kerberos client omitted in front of its token, and parses again. */
  private void insertSaslHandshake() {
    if (partialHeader != null) {
      bufferedChunks.addFirst(partialHeader);
      partialHeader = null;
    }
    bufferedChunks.addFirst(LegacySaslCodec.kerberosHandshake());
    reads.scheduleResume();
  }

  private void releasePartialHeader() {
    if (partialHeader != null) {
      partialHeader.release();
      partialHeader = null;
    }
  }
}
