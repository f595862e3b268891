// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.forward;

import dev.sluice.proxy.protocol.ApiRegistry;
import dev.sluice.proxy.protocol.ClientIdentityParser;
import dev.sluice.proxy.protocol.FrameValidator;
import dev.sluice.proxy.protocol.LegacySaslCodec;
import dev.sluice.proxy.protocol.RemovedApiVersion;
import dev.sluice.proxy.protocol.RequestHeaderParser;
import dev.sluice.proxy.protocol.rewrite.ApiVersionsRewriter;
import dev.sluice.proxy.runtime.connection.state.ClientInfo;
import dev.sluice.proxy.runtime.connection.state.ConnectionState;
import dev.sluice.proxy.runtime.connection.state.ConnectionTimeouts;
import dev.sluice.proxy.runtime.connection.state.InFlightRequests;
import dev.sluice.proxy.runtime.memory.MemoryPurpose;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import dev.sluice.proxy.runtime.upstream.BypassLookup;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the request frame that is being read from a client. It admits the request, and chooses its
 * {@link Treatment} from the header.
 *
 * <p>One instance is reused for all requests of a connection. Not thread-safe; use only on the
 * connection's event loop.
 */
final class RequestFrameReader implements ConnectionFilters.RequestCallback {

  /** What happens to the bytes of a request. */
  private sealed interface Treatment {
    Treatment STREAM = new Stream();
    Treatment DISCARD = new Discard();

    /** They are forwarded as they arrive. */
    record Stream() implements Treatment {}

    /** They are dropped, because the connection is closing or the proxy responds by itself. */
    record Discard() implements Treatment {}

    /** The complete frame is shown to the {@link SetupStages} and then forwarded. */
    record Observe(ByteBuf frame) implements Treatment {}

    /** The complete frame goes to the filters' executor. */
    record Filter(ByteBuf frame) implements Treatment {}

    /** The complete frame is filtered on the event loop, if that is cheap. */
    record FilterInline(FrameAccumulator frame) implements Treatment {}
  }

  private final ConnectionState state;
  private final InFlightRequests inFlight;
  private final ClientInfo clientInfo;
  private final ConnectionTimeouts timeouts;
  private final FrameMemory memory;
  private final ReadController reads;
  private final ConnectionFilters filters;
  private final BrokerConnection broker;
  private final ResponseWriter responseWriter;
  private final RequestHeaderParser headerParser;

  private final LatestFetch latestFetch;
  private final WriteStallDetector writeStalls;

  /** Whether the current frame is a Fetch request, which {@link #latestFetch} copies. */
  private boolean copyingFetch;

  /**
   * Whether the client has sent a complete frame. Another protocol's zeros can look like the start
   * of a Produce request of version 0.
   */
  private boolean speaksKafka;

  /** The unread bytes of the current frame, including its length prefix. */
  private long remainingBytes;

  private Treatment treatment = Treatment.STREAM;

  /** Applies until the next request starts, which does not happen while this one is filtered. */
  private boolean acksZero;

  /** The number of {@code acks=0} requests completed since the last write. */
  private int completedAcksZero;

  private boolean clientIdentified;

  RequestFrameReader(
      ConnectionState state,
      InFlightRequests inFlight,
      ClientInfo clientInfo,
      ConnectionTimeouts timeouts,
      FrameMemory memory,
      ReadController reads,
      ConnectionFilters filters,
      BrokerConnection broker,
      ResponseWriter responseWriter,
      LatestFetch latestFetch,
      WriteStallDetector writeStalls) {
    this.state = state;
    this.inFlight = inFlight;
    this.clientInfo = clientInfo;
    this.timeouts = timeouts;
    this.memory = memory;
    this.reads = reads;
    this.filters = filters;
    this.broker = broker;
    this.responseWriter = responseWriter;
    this.latestFetch = latestFetch;
    this.writeStalls = writeStalls;
    this.headerParser = new RequestHeaderParser(state.limits().maxFrameSize());
  }

  /** Returns the unread bytes of the current frame, or zero between frames. */
  long remainingBytes() {
    return remainingBytes;
  }

  boolean isStreaming() {
    return treatment instanceof Treatment.Stream;
  }

  /** Parses the header at the given index without consuming it. */
  RequestHeaderParser.Result parseHeader(ByteBuf in, int index) {
    headerParser.setMaxFrameBytes(state.limits().maxFrameSize());
    return headerParser.parse(in, index, in.writerIndex());
  }

  /** Returns how many bytes of the frame are known to be needed to parse its header. */
  int bytesNeeded() {
    return headerParser.bytesNeeded();
  }

