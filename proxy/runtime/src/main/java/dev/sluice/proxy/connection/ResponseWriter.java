package dev.sluice.proxy.connection;

import static java.util.Objects.requireNonNull;

import dev.sluice.protocol.LegacySaslCodec;
import dev.sluice.protocol.MalformedFrameException;
import dev.sluice.protocol.reject.EmptyFetchResponses;
import dev.sluice.protocol.reject.NotCoordinatorResponses;
import dev.sluice.protocol.reject.RejectionResponses;
import dev.sluice.protocol.rewrite.ApiVersionsRewriter;
import dev.sluice.protocol.rewrite.ThrottleTimeWriter;
import dev.sluice.proxy.connection.ReadController.PauseReason;
import dev.sluice.proxy.metrics.DisconnectCause;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.ssl.SslClosedEngineException;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Writes broker responses and local responses to a client in request order. Takes ownership of all
 * buffers passed to it.
 *
 * <p>Not thread-safe; use only on the connection's event loop.
 */
final class ResponseWriter {

  interface Listener extends ConnectionErrorListener {
    /** Called when a complete response is passed to the client channel. */
    void onServed();

    /** Called when the number of in-flight requests has decreased. */
    void onRequestsCompleted();

    /** Called when a filtered response is queued, so that later broker responses can follow. */
    void onResponseFiltered();
  }

  /** A response that comes from the proxy or a filter instead of the broker. Owns its buffers. */
  private static final class LocalResponse {
    enum Status {
      /** Written as soon as all earlier responses are. */
      READY,
      /** Waits for {@link ResponseWriter#scheduleLocalResponse}. */
      HELD,
      /** Written once the filters have finished with its request and the preceding response. */
      SCHEDULED
    }

    Status status = Status.HELD;
    int throttleTimeMs;
    @Nullable ByteBuf request;
    @Nullable ByteBuf response;

    void release() {
      ReferenceCountUtil.release(request);
      ReferenceCountUtil.release(response);
    }
  }

  private final ConnectionState state;
  private final InFlightRequests inFlight;
  private final ConnectionMemory memory;
  private final ReadController reads;
  private final ConnectionFilters filters;
  private final Listener listener;
  private final SocketChannel clientChannel;

  /** The queue of local responses by request position. Bounded by the in-flight requests. */
  private Map<Long, LocalResponse> localResponses = Collections.emptyMap();

  ResponseWriter(
      ConnectionState state,
      InFlightRequests inFlight,
      ConnectionMemory memory,
      ReadController reads,
      ConnectionFilters filters,
      Listener listener) {
    this.state = state;
    this.inFlight = inFlight;
    this.memory = memory;
    this.reads = reads;
    this.filters = filters;
    this.listener = listener;
    this.clientChannel = state.clientChannel();
  }

  /**
   * Writes bytes to the client channel without flushing.
   *
   * @param completedResponses the number of responses that end in these bytes
   */
  void write(ByteBuf bytes, int completedResponses) {
    if (completedResponses == 0) {
      clientChannel.write(bytes, clientChannel.voidPromise());
    } else {
      listener.onServed();
      long position = inFlight.respondedPosition();
      clientChannel
          .write(bytes)
          .addListener(
              (ChannelFuture future) -> onWriteComplete(future, position, completedResponses));
    }
    if (!clientChannel.isWritable()) {
      reads.updateBrokerReads();
    }
  }

  private void onWriteComplete(ChannelFuture future, long position, int completedResponses) {
    if (future.cause() instanceof OutOfMemoryError failure) {
      listener.onClientError(failure);
    }
    // With BoringSSL or TLS 1.2, a client's close_notify also ends the output. Its remaining
    // requests must not wait for responses that can never be written.
    boolean discarded =
        future.cause() instanceof SslClosedEngineException && state.isClientInputClosed();
    if (!(future.isSuccess() || discarded) || state.isDeregistered()) {
      return;
    }
    inFlight.markWrittenUpTo(position);
    memory.onResponsesWritten(position);
    state.metrics().recordCompleted(completedResponses);
    if (inFlight.size() < state.limits().maxInFlightRequests()) {
      reads.resume(PauseReason.AWAITING_RESPONSES);
    }
    if (state.isIntercepted() && reads.isResumeScheduled()) {
      // The interceptor must see the buffered requests first, or it would consider the client idle.
      state.eventLoop().execute(() -> state.interceptor().onResponseWritten(position));
    } else {
      state.interceptor().onResponseWritten(position);
    }
    listener.onRequestsCompleted();
  }

  void flush() {
    clientChannel.flush();
  }

  /** Enqueues a local response to the latest request. */
  void enqueueLocalResponse(ByteBuf response) {
    enqueueLocalResponse(inFlight.nextPosition() - 1, response);
  }

  /** Enqueues a local response, which is written after all earlier responses. */
  void enqueueLocalResponse(long position, ByteBuf response) {
    if (state.isClosing()) {
      response.release();
      return;
    }
    var local = localResponse(position);
    local.response = response;
    local.status = LocalResponse.Status.READY;
    writeLocalResponses();
    clientChannel.flush();
  }

  /** Writes the local responses that are next in request order. */
  void writeLocalResponses() {
    while (!localResponses.isEmpty()
        && hasStatus(inFlight.respondedPosition(), LocalResponse.Status.READY)) {
      long position = inFlight.respondedPosition();
      var response = requireNonNull(requireNonNull(localResponses.remove(position)).response);
      state.interceptor().onResponseHeader(position, ApiVersionsRewriter.API_KEY, (short) 0);
      inFlight.markResponded();
      write(response, 1);
      state.interceptor().onResponseQueued(position);
    }
  }

