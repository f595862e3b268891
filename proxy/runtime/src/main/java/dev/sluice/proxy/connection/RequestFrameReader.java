package dev.sluice.proxy.connection;

import dev.sluice.protocol.ApiRegistry;
import dev.sluice.protocol.ClientIdentityParser;
import dev.sluice.protocol.FetchRequestParser;
import dev.sluice.protocol.FrameValidator;
import dev.sluice.protocol.LegacySaslCodec;
import dev.sluice.protocol.RemovedApiVersion;
import dev.sluice.protocol.RequestHeaderParser;
import dev.sluice.protocol.rewrite.ApiVersionsRewriter;
import dev.sluice.proxy.connection.TrafficInterceptor.RequestAction;
import dev.sluice.proxy.memory.MemoryPurpose;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the request frame that is being read from a client. Depending on its header, the frame is
 * streamed to the broker, buffered for filters or a local response, or discarded.
 *
 * <p>One instance is reused for all requests of a connection. Not thread-safe; use only on the
 * connection's event loop.
 */
final class RequestFrameReader implements ConnectionFilters.RequestCallback {

  private static final int NOT_A_FETCH = -1;

  private static final int INITIAL_BUFFER_BYTES = 4 * 1024;

  /** The handling of a request after it has passed the filters. */
  private enum Disposition {
    FORWARD,
    FORWARD_ACKS_ZERO,
    /** The connection is quiescing, and the proxy responds instead of the broker. */
    RESPOND_LOCALLY
  }

  private final ConnectionState state;
  private final InFlightRequests inFlight;
  private final ClientInfo clientInfo;
  private final ClientAuthentication authentication;
  private final ConnectionTimeouts timeouts;
  private final FrameMemory memory;
  private final ReadController reads;
  private final ConnectionFilters filters;
  private final BrokerConnection broker;
  private final ResponseWriter responseWriter;
  private final RequestHeaderParser headerParser;

  /** Created lazily, because producers never fetch. */
  private @Nullable FetchRequestParser fetchParser;

  /** The unread bytes of the current frame, including its length prefix. */
  private long remainingBytes;

  /** Whether bytes are forwarded to the broker as they arrive. */
  private boolean streaming = true;

  private boolean acksZero;

  /** The number of {@code acks=0} requests completed since the last write. */
  private int completedAcksZero;

  private RequestAction action = RequestAction.FORWARD;

  /** The maximum wait of the current fetch, or {@link #NOT_A_FETCH}. */
  private int maxWaitMs = NOT_A_FETCH;

  private boolean clientIdentified;

  /** The frame so far, if it is needed for filters, a local response or authentication. */
  private @Nullable ByteBuf buffer;

  /** Takes the place of {@link #buffer} if the frame may be filtered inline. */
  private @Nullable FrameAccumulator accumulator;

  private boolean filtering;

  /** Applies to the request being filtered. No other request starts meanwhile. */
  private Disposition disposition = Disposition.FORWARD;

  RequestFrameReader(
      ConnectionState state,
      InFlightRequests inFlight,
      ClientInfo clientInfo,
      ClientAuthentication authentication,
      ConnectionTimeouts timeouts,
      FrameMemory memory,
      ReadController reads,
      ConnectionFilters filters,
      BrokerConnection broker,
      ResponseWriter responseWriter) {
    this.state = state;
    this.inFlight = inFlight;
    this.clientInfo = clientInfo;
    this.authentication = authentication;
    this.timeouts = timeouts;
    this.memory = memory;
    this.reads = reads;
    this.filters = filters;
    this.broker = broker;
    this.responseWriter = responseWriter;
    this.headerParser = new RequestHeaderParser(state.limits().maxFrameSize());
  }

  void setMaxFrameSize(int maxFrameSize) {
    headerParser.setMaxFrameBytes(maxFrameSize);
  }

  /** Returns the unread bytes of the current frame, or zero between frames. */
  long remainingBytes() {
    return remainingBytes;
  }

  boolean isStreaming() {
    return streaming;
  }

  /** Parses the header at the given index without consuming it. */
  RequestHeaderParser.Result parseHeader(ByteBuf in, int index) {
    return headerParser.parse(in, index, in.writerIndex());
  }

  /** Returns how many bytes of the frame are known to be needed to parse its header. */
  int bytesNeeded() {
    return headerParser.bytesNeeded();
  }

  short apiKey() {
    return headerParser.apiKey();
  }

  /** Returns the size of the parsed request, excluding its length prefix. */
  int frameBytes() {
    return headerParser.frameBytes();
  }

  short apiVersion() {
    return headerParser.apiVersion();
  }

  /**
   * Returns whether this is ApiVersions in an unknown version, which gets the supported versions in
   * response (KIP-511).
   */
  boolean needsLocalResponse() {
    return !ApiRegistry.isVersionSupported(headerParser.apiKey(), headerParser.apiVersion());
  }

