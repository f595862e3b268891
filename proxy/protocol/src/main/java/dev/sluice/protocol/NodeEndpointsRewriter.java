package dev.sluice.protocol;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import org.jspecify.annotations.Nullable;

/**
 * Rewrites the node endpoints (KIP-951) at the end of a streamed Produce, Fetch, ShareFetch or
 * ShareAcknowledge response.
 *
 * <p>Bytes before the endpoints are scanned but never modified. Most responses have no endpoints
 * and pass through without allocation. Otherwise the tail of the response is buffered, up to {@link
 * #MAX_TAIL_BYTES}, and replaced.
 *
 * <p>If the length prefix was already forwarded, the length must be preserved. A shorter tail is
 * padded with unknown tagged fields, which clients ignore. A longer one loses its racks first and
 * then endpoints from the end; clients fall back to a Metadata request.
 *
 * <p>Call {@link #begin}, then {@link #feed} until {@link #done}, then forward the result of {@link
 * #takeTail}. If the length is not preserved, add {@link #lengthChange()} to the length prefix.
 *
 * <p>Not thread-safe; use one instance per connection.
 */
public final class NodeEndpointsRewriter {

  /** The maximum size of a buffered tail, enough for several thousand endpoints. */
  public static final int MAX_TAIL_BYTES = 256 * 1024;

  private final AdvertisedAddresses addresses;
  private final BrokerAddressListener seen;
  private final ByteBufAllocator allocator;
  private final ResponseScanner walk = new ResponseScanner();

  private @Nullable ScanPlan program;
  private short key;
  private short version;
  private boolean lengthKept;

  private int left;

  private @Nullable ByteBuf held;
  private @Nullable ByteBuf tail;
  private int lengthChange;

  /**
   * Creates a rewriter.
   *
   * @param addresses the addresses to advertise to clients
   * @param seen receives the original addresses
   * @param allocator allocates tail buffers
   */
  public NodeEndpointsRewriter(
      AdvertisedAddresses addresses, BrokerAddressListener seen, ByteBufAllocator allocator) {
    this.addresses = addresses;
    this.seen = seen;
    this.allocator = allocator;
  }

  /**
   * Starts a response, discarding any unfinished one.
   *
   * @param version the request version, whose response must be {@link DecodeMode#SKIMMED}
   * @param bodyBytes the response size without the length prefix
   * @param lengthKept whether the length prefix was already forwarded
   */
  public void begin(short key, short version, int bodyBytes, boolean lengthKept) {
    abandon();
    program = ScanPlan.toEndPoints(key, version);
    this.key = key;
    this.version = version;
    this.lengthKept = lengthKept;
    walk.begin(key, version, bodyBytes);
    left = bodyBytes;
    lengthChange = 0;
  }

  /**
   * Processes the next chunk of the response without moving buffer indexes.
   *
   * @param from the index of the first byte
   * @param to the exclusive end of the chunk, which must lie within this response
   * @return the number of leading bytes to forward unchanged; {@link #takeTail} replaces the rest
   * @throws MalformedFrameException if the response cannot be parsed. The remaining bytes could
   *     contain an address, so close both connections without forwarding them.
   */
  public int feed(ByteBuf in, int from, int to) throws MalformedFrameException {
    if (program == null || to - from > left) {
      throw new IllegalStateException(
          "expected at most " + left + " bytes of the response begun, found " + (to - from));
    }
    try {
      if (held != null) {
        hold(program, held, in, from, to);
        return 0;
      }
      var at = walk.walk(program, in, from, to);
      left -= to - from;
      return at == to ? to - from : reachTail(program, in, at, to) - from;
    } catch (MalformedFrameException e) {
      abandon();
      throw e;
    }
  }

  /** Returns whether the entire response has been processed. */
  public boolean done() {
    return left == 0;
  }

  /** Returns the tail to forward, or null if there is none. The caller releases it. */
  public @Nullable ByteBuf takeTail() {
    var taken = tail;
    tail = null;
    return taken;
  }

  /** Returns the change in response size in bytes, which is 0 if the length is preserved. */
  public int lengthChange() {
    return lengthChange;
  }

  /** Releases buffered data, for example when the connection closes mid-response. */
  public void abandon() {
    if (held != null) {
      held.release();
      held = null;
    }
    if (tail != null) {
      tail.release();
      tail = null;
    }
    program = null;
    left = 0;
  }

  /** Returns the exclusive end of the bytes to forward unchanged. */
  private int reachTail(ScanPlan program, ByteBuf in, int at, int to)
      throws MalformedFrameException {
    var whole = walk.left();
    if (whole > MAX_TAIL_BYTES) {
      throw walk.malformed(whole + " bytes of end points, more than " + MAX_TAIL_BYTES);
    }
    if (left > 0) {
      held = allocator.buffer(whole, whole).writeBytes(in, at, to - at);
      return at;
    }
    tail = replaced(program, in, at, whole);
    return tail == null ? to : at;
  }

  private void hold(ScanPlan program, ByteBuf bytes, ByteBuf in, int from, int to)
      throws MalformedFrameException {
    bytes.writeBytes(in, from, to - from);
    left -= to - from;
    if (left == 0) {
      var replacement = replaced(program, bytes, 0, bytes.writerIndex());
      tail = replacement == null ? bytes.retain() : replacement;
      bytes.release();
      held = null;
    }
  }

  private @Nullable ByteBuf replaced(ScanPlan program, ByteBuf in, int from, int bytes)
      throws MalformedFrameException {
    if (NodeEndpointsSection.isEmpty(program.tagged, in, from, bytes)) {
      return null;
    }
    NodeEndpointsSection found;
    try {
      found = NodeEndpointsSection.read(program.tagged, in.nioBuffer(from, bytes));
    } catch (RuntimeException e) {
      throw new MalformedFrameException(key, version, "end points that do not parse", e);
    }
    if (found.nodes().isEmpty()) {
      return null;
    }
    var replaced = found.replaced(addresses, seen);
    var replacement =
        lengthKept ? replaced.writeWithin(bytes, allocator) : replaced.write(allocator);
    lengthChange = replacement.readableBytes() - bytes;
    return replacement;
  }
}
