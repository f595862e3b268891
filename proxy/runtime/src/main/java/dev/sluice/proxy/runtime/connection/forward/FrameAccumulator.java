// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.forward;

import dev.sluice.proxy.runtime.memory.MemoryBudget;
import dev.sluice.proxy.runtime.net.LimitedRecvByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.CompositeByteBuf;
import io.netty.util.ReferenceCountUtil;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Collects a frame as slices of the read buffers, so that inline filters can forward its records
 * without a copy.
 *
 * <p>A slice keeps its whole read buffer allocated. The frame's reservation covers some of that
 * overhead, and one more read may count as streamed bytes. Beyond that, and for small reads, the
 * bytes are copied instead.
 *
 * <p>Not thread-safe; use only on the connection's event loop.
 */
final class FrameAccumulator {

  private static final int MIN_SLICE_BYTES = 1024;
  private static final int COPY_BUFFER_BYTES = 16 * 1024;

  private final ByteBufAllocator allocator;
  private final MemoryBudget budget;
  private final StreamedBytes unreservedBytes;
  private final long reservedOverheadBytes;
  private long remainingBytes;

  /** The allocated bytes that do not belong to the frame. */
  private long overheadBytes;

  private @Nullable ByteBuf frame;

  /** The copied bytes that follow {@link #frame}. */
  private @Nullable ByteBuf copies;

  FrameAccumulator(ByteBufAllocator allocator, MemoryBudget budget, long frameBytes) {
    this.allocator = allocator;
    this.budget = budget;
    this.unreservedBytes = new StreamedBytes(budget);
    this.reservedOverheadBytes = FrameMemory.reservedOverhead(frameBytes);
    this.remainingBytes = frameBytes;
  }

  /** Appends the next bytes of the frame. The caller must not modify them afterwards. */
  void append(ByteBuf in, int index, int count) {
    // A socket cannot write heap memory. The last read is filtered before it could be released.
    if (in.isDirect() && (count == remainingBytes || tryPin(in, count))) {
      addCopies();
      add(in.retainedSlice(index, count));
      remainingBytes -= count;
    } else {
      copy(in, index, count);
    }
  }

  private boolean tryPin(ByteBuf in, int count) {
    long overhead =
        overheadBytes
            + (StreamedBytes.root(in).capacity() - count)
            + (copies == null ? 0 : copies.writableBytes());
    long unreserved = Math.max(0, overhead - reservedOverheadBytes);
    if (count < MIN_SLICE_BYTES
        || unreserved > LimitedRecvByteBufAllocator.MAX_READ_BYTES
        || (unreserved > 0 && budget.isStreamingExhausted())) {
      return false;
    }
    overheadBytes = overhead;
    unreservedBytes.set(unreserved);
    return true;
  }

  private void copy(ByteBuf in, int index, int count) {
    for (int end = index + count; index < end; ) {
      if (copies == null) {
        int capacity = (int) Math.min(remainingBytes, Math.max(end - index, COPY_BUFFER_BYTES));
        copies = allocator.directBuffer(capacity, capacity);
      }
      int bytes = Math.min(end - index, copies.writableBytes());
      copies.writeBytes(in, index, bytes);
      index += bytes;
      remainingBytes -= bytes;
      if (!copies.isWritable()) {
        addCopies();
      }
    }
  }

  private void addCopies() {
    var part = copies;
    if (part != null) {
      copies = null;
      add(part);
    }
  }

  private void add(ByteBuf part) {
    if (frame == null) {
      frame = part;
    } else if (frame instanceof CompositeByteBuf composite) {
      composite.addComponent(true, part);
    } else {
      frame =
          new CompositeByteBuf(allocator, true, Integer.MAX_VALUE)
              .addComponent(true, frame)
              .addComponent(true, part);
    }
  }

  /** Returns the complete frame, which the caller must write, copy or release at once. */
  ByteBuf take() {
    var complete = Objects.requireNonNull(frame);
    frame = null;
    release();
    return complete;
  }

  void release() {
    ReferenceCountUtil.release(frame);
    ReferenceCountUtil.release(copies);
    frame = null;
    copies = null;
    unreservedBytes.set(0);
  }
}
