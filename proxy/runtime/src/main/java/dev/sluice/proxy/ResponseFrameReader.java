package dev.sluice.proxy;

import dev.sluice.protocol.ApiRegistry;
import dev.sluice.protocol.ApiVersionsRewriter;
import dev.sluice.protocol.DecodeMode;
import dev.sluice.protocol.FrameValidator;
import dev.sluice.protocol.MalformedFrameException;
import dev.sluice.protocol.NodeEndpointsRewriter;
import dev.sluice.protocol.ThrottleTimeWriter;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the response frame that is being read from a broker. The matching request determines
 * whether the frame is streamed unchanged, streamed with its trailing endpoints rewritten, buffered
 * for rewriting or filters, or dropped.
 *
 * <p>One instance is reused for all responses of an upstream connection. Not thread-safe; use only
 * on the connection's event loop.
 */
final class ResponseFrameReader {

  /** The size of the length prefix and correlation ID, which are needed to start a frame. */
  static final int HEADER_BYTES = FrameValidator.LENGTH_BYTES + FrameValidator.SHORTEST_RESPONSE;

  private static final int FIRST_COLLECTED_BYTES = 64 * 1024;

  private static final long NONE = -1;

  private final ClientConnection connection;
  private Generation generation;

  /** Created lazily, because many connections never need it. */
  private @Nullable NodeEndpointsRewriter skim;

  /** Non-null if the current response throttles the client. */
  private @Nullable ThrottleTimeWriter stamp;

  /** The position of the matching request. */
  private long position = NONE;

  private short key;
  private short version;
  private DecodeMode treatment = DecodeMode.OPAQUE;

  private long left;

  /** The bytes of the length prefix that have not been consumed. */
  private int lengthAhead;

  /** The frame so far, including its length prefix, if it is being buffered. */
  private @Nullable ByteBuf collected;

  /** A complete frame to send instead of the current one. */
  private @Nullable ByteBuf replacement;

  /** Whether the client has already received a local response to this request. */
  private boolean dropping;

  private boolean filtered;

  /** The number of responses completed since the last write. */
  private int answers;

  ResponseFrameReader(ClientConnection connection, Generation generation) {
    this.connection = connection;
    this.generation = generation;
  }

  /** Replaces the generation. Only responses that will be dropped may be outstanding. */
  void serve(Generation next) {
    abandonSkim();
    generation = next;
  }

  /** Returns the unread bytes of the current frame, or zero between frames. */
  long left() {
    return left;
  }

  /** Starts a frame at a complete header. Returns false if the header is invalid or unexpected. */
  boolean begin(ByteBuf in, int at) throws MalformedFrameException {
    int bodyBytes = in.getInt(at);
    var inFlight = connection.inFlight();
    if (!FrameValidator.responseLength(bodyBytes, generation.limits().maxFrameSize())
        || !inFlight.awaitsResponse()
        || in.getInt(at + FrameValidator.LENGTH_BYTES)
            != inFlight.correlationId(inFlight.duePosition())) {
      return false;
    }
    left = (long) bodyBytes + FrameValidator.LENGTH_BYTES;
    position = inFlight.duePosition();
    key = inFlight.apiKey(position);
    version = inFlight.version(position);
    inFlight.receive();
    lengthAhead = FrameValidator.LENGTH_BYTES;
    int throttle = connection.quiet().responseCame(position, key, version);
    dropping = throttle == ConnectionQuiescer.DROP;
    treatment = dropping ? DecodeMode.OPAQUE : ApiRegistry.responseTreatment(key, version);
    stamp = throttle > 0 ? new ThrottleTimeWriter() : null;
    if (stamp != null) {
      stamp.begin(key, version, bodyBytes, throttle);
    }
    filtered = !dropping && connection.filtering().wantsResponse(key, version);
    if (filtered) {
      collected = Unpooled.buffer((int) Math.min(left, FIRST_COLLECTED_BYTES));
      return true;
    }
    switch (treatment) {
      case OPAQUE -> {}
      case DECODED -> collected = collector((int) Math.min(left, FIRST_COLLECTED_BYTES));
      case SKIMMED -> beginSkimming(in, at, bodyBytes);
    }
    return true;
  }

  /** Returns why {@link #begin} rejected a header, and counts an oversized frame in the metrics. */
  String unlike(ByteBuf in, int at) {
    var inFlight = connection.inFlight();
    int maxFrameSize = generation.limits().maxFrameSize();
    int frameBytes = in.getInt(at);
    if (!FrameValidator.responseLength(frameBytes, maxFrameSize)) {
      if (FrameValidator.isResponseOverBound(in, at, in.writerIndex(), maxFrameSize)) {
        generation.meters().reached(LimitType.MAX_FRAME_SIZE);
      }
      return FrameValidator.unlikeResponse(in, at, in.writerIndex(), maxFrameSize);
    }
    if (!inFlight.awaitsResponse()) {
      return "expected no response, found one of " + frameBytes + " bytes: nothing was asked";
    }
    return "expected a response to "
        + ApiRegistry.name(inFlight.apiKey(inFlight.duePosition()))
        + " with correlation id "
        + inFlight.correlationId(inFlight.duePosition())
        + ", found "
        + in.getInt(at + FrameValidator.LENGTH_BYTES)
        + "; check that the upstream is a Kafka broker's listener";
  }

