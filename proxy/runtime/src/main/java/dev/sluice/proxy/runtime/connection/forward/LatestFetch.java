// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.forward;

import dev.sluice.proxy.protocol.FetchRequestParser;
import dev.sluice.proxy.runtime.connection.state.InFlightRequests;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/**
 * Keeps a copy of a connection's latest Fetch request, as the client sent it. A reload sends the
 * copy again instead of waiting for the broker, and a drain reads the partitions from it.
 *
 * <p>The buffer is reused for every request. Not thread-safe; use only on the connection's event
 * loop.
 */
final class LatestFetch {

  /** Enough for about 200 partitions. Only the start of a larger request is kept. */
  private static final int MAX_BYTES = 8 * 1024;

  private final InFlightRequests inFlight;
  private final FetchRequestParser parser = new FetchRequestParser();
  private ByteBuf copy = Unpooled.EMPTY_BUFFER;
  private long position = -1;
  private long frameBytes;

  /** Whether the broker still holds an earlier request whose response the proxy will drop. */
  private boolean behindAbandonedRequest;

  /**
   * When the original Fetch's {@code max_wait_ms} runs out. Set only while the proxy is about to
   * send that Fetch again.
   */
  private OptionalLong repeatedFetchDueNanos = OptionalLong.empty();

  LatestFetch(InFlightRequests inFlight) {
    this.inFlight = inFlight;
  }

  /** Starts to copy the request that was last added to the in-flight requests. */
  void start(long frameBytes) {
    this.position = inFlight.nextPosition() - 1;
    this.frameBytes = frameBytes;
    this.behindAbandonedRequest =
        inFlight.awaitsBrokerResponse() && inFlight.isResponded(inFlight.brokerPosition());
    int capacity = (int) Math.min(frameBytes, MAX_BYTES);
    if (copy.capacity() < capacity) {
      copy = Unpooled.wrappedBuffer(new byte[capacity]);
    }
    copy.clear();
  }

  /**
   * Copies the next bytes of the request. If the request queues behind an abandoned one, this also
   * clears its {@code max_wait_ms} in the buffer. The broker reads it only when the earlier wait
   * has ended, and both waits together could exceed the client's request timeout.
   */
  void append(ByteBuf in, int index, int count) {
    int offset = copy.writerIndex();
    copy.writeBytes(in, index, Math.min(count, copy.writableBytes()));
    if (!behindAbandonedRequest) {
      return;
    }
    var _ = parser.parse(copy, 0, copy.writerIndex()); // The later fields need not have arrived.
    int from = Math.max(offset, parser.maxWaitIndex());
    int to = Math.min(copy.writerIndex(), parser.maxWaitIndex() + Integer.BYTES);
    if (from < to) {
      in.setZero(index + from - offset, to - from);
    }
  }

  /** Records the wait and the session of the request, after its last bytes have been appended. */
  void complete() {
    if (!parser.parse(copy, 0, copy.writerIndex())) {
      return;
    }
    int maxWaitMs = parser.maxWaitMs();
    if (repeatedFetchDueNanos.isPresent()) {
      maxWaitMs =
          millisBetween(inFlight.receivedNanos(position), repeatedFetchDueNanos.getAsLong());
      repeatedFetchDueNanos = OptionalLong.empty();
    }
    inFlight.recordFetch(maxWaitMs, parser.sessionId());
  }

  /** Returns whether the copy is the whole request at this position. */
  boolean isCopyOf(long requestPosition) {
    return position == requestPosition && copy.readableBytes() == frameBytes;
  }

  /** Returns the length-prefixed frame, which is valid until the next request starts. */
  ByteBuf frame() {
    return copy;
  }

  /**
   * Returns a frame that the broker answers at the time when it would have answered the original.
   * That frame must be the next request of the connection.
   */
  ByteBuf repeat() {
    long dueNanos =
        inFlight.receivedNanos(position)
            + TimeUnit.MILLISECONDS.toNanos(inFlight.maxWaitMs(position));
    repeatedFetchDueNanos = OptionalLong.of(dueNanos);
    int maxWaitMs = millisBetween(System.nanoTime(), dueNanos);
    return Unpooled.wrappedBuffer(ByteBufUtil.getBytes(copy))
        .setInt(parser.maxWaitIndex(), maxWaitMs);
  }

  private static int millisBetween(long startNanos, long endNanos) {
    return Math.clamp(TimeUnit.NANOSECONDS.toMillis(endNanos - startNanos), 0, Integer.MAX_VALUE);
  }
}
