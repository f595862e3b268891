// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.forward;

import dev.sluice.proxy.protocol.ApiRegistry;
import dev.sluice.proxy.protocol.DecodeMode;
import dev.sluice.proxy.protocol.FrameValidator;
import dev.sluice.proxy.protocol.MalformedFrameException;
import dev.sluice.proxy.protocol.MessageCodec;
import dev.sluice.proxy.protocol.rewrite.ApiVersionsRewriter;
import dev.sluice.proxy.protocol.rewrite.BrokerAddressRewriter;
import dev.sluice.proxy.protocol.rewrite.NodeEndpointsRewriter;
import dev.sluice.proxy.protocol.rewrite.ThrottleTimeWriter;
import dev.sluice.proxy.runtime.config.LimitType;
import dev.sluice.proxy.runtime.connection.state.ClientInfo;
import dev.sluice.proxy.runtime.connection.state.ConnectionState;
import dev.sluice.proxy.runtime.connection.state.ConnectionTimeouts;
import dev.sluice.proxy.runtime.connection.state.InFlightRequests;
import dev.sluice.proxy.runtime.filterchain.FetchResponsePatcher;
import dev.sluice.proxy.runtime.memory.MemoryPurpose;
import dev.sluice.proxy.runtime.net.LimitedRecvByteBufAllocator;
import io.netty.buffer.ByteBuf;
import java.util.Objects;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the response frame that is being read from a broker. The matching request determines
 * whether the frame is streamed unchanged, streamed with fields patched or its trailing endpoints
 * rewritten, buffered for rewriting or filters, or dropped. A large Metadata response is buffered
 * only until its broker list can be rewritten.
 *
 * <p>One instance is reused for all responses of an upstream connection. Not thread-safe; use only
 * on the connection's event loop.
 */
final class ResponseFrameReader {

  /** The size of the length prefix and correlation ID, which are needed to start a frame. */
  static final int HEADER_BYTES = FrameValidator.LENGTH_BYTES + FrameValidator.MIN_RESPONSE_BYTES;

  /** The bytes of a Metadata frame that are buffered before the rest is streamed. */
  private static final int METADATA_START_BYTES =
      FrameValidator.LENGTH_BYTES + BrokerAddressRewriter.MAX_BROKER_LIST_BYTES;

  private final ConnectionState state;
  private final InFlightRequests inFlight;
  private final ConnectionTimeouts timeouts;
  private final FrameMemory memory;
  private final ConnectionFilters filters;
  private final ReadController reads;
  private final ResponseWriter responseWriter;
  private final ResponseErrors errors;

  /** Created lazily, because many connections never need it. */
  private @Nullable NodeEndpointsRewriter endpointsRewriter;

  /** Non-null if the current response throttles the client. */
  private @Nullable ThrottleTimeWriter throttleWriter;

  /** Non-null while filters patch the current response. */
  private @Nullable FetchResponsePatcher patcher;

  /** The position of the matching request. */
  private long position;

  private short apiKey;
  private short version;
  private DecodeMode decodeMode = DecodeMode.OPAQUE;

  private long remainingBytes;

  /** The bytes of the length prefix that have not been consumed. */
  private int pendingPrefixBytes;

  /** The frame so far, including its length prefix, if it is being buffered. */
  private @Nullable ByteBuf buffer;

  /**
   * Takes the place of {@link #buffer} until the frame is complete, if it may be filtered inline.
   */
  private @Nullable FrameAccumulator accumulator;

  /** A complete frame to send instead of the current one. */
  private @Nullable ByteBuf replacement;

  /** Whether the client has already received an early response to this request. */
  private boolean dropping;

  private boolean filtered;

  /** Whether this is a SASL response, which is observed and may have to be translated. */
  private boolean sasl;

  /** The number of responses completed since the last write. */
  private int completedResponses;

  ResponseFrameReader(
      ConnectionState state,
      InFlightRequests inFlight,
      ClientInfo clientInfo,
      ConnectionTimeouts timeouts,
      FrameMemory memory,
      ConnectionFilters filters,
      ReadController reads,
      ResponseWriter responseWriter) {
    this.state = state;
    this.inFlight = inFlight;
    this.timeouts = timeouts;
    this.memory = memory;
    this.filters = filters;
    this.reads = reads;
    this.responseWriter = responseWriter;
    this.errors = new ResponseErrors(state, clientInfo);
  }

  /**
   * Discards the previous context's rewriter. Only a response that is dropped may be partly read.
   */
  void onContextSwitched() {
    releaseRewriter();
  }

  /** Called when the connection leaves the event loop to others. */
  void onReadComplete() {
    filters.onReadComplete();
  }

  /** Returns the unread bytes of the current frame, or zero between frames. */
  long remainingBytes() {
    return remainingBytes;
  }

