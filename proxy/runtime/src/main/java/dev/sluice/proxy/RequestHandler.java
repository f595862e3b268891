package dev.sluice.proxy;

import dev.sluice.protocol.FrameValidator;
import dev.sluice.protocol.RequestHeaderParser;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.ReferenceCountUtil;
import java.util.ArrayDeque;
import java.util.Queue;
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

  private final ClientConnection connection;
  private LimitsConfig limits;
  private final RequestFrameReader request;
  private final Queue<ByteBuf> parked = new ArrayDeque<>(2);

  private @Nullable ByteBuf cutHeader;

  /** Whether {@link #completeHeader} last failed because it ran out of input. */
  private boolean headerLacksBytes;

  /** Guards against reentry: a write can fail synchronously and close the connection. */
  private boolean consuming;

  RequestHandler(ClientConnection connection, LimitsConfig limits) {
    this.connection = connection;
    this.limits = limits;
    this.request = new RequestFrameReader(connection, limits.maxFrameSize());
  }

  void limit(LimitsConfig bounds) {
    limits = bounds;
    request.limit(bounds.maxFrameSize());
  }

  @Override
  public void channelRead(ChannelHandlerContext channel, Object message) {
    var chunk = (ByteBuf) message;
    if (connection.isEnding()) {
      chunk.release();
      return;
    }
    connection.moved(System.nanoTime());
    parked.add(chunk);
    if (parked.size() == 1) {
      consumeParked();
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext channel) {
    connection.brokerSide().flush();
    connection.burstRead();
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext channel) {
    connection.clientSide().writable(channel.channel().isWritable());
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext channel, Object event) {
    if (TlsChannels.isEnd(event)) {
      connection.parting().clientEnded();
    } else if (event instanceof SslHandshakeCompletionEvent done && !done.isSuccess()) {
      connection.parting().handshakeFailed(done.cause());
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext channel) {
    connection.parting().clientClosed();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext channel, Throwable failure) {
    connection.parting().clientFailed(TlsChannels.cause(failure));
  }

  boolean hasParked() {
    return !parked.isEmpty();
  }

  /**
   * Returns whether no request is partially read. Unstarted requests are ignored while quiescing.
   */
  boolean isWhole() {
    return request.left() == 0
        && (connection.isQuiescing() || (cutHeader == null && parked.isEmpty()));
  }

  /** Returns whether a frame has been consumed only in part. */
  boolean isWithinFrame() {
    return request.left() > 0;
  }

  /** Returns whether the bytes written to the broker so far may end in the middle of a request. */
  boolean isStreamingFrame() {
    return consuming || (isWithinFrame() && request.isForwarded());
  }

  /** Consumes as much of the buffered input as can be forwarded. */
  void consumeParked() {
    if (consuming) {
      return;
    }
    consuming = true;
    try {
      while (!parked.isEmpty() && !connection.isEnding() && consume(parked.element())) {
        parked.remove().release();
      }
    } finally {
      consuming = false;
      if (connection.isEnding()) {
        release(); // Even if closing threw an exception.
      }
    }
    connection.asking().came(connection.movedAt(), cutHeader != null, request.left() > 0);
    connection.quiet().takenIn();
  }

  /** Releases the buffered input. If a chunk is being consumed, this happens afterwards. */
  void release() {
    if (!consuming) {
      parked.forEach(ReferenceCountUtil::release);
      parked.clear();
      releaseCutHeader();
      request.release();
    }
  }

  /**
   * Returns whether the chunk was fully consumed. Otherwise its reader index marks the remainder.
   */
  private boolean consume(ByteBuf chunk) {
    if (cutHeader != null && !completeHeader(cutHeader, chunk)) {
      return cutHeader != null && headerLacksBytes;
    }
    int at = chunk.readerIndex();
    int end = chunk.writerIndex();
    int from = at;
    while (true) {
      int taken = (int) Math.min(request.left(), end - at);
      if (taken > 0) {
        request.take(chunk, at, taken);
        at += taken;
      }
      if (!request.isForwarded()) {
        from = at;
      }
      if (at == end || !mayBegin(chunk, at)) {
        break;
      }
      var outcome = request.peek(chunk, at);
      if (outcome != RequestHeaderParser.Outcome.PEEKED) {
        forward(chunk, from, at);
        return stopAt(outcome, chunk);
      }
      if (!mayForward() || !request.isAdmitted(chunk, at)) {
        break;
      }
      request.begin();
      if (!request.isForwarded()) {
        forward(chunk, from, at);
        from = at;
      }
    }
    forward(chunk, from, at);
    return at == end;
  }

  private boolean stopAt(RequestHeaderParser.Outcome outcome, ByteBuf chunk) {
    if (outcome == RequestHeaderParser.Outcome.MORE) {
      cutHeader = chunk.alloc().buffer(Math.max(request.bytesNeeded(), chunk.readableBytes()));
      cutHeader.writeBytes(chunk);
      return true;
    }
    malformed(chunk);
    return false;
  }

  /** Appends the missing bytes to a partial header and returns whether its frame was started. */
  private boolean completeHeader(ByteBuf header, ByteBuf chunk) {
    headerLacksBytes = false;
    var outcome = request.peek(header, header.readerIndex());
    while (outcome == RequestHeaderParser.Outcome.MORE) {
      int lacking = Math.max(1, request.bytesNeeded() - header.readableBytes());
      if (!chunk.isReadable()) {
        headerLacksBytes = true;
        return false;
      }
      header.writeBytes(chunk, Math.min(lacking, chunk.readableBytes()));
      outcome = request.peek(header, header.readerIndex());
    }
    if (outcome == RequestHeaderParser.Outcome.MALFORMED) {
      malformed(header);
      return false;
    }
    if (!mayBegin(header, header.readerIndex())
        || !mayForward()
        || !request.isAdmitted(header, header.readerIndex())) {
      return false;
    }
    cutHeader = null;
    request.begin();
    request.take(header, header.readerIndex(), header.readableBytes());
    if (request.isForwarded()) {
      request.send(header);
    } else {
      header.release();
    }
    return true;
  }

  /**
   * Returns whether another frame may start. While quiescing, only fully received frames start, so
   * that none is left partially forwarded.
   */
  private boolean mayBegin(ByteBuf in, int at) {
    if (connection.isEnding() || connection.filtering().isAsking()) {
      return false;
    }
    if (connection.inFlight().size() >= limits.maxInFlight()) {
      connection.generation().meters().reached(LimitType.MAX_IN_FLIGHT);
      connection.pause(ClientConnection.Pause.IN_FLIGHT_FULL);
      return false;
    }
    int there = in.writerIndex() - at;
    return !connection.isQuiescing()
        || (there >= FrameValidator.LENGTH_BYTES
            && in.getInt(at) <= there - FrameValidator.LENGTH_BYTES);
  }

  private boolean mayForward() {
    return request.isAnsweredHere()
        || connection.brokerSide().isReady(request.apiKey(), request.apiVersion());
  }

  private void forward(ByteBuf chunk, int from, int to) {
    if (to > from) {
      request.send(chunk.retainedSlice(from, to - from));
    }
    chunk.readerIndex(to);
  }

  private void malformed(ByteBuf in) {
    int at = in.readerIndex();
    if (FrameValidator.isRequestOverBound(in, at, in.writerIndex(), limits.maxFrameSize())) {
      connection.generation().meters().reached(LimitType.MAX_FRAME_SIZE);
    }
    connection.end(
        DisconnectCause.BAD_REQUEST,
        FrameValidator.unlikeRequest(in, at, in.writerIndex(), limits.maxFrameSize()));
  }

  private void releaseCutHeader() {
    if (cutHeader != null) {
      cutHeader.release();
      cutHeader = null;
    }
  }
}
