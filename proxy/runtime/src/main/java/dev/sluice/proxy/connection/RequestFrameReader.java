package dev.sluice.proxy.connection;

import dev.sluice.protocol.ApiRegistry;
import dev.sluice.protocol.ClientIdentityParser;
import dev.sluice.protocol.FetchRequestParser;
import dev.sluice.protocol.FrameValidator;
import dev.sluice.protocol.RequestHeaderParser;
import dev.sluice.protocol.rewrite.ApiVersionsRewriter;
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
final class RequestFrameReader {

  private static final int NOT_A_FETCH = -1;

  private static final int INITIAL_BUFFER_BYTES = 4 * 1024;

  private final ClientConnection connection;
  private RequestHeaderParser headerParser;

  /** Created lazily, because producers never fetch. */
  private @Nullable FetchRequestParser fetchParser;

  /** The unread bytes of the current frame, including its length prefix. */
  private long remainingBytes;

  /** Whether bytes are forwarded to the broker as they arrive. */
  private boolean streaming = true;

  private boolean acksZero;

  /** The number of {@code acks=0} requests completed since the last write. */
  private int completedAcksZero;

  private ConnectionQuiescer.RequestAction action = ConnectionQuiescer.RequestAction.FORWARD;

  /** The maximum wait of the current fetch, or {@link #NOT_A_FETCH}. */
  private int maxWaitMs = NOT_A_FETCH;

  private boolean clientIdentified;

  /** The frame so far, if it is needed for filters or a local response. */
  private @Nullable ByteBuf buffer;

  private boolean filtering;

  RequestFrameReader(ClientConnection connection, int maxFrameSize) {
    this.connection = connection;
    this.headerParser = new RequestHeaderParser(maxFrameSize);
  }

  void setMaxFrameSize(int maxFrameSize) {
    headerParser = new RequestHeaderParser(maxFrameSize);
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

  /** Determines the action for the parsed request and returns false if it is deferred. */
  boolean tryAdmit(ByteBuf in, int index) {
    short apiKey = headerParser.apiKey();
    maxWaitMs = NOT_A_FETCH;
    boolean acknowledging = false;
    if (apiKey == RequestClassifier.FETCH
        || (apiKey == RequestClassifier.SHARE_FETCH
            && connection.generationSwitch().hasQuiescer())) {
      if (fetchParser == null) {
        fetchParser = new FetchRequestParser();
      }
      if (fetchParser.parse(in, index, in.writerIndex()) == RequestHeaderParser.Result.PARSED) {
        maxWaitMs = fetchParser.maxWaitMs();
        acknowledging = fetchParser.mayAcknowledge();
      }
    }
    if (!clientIdentified) {
      clientIdentified = true;
      connection
          .clientInfo()
          .setIdentity(
              ClientIdentityParser.clientId(in, index, in.writerIndex()),
              needsLocalResponse()
                  ? null
                  : ClientIdentityParser.softwareName(in, index, in.writerIndex()));
    }
    action = connection.generationSwitch().onRequestHeader(headerParser, maxWaitMs, acknowledging);
    return action != ConnectionQuiescer.RequestAction.DEFER;
  }

  /** Starts consuming the admitted request. */
  void startFrame() {
    remainingBytes = (long) headerParser.frameBytes() + FrameValidator.LENGTH_BYTES;
    short apiKey = headerParser.apiKey();
    var inFlight = connection.inFlight();
    connection.generation().metrics().recordRequest(apiKey, remainingBytes);
    boolean localResponse = needsLocalResponse();
    boolean toBroker = !localResponse && action == ConnectionQuiescer.RequestAction.FORWARD;
    boolean filterable = !localResponse && action != ConnectionQuiescer.RequestAction.DISCARD;
    filtering = filterable && connection.filters().interceptsRequest(headerParser);
    streaming = toBroker && !filtering;
    acksZero = toBroker && !headerParser.expectsResponse();
    if (action == ConnectionQuiescer.RequestAction.DISCARD) {
      connection.generation().metrics().recordCompleted(1);
    } else if (acksZero) {
      connection.brokerConnection().onAcksZeroRead();
    } else {
      inFlight.add(
          apiKey,
          headerParser.apiVersion(),
          headerParser.correlationId(),
          !toBroker,
          connection.lastActivityNanos());
      if (maxWaitMs != NOT_A_FETCH && fetchParser != null) {
        inFlight.recordFetch(maxWaitMs, fetchParser.sessionId());
      }
    }
    if (filtering) {
      buffer = Unpooled.buffer((int) Math.min(remainingBytes, INITIAL_BUFFER_BYTES));
      if (!acksZero) {
        connection.filters().expectRequest();
      }
    } else if (action == ConnectionQuiescer.RequestAction.RESPOND_LOCALLY) {
      buffer =
          connection
              .clientChannel()
              .alloc()
              .buffer((int) Math.min(remainingBytes, INITIAL_BUFFER_BYTES));
    } else if (localResponse && action == ConnectionQuiescer.RequestAction.FORWARD) {
      connection
          .responseWriter()
          .enqueueLocalResponse(
              ApiVersionsRewriter.unsupportedVersionResponse(
                  headerParser.correlationId(), connection.clientChannel().alloc()));
    }
  }

  /** Consumes the next bytes, and completes the frame if they are its last. */
  void consume(ByteBuf in, int index, int count) {
    if (buffer != null) {
      buffer.writeBytes(in, index, count);
    }
    remainingBytes -= count;
    if (remainingBytes == 0) {
      completeFrame();
    }
  }

  private void completeFrame() {
    if (buffer != null) {
      var frame = buffer;
      buffer = null;
      if (filtering) {
        filter(frame);
      } else {
        connection.responseWriter().holdRequest(frame);
      }
    }
    if (acksZero) {
      acksZero = false;
      completedAcksZero++;
    }
  }

  private void filter(ByteBuf frame) {
    var disposition =
        action == ConnectionQuiescer.RequestAction.RESPOND_LOCALLY
            ? ConnectionFilters.Disposition.RESPOND_LOCALLY
            : acksZero
                ? ConnectionFilters.Disposition.FORWARD_ACKS_ZERO
                : ConnectionFilters.Disposition.FORWARD;
    acksZero = false;
    filtering = false;
    connection.filters().submitRequest(frame, disposition);
  }

  /** Writes bytes to the broker. They must include the ends of all requests completed so far. */
  void forward(ByteBuf bytes) {
    int completed = completedAcksZero;
    completedAcksZero = 0;
    connection.brokerConnection().forward(bytes, completed);
  }

  void release() {
    if (buffer != null) {
      buffer.release();
      buffer = null;
    }
  }
}