  /**
   * Reserves memory if the response with this complete header will be buffered. Returns false if it
   * must wait.
   */
  boolean tryReserveMemory(ByteBuf in, int index) {
    if (!isValidHeader(in, index)) {
      return true;
    }
    long frameBytes = (long) in.getInt(index) + FrameValidator.LENGTH_BYTES;
    short nextApiKey = inFlight.apiKey(inFlight.brokerPosition());
    short nextVersion = inFlight.version(inFlight.brokerPosition());
    if (isFiltered(inFlight.brokerPosition())) {
      return memory.tryReserve(
          MemoryPurpose.RESPONSE, FrameMemory.decodedSize(nextApiKey, frameBytes));
    }
    return ApiRegistry.responseDecodeMode(nextApiKey, nextVersion) != DecodeMode.DECODED
        || memory.tryReserve(MemoryPurpose.RESPONSE, bufferedBytes(nextApiKey, frameBytes));
  }

  private boolean isFiltered(long requestPosition) {
    return !inFlight.isResponded(requestPosition) && filters.needsResponse(requestPosition);
  }

  /** Returns the most bytes that are buffered in order to rewrite an unfiltered frame. */
  private static long bufferedBytes(short apiKey, long frameBytes) {
    return apiKey == ApiKeys.METADATA.id
        ? Math.min(frameBytes, METADATA_START_BYTES + LimitedRecvByteBufAllocator.MAX_READ_BYTES)
        : frameBytes;
  }

  private boolean isValidHeader(ByteBuf in, int index) {
    return FrameValidator.isValidResponseLength(in.getInt(index), state.limits().maxFrameSize())
        && inFlight.awaitsBrokerResponse()
        && in.getInt(index + FrameValidator.LENGTH_BYTES)
            == inFlight.correlationId(inFlight.brokerPosition());
  }

  /** Starts a frame at a complete header. Returns false if the header is invalid or unexpected. */
  boolean startFrame(ByteBuf in, int index) throws MalformedFrameException {
    if (!isValidHeader(in, index)) {
      return false;
    }
    int bodyBytes = in.getInt(index);
    remainingBytes = (long) bodyBytes + FrameValidator.LENGTH_BYTES;
    position = inFlight.brokerPosition();
    apiKey = inFlight.apiKey(position);
    version = inFlight.version(position);
    inFlight.onBrokerResponse();
    pendingPrefixBytes = FrameValidator.LENGTH_BYTES;
    dropping = inFlight.isResponded(position);
    int throttleTimeMs = dropping ? 0 : state.interceptor().onResponse(position);
    decodeMode = dropping ? DecodeMode.OPAQUE : ApiRegistry.responseDecodeMode(apiKey, version);
    throttleWriter = throttleTimeMs > 0 ? new ThrottleTimeWriter() : null;
    if (throttleWriter != null) {
      throttleWriter.start(apiKey, version, bodyBytes, throttleTimeMs);
    }
    errors.start(apiKey, version, bodyBytes);
    filtered = isFiltered(position);
    patcher = dropping ? null : filters.onResponseStarted(position, remainingBytes);
    sasl = !dropping && ApiRegistry.isAuthentication(apiKey);
    memory.onFrameStarted(filtered || decodeMode == DecodeMode.DECODED);
    if (filtered || sasl) {
      accumulator = filters.newResponseAccumulator(apiKey, version, remainingBytes);
      if (accumulator == null) {
        buffer = FrameMemory.newFilterBuffer(state.clientChannel().alloc(), remainingBytes);
      }
      return true;
    }
    switch (decodeMode) {
      case OPAQUE -> {}
      case DECODED -> buffer = allocateBuffer((int) Math.min(remainingBytes, METADATA_START_BYTES));
      case SCANNED -> startScan(in, index, bodyBytes);
    }
    return true;
  }

  /**
   * Returns why {@link #startFrame} rejected a header, and counts an oversized frame in the
   * metrics.
   */
  String diagnoseInvalidHeader(ByteBuf in, int index) {
    int maxFrameSize = state.limits().maxFrameSize();
    int frameBytes = in.getInt(index);
    if (!FrameValidator.isValidResponseLength(frameBytes, maxFrameSize)) {
      if (FrameValidator.isResponseTooLarge(in, index, in.writerIndex(), maxFrameSize)) {
        state.metrics().recordLimitReached(LimitType.MAX_FRAME_SIZE);
      }
      return FrameValidator.describeInvalidResponse(in, index, in.writerIndex(), maxFrameSize);
    }
    if (!inFlight.awaitsBrokerResponse()) {
      return "the broker sent a response of " + frameBytes + " bytes with no request in flight";
    }
    return "response correlation ID %d does not match %d of the %s request. Check that the upstream address is a Kafka listener."
        .formatted(
            in.getInt(index + FrameValidator.LENGTH_BYTES),
            inFlight.correlationId(inFlight.brokerPosition()),
            ApiRegistry.name(inFlight.apiKey(inFlight.brokerPosition())));
  }

