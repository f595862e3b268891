package dev.sluice.proxy;

import dev.sluice.protocol.ApiRegistry;
import dev.sluice.protocol.ApiVersionsRewriter;
import dev.sluice.protocol.ClientIdentityParser;
import dev.sluice.protocol.FetchRequestParser;
import dev.sluice.protocol.FrameValidator;
import dev.sluice.protocol.RequestHeaderParser;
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

  private static final int NO_POLL = -1;

  private static final int FIRST_HELD_BYTES = 4 * 1024;

  private final ClientConnection connection;
  private RequestHeaderParser peek;

  /** Created lazily, because producers never fetch. */
  private @Nullable FetchRequestParser fetch;

  /** The unread bytes of the current frame, including its length prefix. */
  private long left;

  /** Whether bytes are forwarded to the broker as they arrive. */
  private boolean forwarding = true;

  private boolean oneWay;

  /** The number of {@code acks=0} requests completed since the last write. */
  private int oneWayEnds;

  private ConnectionQuiescer.Verdict verdict = ConnectionQuiescer.Verdict.FORWARD;

  /** The maximum wait of the current fetch, or {@link #NO_POLL}. */
  private int maxWaitMillis = NO_POLL;

  private boolean introduced;

  /** The frame so far, if it is needed for filters or a local response. */
  private @Nullable ByteBuf held;

  private boolean filtering;

  RequestFrameReader(ClientConnection connection, int maxFrameSize) {
    this.connection = connection;
    this.peek = new RequestHeaderParser(maxFrameSize);
  }

  void limit(int maxFrameSize) {
    peek = new RequestHeaderParser(maxFrameSize);
  }

  /** Returns the unread bytes of the current frame, or zero between frames. */
  long left() {
    return left;
  }

  boolean isForwarded() {
    return forwarding;
  }

  /** Parses the header at the given index without consuming it. */
  RequestHeaderParser.Outcome peek(ByteBuf in, int at) {
    return peek.peek(in, at, in.writerIndex());
  }

  /** Returns how many bytes of the frame are known to be needed to parse its header. */
  int bytesNeeded() {
    return peek.bytesNeeded();
  }

  short apiKey() {
    return peek.apiKey();
  }

  short apiVersion() {
    return peek.apiVersion();
  }

  /**
   * Returns whether this is ApiVersions in an unknown version, which gets the supported versions in
   * response (KIP-511).
   */
  boolean isAnsweredHere() {
    return !ApiRegistry.known(peek.apiKey(), peek.apiVersion());
  }

  /** Determines the action for the parsed request and returns false if it is deferred. */
  boolean isAdmitted(ByteBuf in, int at) {
    short key = peek.apiKey();
    maxWaitMillis = NO_POLL;
    boolean acknowledging = false;
    if (key == RequestClassifier.FETCH
        || (key == RequestClassifier.SHARE_FETCH && connection.quiet().isHosted())) {
      if (fetch == null) {
        fetch = new FetchRequestParser();
      }
      if (fetch.peek(in, at, in.writerIndex()) == RequestHeaderParser.Outcome.PEEKED) {
        maxWaitMillis = fetch.maxWaitMillis();
        acknowledging = fetch.mayAcknowledge();
      }
    }
    if (!introduced) {
      introduced = true;
      connection
          .introduction()
          .introduce(
              ClientIdentityParser.clientId(in, at, in.writerIndex()),
              isAnsweredHere() ? null : ClientIdentityParser.software(in, at, in.writerIndex()));
    }
    verdict = connection.quiet().admit(peek, maxWaitMillis, acknowledging);
    return verdict != ConnectionQuiescer.Verdict.PARK;
  }

  /** Starts consuming the admitted request. */
  void begin() {
    left = (long) peek.frameBytes() + FrameValidator.LENGTH_BYTES;
    short key = peek.apiKey();
    var inFlight = connection.inFlight();
    connection.generation().meters().asked(key, left);
    boolean here = isAnsweredHere();
    boolean toBroker = !here && verdict == ConnectionQuiescer.Verdict.FORWARD;
    boolean decides = !here && verdict != ConnectionQuiescer.Verdict.DISCARD;
    filtering = decides && connection.filtering().wantsRequest(peek);
    forwarding = toBroker && !filtering;
    oneWay = toBroker && !peek.answered();
    if (verdict == ConnectionQuiescer.Verdict.DISCARD) {
      connection.generation().meters().finished(1);
    } else if (oneWay) {
      connection.brokerSide().oneWayAsked();
    } else {
      inFlight.ask(key, peek.apiVersion(), peek.correlationId(), !toBroker, connection.movedAt());
      if (maxWaitMillis != NO_POLL && fetch != null) {
        inFlight.notePoll(maxWaitMillis, fetch.sessionId());
      }
    }
    if (filtering) {
      held = Unpooled.buffer((int) Math.min(left, FIRST_HELD_BYTES));
      if (!oneWay) {
        connection.filtering().expect();
      }
    } else if (verdict == ConnectionQuiescer.Verdict.HOLD) {
      held = connection.client().alloc().buffer((int) Math.min(left, FIRST_HELD_BYTES));
    } else if (here && verdict == ConnectionQuiescer.Verdict.FORWARD) {
      connection
          .clientSide()
          .answerItself(
              ApiVersionsRewriter.unsupported(peek.correlationId(), connection.client().alloc()));
    }
  }

  /** Consumes the next bytes, and completes the frame if they are its last. */
  void take(ByteBuf in, int at, int count) {
    if (held != null) {
      held.writeBytes(in, at, count);
    }
    left -= count;
    if (left == 0) {
      end();
    }
  }

  private void end() {
    if (held != null) {
      var whole = held;
      held = null;
      if (filtering) {
        filter(whole);
      } else {
        connection.clientSide().held(whole);
      }
    }
    if (oneWay) {
      oneWay = false;
      oneWayEnds++;
    }
  }

  private void filter(ByteBuf whole) {
    var fate =
        verdict == ConnectionQuiescer.Verdict.HOLD
            ? ConnectionFilters.Fate.HELD
            : oneWay ? ConnectionFilters.Fate.ONE_WAY : ConnectionFilters.Fate.FORWARDED;
    oneWay = false;
    filtering = false;
    connection.filtering().request(whole, fate);
  }

  /** Writes bytes to the broker. They must include the ends of all requests completed so far. */
  void send(ByteBuf bytes) {
    int ends = oneWayEnds;
    oneWayEnds = 0;
    connection.brokerSide().forward(bytes, ends);
  }

  void release() {
    if (held != null) {
      held.release();
      held = null;
    }
  }
}