  /** Returns whether a local response may have to follow the response that just completed. */
  boolean mayHaveLocalResponse() {
    return state.isIntercepted() || inFlight.isNextResponseLocal();
  }

  /** Keeps the complete frame of the latest request in order to respond to it locally. */
  void holdRequest(ByteBuf frame) {
    if (state.isClosing() || inFlight.isResponded(inFlight.nextPosition() - 1)) {
      frame.release();
    } else {
      localResponse(inFlight.nextPosition() - 1).request = frame;
    }
  }

  /** Keeps a filter's response to a held request until the quiescer schedules it. */
  void holdFilterResponse(long position, ByteBuf response) {
    localResponse(position).response = response;
  }

  /** Enqueues a filter's response to a request that would otherwise have been forwarded. */
  void enqueueFilterResponse(long position, ByteBuf response) {
    inFlight.markLocalResponse(position);
    response = maybeTranslateSasl(position, response);
    if (hasStatus(position, LocalResponse.Status.SCHEDULED)) {
      state.interceptor().onResponseHeader(position, inFlight.apiKey(position), (short) 0);
      localResponse(position).response = response;
    } else {
      enqueueLocalResponse(position, response);
    }
  }

  /**
   * Returns the response, or the SASL token to write instead if the client sent its token without a
   * header. Such a client learns of a failed authentication only by being disconnected.
   */
  ByteBuf maybeTranslateSasl(long position, ByteBuf response) {
    short apiKey = inFlight.apiKey(position);
    if (!LegacySaslCodec.isTranslated(apiKey, inFlight.correlationId(position))) {
      return response;
    }
    try {
      return LegacySaslCodec.translateResponse(apiKey, response);
    } catch (IOException e) {
      listener.onCloseRequired(DisconnectCause.UPSTREAM_CLOSED, e.getMessage());
      return Unpooled.EMPTY_BUFFER;
    } finally {
      response.release();
    }
  }

  /** Responds to the next request on behalf of the broker. */
  void scheduleLocalResponse(long position, int throttleTimeMs) {
    var local = localResponse(position);
    local.status = LocalResponse.Status.SCHEDULED;
    local.throttleTimeMs = throttleTimeMs;
    writeScheduledResponses();
  }

  /** Writes scheduled responses in request order until one has to wait for a filter. */
  void writeScheduledResponses() {
    while (hasStatus(inFlight.respondedPosition(), LocalResponse.Status.SCHEDULED)
        && !reads.isFilteringResponse()
        && !filters.isPending(inFlight.respondedPosition())) {
      long position = inFlight.respondedPosition();
      var local = requireNonNull(localResponses.remove(position));
      try {
        respond(position, local);
      } finally {
        local.release();
      }
    }
  }

  private void respond(long position, LocalResponse local) {
    if (local.response != null) {
      writeScheduled(withThrottleTime(local.response, position, local.throttleTimeMs).retain());
      return;
    }
    var response = createResponse(position, local.request, local.throttleTimeMs);
    if (response == null) {
      listener.onCloseRequired(DisconnectCause.DRAINED, null);
    } else if (filters.interceptsResponse(inFlight.apiKey(position), inFlight.version(position))) {
      filters.submitResponse(
          position,
          response,
          filtered -> {
            writeScheduled(filtered);
            listener.onResponseFiltered();
            writeScheduledResponses();
          });
    } else {
      writeScheduled(response);
    }
  }

  private void writeScheduled(ByteBuf response) {
    inFlight.markResponded();
    write(response, 1);
    writeLocalResponses();
    flush();
  }

  /**
   * Creates a response on behalf of the broker.
   *
   * @param request the held request, or null for a forwarded Fetch, JoinGroup or SyncGroup request
   * @return the response, or null if there is none that clients handle transparently
   */
  private @Nullable ByteBuf createResponse(
      long position, @Nullable ByteBuf request, int throttleTimeMs) {
    var allocator = clientChannel.alloc();
    if (request != null) {
      return RejectionResponses.create(request, throttleTimeMs, allocator);
    }
    short apiKey = inFlight.apiKey(position);
    short version = inFlight.version(position);
    int correlationId = inFlight.correlationId(position);
    return apiKey == QuiesceRequestClassifier.FETCH
        ? EmptyFetchResponses.forFetch(
            version, correlationId, throttleTimeMs, inFlight.sessionId(position), allocator)
        : NotCoordinatorResponses.create(apiKey, version, correlationId, throttleTimeMs, allocator);
  }

  /** Sets the drain's throttle time in a response that a filter created. */
  private ByteBuf withThrottleTime(ByteBuf response, long position, int throttleTimeMs) {
    if (throttleTimeMs > 0) {
      var throttleWriter = new ThrottleTimeWriter();
      int bodyIndex = response.readerIndex() + Integer.BYTES;
      short apiKey = inFlight.apiKey(position);
      short version = inFlight.version(position);
      throttleWriter.start(apiKey, version, response.writerIndex() - bodyIndex, throttleTimeMs);
      try {
        throttleWriter.feed(response, bodyIndex, response.writerIndex());
      } catch (MalformedFrameException e) {
        throw new IllegalStateException("Cannot parse a locally created response", e);
      }
    }
    return response;
  }

  private LocalResponse localResponse(long position) {
    if (localResponses.isEmpty()) {
      localResponses = new TreeMap<>(); // Most connections never need one.
    }
    return localResponses.computeIfAbsent(position, _ -> new LocalResponse());
  }

  private boolean hasStatus(long position, LocalResponse.Status status) {
    var local = localResponses.get(position);
    return local != null && local.status == status;
  }

  void release() {
    localResponses.values().forEach(LocalResponse::release);
    localResponses.clear();
  }
}