  /** Returns the size of the parsed request, excluding its length prefix. */
  int frameBytes() {
    return headerParser.frameBytes();
  }

  /**
   * Returns whether this is ApiVersions in an unknown version, which gets the supported versions in
   * response (KIP-511).
   */
  private boolean needsLocalResponse() {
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
    return !clientInfo.hasSentSasl()
        && LegacySaslCodec.isInitialKerberosToken(in, in.readerIndex());
  }

  /**
   * Reserves memory if the parsed request is going to be buffered. Returns false if it must wait.
   */
  private boolean tryReserveMemory() {
    // Anyone can announce a large frame. Until the login, the setup pool charges what arrives.
    if (!state.hasEverAuthenticated()) {
      return true;
    }
    long frameBytes = (long) headerParser.frameBytes() + FrameValidator.LENGTH_BYTES;

    if (filters.interceptsRequest(headerParser)) {
      return memory.tryReserve(
          MemoryPurpose.REQUEST, FrameMemory.decodedSize(headerParser.apiKey(), frameBytes));
    }
    return !state.setup().observes(headerParser)
        || memory.tryReserve(MemoryPurpose.REQUEST, FrameMemory.opaqueDecodedSize(frameBytes));
  }

  /**
   * Records the client ID and software name of the first request. Returns false if it has closed
   * the connection.
   */
  private boolean identifyClient(ByteBuf in, int index) {
    clientIdentified = true;
    clientInfo.onFirstRequest(
        headerParser,
        ClientIdentityParser.clientId(in, index, in.writerIndex()),
        needsLocalResponse()
            ? null
            : ClientIdentityParser.softwareName(in, index, in.writerIndex()));
    if (clientInfo.clientId().equals(BypassLookup.CLIENT_ID)) {
      state.close(DisconnectCause.BAD_REQUEST, "a bypass names this gateway instead of a broker");
      return false;
    }
    return true;
  }

  /**
   * Starts the parsed request, whose length prefix is at the given index. Every request is admitted
   * here.
   *
   * @return false if it must wait, or if the connection was closed
   */
  boolean tryStartFrame(ByteBuf in, int index) {
    // The reconnect barrier needs the client ID.
    if (!clientIdentified && !identifyClient(in, index)) {
      return false;
    }
    clientInfo.onRequestHeader(headerParser);
    boolean needsBroker = !needsLocalResponse();
    if (!state.setup().tryPass(headerParser, needsBroker) || (needsBroker && !tryReserveMemory())) {
      return false;
    }
    onFrameStarted(in, index);
    if (!state.interceptor().onRequest(headerParser)) {
      state.metrics().recordCompleted(1);
      treatment = Treatment.DISCARD;
    } else if (needsBroker) {
      trackForwarded();
      treatment = chooseTreatment();
    } else {
      track(true);
      responseWriter.enqueueLocalResponse(
          inFlight.nextPosition() - 1,
          ApiVersionsRewriter.unsupportedVersionResponse(
              headerParser.correlationId(), state.clientChannel().alloc()));
      treatment = Treatment.DISCARD;
    }
    memory.onFrameStarted(!(isStreaming() || treatment instanceof Treatment.Discard));
    return true;
  }

  private void onFrameStarted(ByteBuf in, int index) {
    headerParser.onFrameStarted();
    if (headerParser.isLegacySaslHandshake()) {
      LegacySaslCodec.upgradeHandshake(in, index);
    }
    short apiKey = headerParser.apiKey();
    remainingBytes = (long) headerParser.frameBytes() + FrameValidator.LENGTH_BYTES;
    acksZero = !headerParser.expectsResponse();
    reads.setWithinRequest(true);
    clientInfo.onRequest(apiKey);
    state.metrics().recordRequest(apiKey, remainingBytes);
    state.addRequestBytes(remainingBytes);
    if (speaksKafka) {
      maybeRecordRemovedApiVersion();
    }
  }

  private void trackForwarded() {
    if (acksZero) {
      broker.onAcksZeroRead();
      return;
    }
    track(false);
    if (headerParser.apiKey() == ApiKeys.FETCH.id) {
      latestFetch.start(remainingBytes);
      copyingFetch = true;
    }
  }

  private void track(boolean localResponse) {
    writeStalls.onRequest(headerParser.apiKey());
    inFlight.add(
        headerParser.apiKey(),
        headerParser.apiVersion(),
        headerParser.correlationId(),
        localResponse,
        timeouts.lastActivityNanos());
  }

