// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol.rewrite;

import dev.sluice.proxy.protocol.DecodeMode;
import dev.sluice.proxy.protocol.MalformedFrameException;
import dev.sluice.proxy.protocol.scan.ErrorCodeListener;
import dev.sluice.proxy.protocol.scan.ResponseScanner;
import dev.sluice.proxy.protocol.scan.ScanPlan;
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
 * <p>Call {@link #start}, then {@link #feed} with every byte of the response, then forward the
 * result of {@link #takeTail}. If the length is not preserved, add {@link #lengthDelta()} to the
 * length prefix.
 *
 * <p>Not thread-safe; use one instance per connection.
 */
public final class NodeEndpointsRewriter {

  /** The maximum size of a buffered tail, enough for several thousand endpoints. */
  public static final int MAX_TAIL_BYTES = 256 * 1024;

  private final AdvertisedAddresses addresses;
  private final BrokerAddressListener addressListener;
  private final ByteBufAllocator allocator;
  private final ResponseScanner scanner;

  private @Nullable ScanPlan plan;
  private short key;
  private short version;
  private boolean preserveLength;

  private int remaining;

  private @Nullable ByteBuf partialTail;
  private @Nullable ByteBuf tail;
  private int lengthDelta;

  /**
   * Creates a rewriter.
   *
   * @param addresses the addresses to advertise to clients
   * @param addressListener receives the original addresses
   * @param errors receives the error codes of Produce and Fetch responses
   * @param allocator allocates tail buffers
   */
  public NodeEndpointsRewriter(
      AdvertisedAddresses addresses,
      BrokerAddressListener addressListener,
      ErrorCodeListener errors,
      ByteBufAllocator allocator) {
    this.scanner = new ResponseScanner(errors);
    this.addresses = addresses;
    this.addressListener = addressListener;
    this.allocator = allocator;
  }

  /**
   * Starts a response, discarding any unfinished one.
   *
   * @param version the request version, whose response must be {@link DecodeMode#SCANNED}
   * @param bodyBytes the response size without the length prefix
   * @param preserveLength whether the length prefix was already forwarded
   */
  public void start(short key, short version, int bodyBytes, boolean preserveLength) {
    reset();
    plan = ScanPlan.forNodeEndpoints(key, version);
    this.key = key;
    this.version = version;
    this.preserveLength = preserveLength;
    scanner.start(key, version, bodyBytes);
    remaining = bodyBytes;
    lengthDelta = 0;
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
    if (plan == null || to - from > remaining) {
      throw new IllegalStateException(
          "Received " + (to - from) + " bytes, but only " + remaining + " remain in the response");
    }
    try {
      if (partialTail != null) {
        appendToTail(plan, partialTail, in, from, to);
        return 0;
      }
      var position = scanner.scan(plan, in, from, to);
      remaining -= to - from;
      return position == to ? to - from : startTail(plan, in, position, to) - from;
    } catch (MalformedFrameException e) {
      reset();
      throw e;
    }
  }

  /** Returns the tail to forward, or null if there is none. The caller releases it. */
  public @Nullable ByteBuf takeTail() {
    var result = tail;
    tail = null;
    return result;
  }

  /** Returns the change in response size in bytes, which is 0 if the length is preserved. */
  public int lengthDelta() {
    return lengthDelta;
  }

  /** Releases buffered data, for example when the connection closes mid-response. */
  public void reset() {
    if (partialTail != null) {
      partialTail.release();
      partialTail = null;
    }
    if (tail != null) {
      tail.release();
      tail = null;
    }
    plan = null;
    remaining = 0;
  }

  /** Returns the exclusive end of the bytes to forward unchanged. */
  private int startTail(ScanPlan plan, ByteBuf in, int position, int to)
      throws MalformedFrameException {
    var tailBytes = scanner.remaining();
    if (tailBytes > MAX_TAIL_BYTES) {
      throw scanner.malformed(
          "node endpoints of " + tailBytes + " bytes exceed the limit of " + MAX_TAIL_BYTES);
    }
    if (remaining > 0) {
      partialTail = allocator.buffer(tailBytes, tailBytes).writeBytes(in, position, to - position);
      return position;
    }
    tail = rewriteTail(plan, in, position, tailBytes);
    return tail == null ? to : position;
  }

  private void appendToTail(ScanPlan plan, ByteBuf buffer, ByteBuf in, int from, int to)
      throws MalformedFrameException {
    buffer.writeBytes(in, from, to - from);
    remaining -= to - from;
    if (remaining == 0) {
      var replacement = rewriteTail(plan, buffer, 0, buffer.writerIndex());
      tail = replacement == null ? buffer.retain() : replacement;
      buffer.release();
      partialTail = null;
    }
  }

  private @Nullable ByteBuf rewriteTail(ScanPlan plan, ByteBuf in, int from, int bytes)
      throws MalformedFrameException {
    if (NodeEndpointsSection.isEmpty(plan.tagged, in, from, bytes)) {
      return null;
    }
    NodeEndpointsSection section;
    try {
      section = NodeEndpointsSection.read(plan.tagged, in.nioBuffer(from, bytes));
    } catch (RuntimeException e) {
      throw new MalformedFrameException(key, version, "malformed node endpoints", e);
    }
    if (section.nodes().isEmpty()) {
      return null;
    }
    var rewritten = section.withAdvertisedAddresses(addresses, addressListener);
    var replacement =
        preserveLength ? rewritten.writeWithLength(bytes, allocator) : rewritten.write(allocator);
    lengthDelta = replacement.readableBytes() - bytes;
    return replacement;
  }
}