  /** Returns why the parsed request must not be forwarded, or null if it may be. */
  @Nullable String withheldVersionError() {
    short apiKey = headerParser.apiKey();
    if (ApiRegistry.isDecodable(apiKey, headerParser.apiVersion()) || needsLocalResponse()) {
      return null;
    }
    return state
        .context()
        .filters()
        .filterRequiringDecoding(apiKey)
        .map(
            filter ->
                "%s version %d is not allowed, because filter '%s' can only decode version %d and later. Upgrade the client, or configure it for a newer Kafka version."
                    .formatted(
                        ApiRegistry.name(apiKey),
                        headerParser.apiVersion(),
                        filter,
                        ApiRegistry.minDecodableVersion(apiKey)))
        .orElse(null);
  }

  /** Returns whether the input is a Kerberos token from a client that sent no SaslHandshake. */
  boolean lacksSaslHandshake(ByteBuf in) {
    return !clientInfo.hasAuthenticated()
        && LegacySaslCodec.isInitialKerberosToken(in, in.readerIndex());
  }

  /** Reserves memory if the parsed request may be buffered. Returns false if it must wait. */
  boolean tryReserveMemory() {
    long frameBytes = (long) headerParser.frameBytes() + FrameValidator.LENGTH_BYTES;
    var purpose = state.isAuthenticated() ? MemoryPurpose.REQUEST : MemoryPurpose.AUTHENTICATION;
    if (filters.interceptsRequest(headerParser)) {
      return memory.tryReserve(purpose, FrameMemory.decodedSize(headerParser.apiKey(), frameBytes));
    }
    if (authentication.observes(headerParser)) {
      return memory.tryReserve(purpose, FrameMemory.opaqueDecodedSize(frameBytes));
    }
    // A drain may keep the request in order to respond to it.
    return !state.isIntercepted() || memory.tryReserve(purpose, frameBytes);
  }

  /** Records the client ID and software name if the parsed request is the connection's first. */
  void maybeIdentifyClient(ByteBuf in, int index) {
    if (!clientIdentified) {
      clientIdentified = true;
      clientInfo.onFirstRequest(
          headerParser,
          ClientIdentityParser.clientId(in, index, in.writerIndex()),
          needsLocalResponse()
              ? null
              : ClientIdentityParser.softwareName(in, index, in.writerIndex()));
    }
  }

  /** Determines the action for the parsed request and returns false if it is deferred. */
  boolean tryAdmit(ByteBuf in, int index) {
    short apiKey = headerParser.apiKey();
    maxWaitMs = NOT_A_FETCH;
    boolean acknowledging = false;
    if (apiKey == QuiesceRequestClassifier.FETCH
        || (apiKey == QuiesceRequestClassifier.SHARE_FETCH && state.isIntercepted())) {
      if (fetchParser == null) {
        fetchParser = new FetchRequestParser();
      }
      if (fetchParser.parse(in, index, in.writerIndex()) == RequestHeaderParser.Result.PARSED) {
        maxWaitMs = fetchParser.maxWaitMs();
        acknowledging = fetchParser.mayAcknowledge();
      }
    }
    clientInfo.onRequest(apiKey);
    action = state.interceptor().onRequestHeader(headerParser, maxWaitMs, acknowledging);
    return action != RequestAction.DEFER;
  }

  /** Starts consuming the admitted request, whose length prefix is at the given index. */
  void startFrame(ByteBuf in, int index) {
    headerParser.onFrameStarted();
    if (headerParser.isLegacySaslHandshake()) {
      LegacySaslCodec.upgradeHandshake(in, index);
    }
    remainingBytes = (long) headerParser.frameBytes() + FrameValidator.LENGTH_BYTES;
    reads.setWithinRequest(true);
    short apiKey = headerParser.apiKey();
    state.metrics().recordRequest(apiKey, remainingBytes);
    state.addRequestBytes(remainingBytes);
    var removed = RemovedApiVersion.find(apiKey, headerParser.apiVersion());
    if (removed != null) {
      recordRemovedApiVersion(removed);
    }
    boolean localResponse = needsLocalResponse();
    boolean toBroker = !localResponse && action == RequestAction.FORWARD;
    boolean filterable = !localResponse && action != RequestAction.DISCARD;
    filtering = filterable && filters.interceptsRequest(headerParser);
    streaming = toBroker && !filtering;
    acksZero = toBroker && !headerParser.expectsResponse();
    if (action == RequestAction.DISCARD) {
      state.metrics().recordCompleted(1);
    } else if (acksZero) {
      broker.onAcksZeroRead();
    } else {
      inFlight.add(
          apiKey,
          headerParser.apiVersion(),
          headerParser.correlationId(),
          !toBroker,
          timeouts.lastActivityNanos());
      if (maxWaitMs != NOT_A_FETCH && fetchParser != null) {
        inFlight.recordFetch(maxWaitMs, fetchParser.sessionId());
      }
    }
    if (filtering) {
      if (toBroker) {
        accumulator =
            filters.newRequestAccumulator(apiKey, headerParser.apiVersion(), remainingBytes);
      }
      if (accumulator == null) {
        buffer = FrameMemory.newFilterBuffer(state.clientChannel().alloc(), remainingBytes);
      }
      if (!acksZero) {
        filters.expectRequest();
      }
    } else if (action == RequestAction.RESPOND_LOCALLY) {
      buffer =
          state
              .clientChannel()
              .alloc()
              .buffer((int) Math.min(remainingBytes, INITIAL_BUFFER_BYTES));
    } else if (localResponse && action == RequestAction.FORWARD) {
      responseWriter.enqueueLocalResponse(
          ApiVersionsRewriter.unsupportedVersionResponse(
              headerParser.correlationId(), state.clientChannel().alloc()));
    }
    if (streaming && authentication.observes(headerParser)) {
      streaming = false;
      buffer = Unpooled.buffer();
    }
    if (headerParser.isSaslToken() && (toBroker || filtering) && buffer != null) {
      LegacySaslCodec.writeRequestHeader(buffer, headerParser);
    }
    memory.onFrameStarted(buffer != null || accumulator != null);
  }

