// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol.rewrite;

import dev.sluice.proxy.protocol.ApiRegistry;
import dev.sluice.proxy.protocol.MalformedFrameException;
import dev.sluice.proxy.protocol.scan.ErrorCodeListener;
import dev.sluice.proxy.protocol.scan.ResponseScanner;
import dev.sluice.proxy.protocol.scan.ScanPlan;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * Overwrites the throttle time of a streamed response in place. A longer throttle time set by the
 * broker is preserved.
 *
 * <p>Nothing is buffered or allocated: the field is big-endian, so the greater value can be chosen
 * byte by byte across chunks.
 *
 * <p>Call {@link #start}, then pass each chunk to {@link #feed} before forwarding it, until {@link
 * #isComplete}. Apply this writer before {@link NodeEndpointsRewriter}.
 *
 * <p>Not thread-safe; use one instance per connection.
 */
public final class ThrottleTimeWriter {

  private final ResponseScanner scanner = new ResponseScanner(ErrorCodeListener.NONE);

  private @Nullable ScanPlan plan;
  private int remaining;
  private int minThrottleTimeMs;

  private boolean fieldReached;
  private int bytesWritten;
  private int comparison;

  /**
   * Starts a response, discarding any unfinished one.
   *
   * @param version the request version, whose response must have a throttle time
   * @param bodyBytes the response size without the length prefix
   * @param throttleTimeMs the minimum throttle time; not negative
   */
  public void start(short key, short version, int bodyBytes, int throttleTimeMs) {
    var scanPlan = ThrottleSupport.scanPlan(key, version);
    if (scanPlan == null || throttleTimeMs < 0) {
      throw new IllegalArgumentException(
          "Cannot set a throttle time of %dms in a response to %s version %d"
              .formatted(throttleTimeMs, ApiRegistry.name(key), version));
    }
    plan = scanPlan;
    scanner.start(key, version, bodyBytes);
    remaining = bodyBytes;
    minThrottleTimeMs = throttleTimeMs;
    fieldReached = false;
    bytesWritten = 0;
    comparison = 0;
  }

  /**
   * Processes the next chunk of the response without moving buffer indexes.
   *
   * @param in the buffer, which is modified and must not be shared
   * @param from the index of the first byte
   * @param to the exclusive end of the chunk, which must lie within this response
   * @throws MalformedFrameException if the response cannot be parsed up to the field; close both
   *     connections
   */
  public void feed(ByteBuf in, int from, int to) throws MalformedFrameException {
    if (plan == null || to - from > remaining) {
      throw new IllegalStateException(
          "Received " + (to - from) + " bytes, but only " + remaining + " remain in the response");
    }
    remaining -= to - from;
    var position = from;
    if (!fieldReached) {
      position = scanner.scan(plan, in, from, to);
      fieldReached = position < to;
      if (fieldReached && scanner.remaining() < Integer.BYTES) {
        throw scanner.malformed("truncated throttle time");
      }
    }
    while (position < to && bytesWritten < Integer.BYTES) {
      writeNextByte(in, position);
      position++;
    }
  }

  /** Returns whether the field has been written, after which further chunks can be skipped. */
  public boolean isComplete() {
    return bytesWritten == Integer.BYTES;
  }

  private void writeNextByte(ByteBuf in, int position) {
    var proxyByte = (byte) (minThrottleTimeMs >>> (Integer.SIZE - Byte.SIZE * (bytesWritten + 1)));
    var brokerByte = in.getByte(position);
    if (comparison == 0) {
      // Only the first byte is signed. A negative throttle time is overwritten.
      comparison =
          bytesWritten == 0
              ? Byte.compare(proxyByte, brokerByte)
              : Byte.compareUnsigned(proxyByte, brokerByte);
    }
    var greater = comparison > 0 ? proxyByte : brokerByte;
    in.setByte(position, greater);
    bytesWritten++;
  }
}