  /**
   * Starts scanning for endpoints. A fully received frame may change its length; a streamed one may
   * not, because its length prefix is sent first.
   */
  private void beginSkimming(ByteBuf in, int at, int bodyBytes) throws MalformedFrameException {
    boolean whole = in.writerIndex() - at >= left;
    skim().begin(key, version, bodyBytes, !whole);
    if (!whole) {
      return;
    }
    treatment = DecodeMode.OPAQUE;
    int body = at + FrameValidator.LENGTH_BYTES;
    stamp(in, body, body + bodyBytes);
    replacement = skimmed(in, body, bodyBytes);
  }

  private NodeEndpointsRewriter skim() {
    if (skim == null) {
      skim = generation.skim(connection.gateway(), connection.client().alloc());
    }
    return skim;
  }

  /** Returns a copy of a complete response with rewritten endpoints, or null if it has none. */
  private @Nullable ByteBuf skimmed(ByteBuf in, int body, int bodyBytes)
      throws MalformedFrameException {
    var walk = skim();
    int plain = walk.feed(in, body, body + bodyBytes);
    var tail = walk.takeTail();
    if (tail == null) {
      return null;
    }
    var whole =
        collector(FrameValidator.LENGTH_BYTES + plain + tail.readableBytes())
            .writeInt(bodyBytes + walk.lengthChange())
            .writeBytes(in, body, plain)
            .writeBytes(tail);
    tail.release();
    return whole;
  }

  private ByteBuf collector(int firstBytes) {
    return connection.client().alloc().buffer(firstBytes);
  }

  /** Consumes the next bytes and returns how many of them can be forwarded unchanged. */
  int take(ByteBuf in, int at, int count) throws MalformedFrameException {
    left -= count;
    int length = lengthAhead;
    lengthAhead = 0;
    if (replacement != null || dropping) {
      return 0;
    }
    stamp(in, at + length, at + count);
    if (filtered && collected != null) {
      collected.writeBytes(in, at, count);
      return 0;
    }
    return switch (treatment) {
      case OPAQUE -> count;
      case SKIMMED -> length + skim().feed(in, at + length, at + count);
      case DECODED -> {
        if (collected != null) {
          collected.writeBytes(in, at, count);
        }
        yield 0;
      }
    };
  }

  private void stamp(ByteBuf in, int from, int to) throws MalformedFrameException {
    if (stamp != null && !stamp.stamped()) {
      stamp.feed(in, from, to);
    }
  }

  /** Completes the frame and forwards any withheld or rewritten bytes. */
  void end() throws MalformedFrameException {
    if (dropping) {
      return;
    }
    if (filtered) {
      filter();
      return;
    }
    ended();
    var instead = instead();
    if (instead != null) {
      give(instead);
    }
  }

  private void ended() {
    var inFlight = connection.inFlight();
    generation.meters().answered(key, connection.movedAt() - inFlight.askedAt(position));
    inFlight.answer();
    answers++;
  }

  /** Passes the response to the filters, after its addresses have been rewritten. */
  private void filter() throws MalformedFrameException {
    filtered = false;
    var frame = asClientsSee();
    if (key == ApiVersionsRewriter.API_KEY && ApiVersionsRewriter.isFallback(frame)) {
      ended();
      give(frame); // Not in the requested version, so it cannot be decoded for filters.
      return;
    }
    connection.filtering().response(position, frame, this::giveFiltered);
  }

  private ByteBuf asClientsSee() throws MalformedFrameException {
    var frame = Objects.requireNonNull(collected);
    if (treatment == DecodeMode.DECODED) {
      return Objects.requireNonNull(instead());
    }
    collected = null;
    if (treatment == DecodeMode.OPAQUE) {
      return frame;
    }
    int bodyBytes = frame.readableBytes() - FrameValidator.LENGTH_BYTES;
    skim().begin(key, version, bodyBytes, false);
    var whole = skimmed(frame, FrameValidator.LENGTH_BYTES, bodyBytes);
    if (whole == null) {
      return frame;
    }
    frame.release();
    return whole;
  }

  private void giveFiltered(ByteBuf bytes) {
    ended();
    give(bytes);
    if (connection.clientSide().hasOwnSay()) {
      letFollow();
    }
    connection.brokerSide().readOn();
  }

  /** Returns the replacement for the withheld bytes, or null if none were withheld. */
  private @Nullable ByteBuf instead() throws MalformedFrameException {
    var ready = replacement;
    if (ready != null) {
      replacement = null;
      return ready;
    }
    var frame = collected;
    if (frame == null) {
      return treatment == DecodeMode.SKIMMED ? skim().takeTail() : null;
    }
    collected = null;
    try {
      return generation.rewrite(connection.gateway(), key, version, frame);
    } finally {
      frame.release();
    }
  }

  /**
   * Reports the response as passed to the client channel, and writes local responses that follow
   * it.
   */
  void letFollow() {
    if (position >= 0 && !dropping) {
      connection.quiet().answered(position);
    }
    position = NONE;
    connection.clientSide().giveOwnAnswers();
  }

  /** Writes bytes to the client. They must include the ends of all responses completed so far. */
  void give(ByteBuf bytes) {
    int ended = answers;
    answers = 0;
    generation.meters().answeredBytes(bytes.readableBytes());
    connection.clientSide().answer(bytes, ended);
  }

  void abandon() {
    if (collected != null) {
      collected.release();
      collected = null;
    }
    if (replacement != null) {
      replacement.release();
      replacement = null;
    }
    abandonSkim();
  }

  private void abandonSkim() {
    if (skim != null) {
      skim.abandon();
      skim = null;
    }
  }
}