  private Treatment chooseTreatment() {
    if (filters.interceptsRequest(headerParser)) {
      if (!state.hasEverAuthenticated()) {
        return new Treatment.Filter(withSaslHeader(Unpooled.buffer())); // Grows with the input.
      }
      var accumulator =
          filters.newRequestAccumulator(
              headerParser.apiKey(), headerParser.apiVersion(), remainingBytes);
      return accumulator != null
          ? new Treatment.FilterInline(accumulator)
          : new Treatment.Filter(
              withSaslHeader(
                  FrameMemory.newFilterBuffer(state.clientChannel().alloc(), remainingBytes)));
    }
    return state.setup().observes(headerParser)
        ? new Treatment.Observe(withSaslHeader(Unpooled.buffer()))
        : Treatment.STREAM;
  }

  /** Turns a SASL token that the client sends without a request header into a request. */
  private ByteBuf withSaslHeader(ByteBuf frame) {
    if (headerParser.isSaslToken()) {
      LegacySaslCodec.writeRequestHeader(frame, headerParser);
    }
    return frame;
  }

  private void maybeRecordRemovedApiVersion() {
    var removed = RemovedApiVersion.find(headerParser.apiKey(), headerParser.apiVersion());
    if (removed == null) {
      return;
    }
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
    if (copyingFetch) {
      latestFetch.append(in, index, count); // First, because it may change the bytes.
    }
    switch (treatment) {
      case Treatment.Stream _, Treatment.Discard _ -> {}
      case Treatment.Observe(var frame) -> frame.writeBytes(in, index, count);
      case Treatment.Filter(var frame) -> frame.writeBytes(in, index, count);
      case Treatment.FilterInline(var frame) -> frame.append(in, index, count);
    }
    remainingBytes -= count;
    if (remainingBytes == 0) {
      reads.setWithinRequest(false);
      completeFrame();
    }
  }

  private void completeFrame() {
    if (!speaksKafka) {
      speaksKafka = true;
      maybeRecordRemovedApiVersion();
    }
    if (copyingFetch) {
      copyingFetch = false;
      latestFetch.complete();
    }
    var completed = treatment;
    if (!isStreaming()) {
      treatment = Treatment.DISCARD; // The frame gets a new owner.
    }
    switch (completed) {
      case Treatment.Stream _ -> completedAcksZero += acksZero ? 1 : 0;
      case Treatment.Discard _ -> {}
      case Treatment.Observe(var frame) -> onForward(frame, 0);
      case Treatment.Filter(var frame) -> filters.submitRequest(frame, acksZero, this);
      case Treatment.FilterInline(var frame) -> filters.filterRequest(frame.take(), acksZero, this);
    }
  }

  @Override
  public void onForward(ByteBuf request, long attachmentBytes) {
    if (state
        .setup()
        .answers(request.getShort(request.readerIndex() + FrameValidator.LENGTH_BYTES))) {
      answerLocally(request);
      return;
    }
    if (!state.setup().onRequest(request)) {
      request.release();
      return;
    }
    var onWritten =
        memory.holdUntilForwarded(
            request.readableBytes(), inFlight.nextPosition() - 1, attachmentBytes);
    broker.forward(request, acksZero ? 1 : 0);
    broker.afterWrites(onWritten);
  }

  private void answerLocally(ByteBuf request) {
    long position = inFlight.nextPosition() - 1;
    memory.holdUntilResponded(position, request.readableBytes());
    inFlight.markLocalResponse(position);
    try {
      state
          .setup()
          .answer(
              request,
              (response, afterwards) ->
                  responseWriter.respondAsBroker(position, response, afterwards));
    } finally {
      request.release();
    }
  }

  @Override
  public void onShortCircuit(long position, ByteBuf response) {
    if (acksZero) {
      memory.releaseCurrent();
      broker.onAcksZeroDropped();
    } else {
      memory.holdUntilResponded(position, response.readableBytes());
      inFlight.markLocalResponse(position);
      responseWriter.enqueueLocalResponse(
          position, responseWriter.maybeTranslateSasl(position, response));
    }
  }

  /** Writes bytes to the broker. They must include the ends of all requests completed so far. */
  void forward(ByteBuf bytes) {
    int completed = completedAcksZero;
    completedAcksZero = 0;
    broker.forward(bytes, completed);
  }

  void release() {
    switch (treatment) {
      case Treatment.Stream _, Treatment.Discard _ -> {}
      case Treatment.Observe(var frame) -> frame.release();
      case Treatment.Filter(var frame) -> frame.release();
      case Treatment.FilterInline(var frame) -> frame.release();
    }
    treatment = Treatment.DISCARD;
  }
}