  /**
   * Starts scanning for endpoints. A fully received frame may change its length; a streamed one may
   * not, because its length prefix is sent first.
   */
  private void startScan(ByteBuf in, int index, int bodyBytes) throws MalformedFrameException {
    boolean complete = in.writerIndex() - index >= remainingBytes;
    endpointsRewriter().start(apiKey, version, bodyBytes, !complete);
    if (!complete) {
      return;
    }
    decodeMode = DecodeMode.OPAQUE;
    int bodyIndex = index + FrameValidator.LENGTH_BYTES;
    patch(in, index, (int) remainingBytes);
    patcher = null;
    maybeWriteThrottleTime(in, bodyIndex, bodyIndex + bodyBytes);
    replacement = rewriteEndpoints(in, bodyIndex, bodyBytes);
  }

  private NodeEndpointsRewriter endpointsRewriter() {
    if (endpointsRewriter == null) {
      endpointsRewriter =
          state
              .context()
              .newEndpointsRewriter(state.gateway(), errors, state.clientChannel().alloc());
    }
    return endpointsRewriter;
  }

  /** Returns a copy of a complete response with rewritten endpoints, or null if it has none. */
  private @Nullable ByteBuf rewriteEndpoints(ByteBuf in, int bodyIndex, int bodyBytes)
      throws MalformedFrameException {
    var rewriter = endpointsRewriter();
    int unchangedBytes = rewriter.feed(in, bodyIndex, bodyIndex + bodyBytes);
    var tail = rewriter.takeTail();
    if (tail == null) {
      return null;
    }
    var rewritten =
        allocateBuffer(FrameValidator.LENGTH_BYTES + unchangedBytes + tail.readableBytes())
            .writeInt(bodyBytes + rewriter.lengthDelta())
            .writeBytes(in, bodyIndex, unchangedBytes)
            .writeBytes(tail);
    tail.release();
    return rewritten;
  }

  private ByteBuf allocateBuffer(int initialCapacity) {
    return state.clientChannel().alloc().buffer(initialCapacity);
  }

  /**
   * Patches the next bytes in place, and returns how many of them may be consumed. The others end
   * within a field, and must be passed again once there are {@link #neededBytes}.
   */
  int patch(ByteBuf in, int index, int count) throws MalformedFrameException {
    return patcher == null || count == 0 ? count : patcher.patch(in, index, index + count) - index;
  }

  /**
   * Returns how many bytes must be in one buffer, after some were left because they were too few.
   */
  int neededBytes() {
    return remainingBytes > 0 && patcher != null ? patcher.neededBytes() : HEADER_BYTES;
  }

  /** Consumes the next bytes and returns how many of them can be forwarded unchanged. */
  int consume(ByteBuf in, int index, int count) throws MalformedFrameException {
    remainingBytes -= count;
    int prefixBytes = pendingPrefixBytes;
    pendingPrefixBytes = 0;
    if (replacement != null || dropping) {
      return 0;
    }
    errors.feed(in, index + prefixBytes, index + count);
    maybeWriteThrottleTime(in, index + prefixBytes, index + count);
    if (accumulator != null) {
      accumulator.append(in, index, count);
      return 0;
    }
    if ((filtered || sasl) && buffer != null) {
      buffer.writeBytes(in, index, count);
      return 0;
    }
    return switch (decodeMode) {
      case OPAQUE -> count;
      case SCANNED ->
          prefixBytes + endpointsRewriter().feed(in, index + prefixBytes, index + count);
      case DECODED -> {
        if (buffer != null) {
          buffer.writeBytes(in, index, count);
        }
        yield 0;
      }
    };
  }

  private void maybeWriteThrottleTime(ByteBuf in, int from, int to) throws MalformedFrameException {
    if (throttleWriter != null && !throttleWriter.isComplete()) {
      throttleWriter.feed(in, from, to);
    }
  }

  /**
   * Forwards the buffered start of an incomplete Metadata response once it must contain the broker
   * list, and streams the rest. All preceding responses must have been forwarded.
   */
  void maybeStartStreaming() throws MalformedFrameException {
    var start = buffer;
    if (start == null
        || filtered
        || apiKey != ApiKeys.METADATA.id
        || start.readableBytes() < METADATA_START_BYTES) {
      return;
    }
    var rewritten =
        state
            .context()
            .newAddressRewriter(state.gateway(), _ -> {}) // It decodes only the broker list.
            .rewriteLargeMetadata(
                version, MessageCodec.stripLength(start), (int) remainingBytes, start.alloc());
    buffer = null;
    start.release();
    decodeMode = DecodeMode.OPAQUE;
    memory.holdUntilResponded(position, rewritten.readableBytes());
    forward(rewritten);
  }