  private void recordRemovedApiVersion(RemovedApiVersion removed) {
    state.metrics().recordRemovedApiRequest(removed);
    if (clientInfo.addRemovedApiVersion(removed)) {
      var context = state.context();
      context
          .removedApiLogger()
          .maybeLog(
              context.name(),
              state.remoteAddress(),
              clientInfo.clientId(),
              clientInfo.identity(),
              removed);
    }
  }

  /** Consumes the next bytes, and completes the frame if they are its last. */
  void consume(ByteBuf in, int index, int count) {
    if (buffer != null) {
      buffer.writeBytes(in, index, count);
    } else if (accumulator != null) {
      accumulator.append(in, index, count);
    }
    remainingBytes -= count;
    if (remainingBytes == 0) {
      reads.setWithinRequest(false);
      completeFrame();
    }
  }

  private void completeFrame() {
    if (accumulator != null) {
      var frame = accumulator.take();
      accumulator = null;
      startFiltering();
      filters.filterRequest(frame, disposition == Disposition.FORWARD_ACKS_ZERO, this);
    } else if (buffer != null) {
      var frame = buffer;
      buffer = null;
      if (filtering) {
        startFiltering();
        filters.submitRequest(frame, disposition == Disposition.FORWARD_ACKS_ZERO, this);
      } else if (action == RequestAction.FORWARD) {
        observeAndForward(frame, 0);
      } else {
        holdRequest(frame);
      }
    }
    if (acksZero) {
      acksZero = false;
      completedAcksZero++;
    }
  }

  private void observeAndForward(ByteBuf request, long attachmentBytes) {
    if (authentication.onRequest(request)) {
      forwardBuffered(request, 0, attachmentBytes);
    } else {
      request.release();
    }
  }

  private void startFiltering() {
    disposition =
        action == RequestAction.RESPOND_LOCALLY
            ? Disposition.RESPOND_LOCALLY
            : acksZero ? Disposition.FORWARD_ACKS_ZERO : Disposition.FORWARD;
    acksZero = false;
    filtering = false;
  }

  @Override
  public void onForward(ByteBuf request, long attachmentBytes) {
    switch (disposition) {
      case FORWARD -> observeAndForward(request, attachmentBytes);
      case FORWARD_ACKS_ZERO -> forwardBuffered(request, 1, 0);
      case RESPOND_LOCALLY -> holdRequest(request);
    }
  }

  private void forwardBuffered(ByteBuf request, int completedAcksZero, long attachmentBytes) {
    var onWritten =
        memory.holdUntilForwarded(
            request.readableBytes(), inFlight.nextPosition() - 1, attachmentBytes);
    broker.forward(request, completedAcksZero);
    broker.afterWrites(onWritten);
  }

  private void holdRequest(ByteBuf request) {
    long position = inFlight.nextPosition() - 1;
    if (inFlight.isResponded(position)) {
      memory.releaseCurrent();
    } else {
      memory.holdUntilResponded(position, request.capacity());
    }
    responseWriter.holdRequest(request);
  }

  @Override
  public void onShortCircuit(long position, ByteBuf response) {
    if (disposition == Disposition.FORWARD_ACKS_ZERO) {
      memory.releaseCurrent();
    } else {
      memory.holdUntilResponded(position, response.readableBytes());
    }
    switch (disposition) {
      case FORWARD -> responseWriter.enqueueFilterResponse(position, response);
      case FORWARD_ACKS_ZERO -> broker.onAcksZeroDropped();
      case RESPOND_LOCALLY -> responseWriter.holdFilterResponse(position, response);
    }
  }

  @Override
  public void onFilteringComplete() {
    responseWriter.writeScheduledResponses();
  }

  /** Writes bytes to the broker. They must include the ends of all requests completed so far. */
  void forward(ByteBuf bytes) {
    int completed = completedAcksZero;
    completedAcksZero = 0;
    broker.forward(bytes, completed);
  }

  void release() {
    if (accumulator != null) {
      accumulator.release();
      accumulator = null;
    }
    if (buffer != null) {
      buffer.release();
      buffer = null;
    }
  }
}