  /** Completes the frame and forwards any withheld or rewritten bytes. */
  void completeFrame() throws MalformedFrameException {
    if (dropping) {
      return;
    }
    if (sasl
        && !state
            .setup()
            .onSaslResponse(apiKey, version, Objects.requireNonNull(buffer), this::completeLogin)) {
      return;
    }
    if (filtered) {
      filter();
      return;
    }
    recordResponse();
    var rewritten =
        sasl ? responseWriter.maybeTranslateSasl(position, takeBuffered()) : takeRewritten();
    if (rewritten != null) {
      memory.holdUntilResponded(position, rewritten.readableBytes());
      forward(rewritten);
    }
  }

  private void completeLogin() {
    var frame = Objects.requireNonNull(buffer);
    buffer = null;

    if (filtered) {
      filtered = false;
      filters.submitResponse(position, frame, this::onResponseFiltered);
    } else {
      onResponseFiltered(frame);
      reads.resumeResponses();
    }
  }

  private void recordResponse() {
    errors.complete();
    state
        .metrics()
        .recordLatency(apiKey, timeouts.lastActivityNanos() - inFlight.receivedNanos(position));
    inFlight.markResponded();
    completedResponses++;
  }

  /** Passes the response to the filters, after its addresses have been rewritten. */
  private void filter() throws MalformedFrameException {
    filtered = false;
    if (accumulator != null) {
      buffer = accumulator.take();
      accumulator = null;
      var result = filters.filterResponse(position, takeBuffered(), this::onResponseFiltered);
      if (result != null) {
        forwardFiltered(result);
      }
      return;
    }
    var frame = takeBuffered();
    if (apiKey == ApiVersionsRewriter.API_KEY && ApiVersionsRewriter.isFallback(frame)) {
      forwardFiltered(frame); // Not in the requested version, so it cannot be decoded for filters.
      return;
    }
    filters.submitResponse(position, frame, this::onResponseFiltered);
  }

  /** Returns the buffered frame with its addresses rewritten. */
  private ByteBuf takeBuffered() throws MalformedFrameException {
    var frame = Objects.requireNonNull(buffer);
    if (decodeMode == DecodeMode.DECODED) {
      return Objects.requireNonNull(takeRewritten());
    }
    ByteBuf rewritten = null;
    if (decodeMode == DecodeMode.SCANNED) {
      int bodyBytes = frame.readableBytes() - FrameValidator.LENGTH_BYTES;
      endpointsRewriter().start(apiKey, version, bodyBytes, false);
      rewritten = rewriteEndpoints(frame, FrameValidator.LENGTH_BYTES, bodyBytes);
    }
    buffer = null; // Only now, so that a malformed frame is released with the connection.
    if (rewritten == null) {
      return frame;
    }
    frame.release();
    return rewritten;
  }

  private void forwardFiltered(ByteBuf bytes) {
    recordResponse();
    memory.holdUntilResponded(position, bytes.readableBytes());
    forward(responseWriter.maybeTranslateSasl(position, bytes));
  }

  private void onResponseFiltered(ByteBuf bytes) {
    forwardFiltered(bytes);
    responseWriter.writeLocalResponses();
  }

  /** Returns the replacement for the withheld bytes, or null if none were withheld. */
  private @Nullable ByteBuf takeRewritten() throws MalformedFrameException {
    var ready = replacement;
    if (ready != null) {
      replacement = null;
      return ready;
    }
    var frame = buffer;
    if (frame == null) {
      return decodeMode == DecodeMode.SCANNED ? endpointsRewriter().takeTail() : null;
    }
    buffer = null;
    try (var account = memory.openDecodeAccount()) {
      return state.context().rewriteResponse(state.gateway(), apiKey, version, frame, account);
    } finally {
      frame.release();
    }
  }

  /** Writes bytes to the client. They must include the ends of all responses completed so far. */
  void forward(ByteBuf bytes) {
    int completed = completedResponses;
    completedResponses = 0;
    state.metrics().recordResponseBytes(bytes.readableBytes());
    state.addResponseBytes(bytes.readableBytes());
    responseWriter.write(bytes, completed);
  }

  void release() {
    memory.cancel();
    if (accumulator != null) {
      accumulator.release();
      accumulator = null;
    }
    if (buffer != null) {
      buffer.release();
      buffer = null;
    }
    if (replacement != null) {
      replacement.release();
      replacement = null;
    }
    releaseRewriter();
  }

  private void releaseRewriter() {
    if (endpointsRewriter != null) {
      endpointsRewriter.reset();
      endpointsRewriter = null;
    }
  }
}
