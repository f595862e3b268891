// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.forward;

import dev.sluice.proxy.runtime.connection.state.ConnectionState;
import dev.sluice.proxy.runtime.memory.MemoryBudget;
import io.netty.buffer.ByteBuf;
import java.util.Collection;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Counts the bytes in one queue of a connection against the memory budget. The owner sets it to
 * zero when it discards the queue.
 *
 * <p>Not thread-safe; use only on the connection's event loop.
 */
final class StreamedBytes {

  /** The reason for closing a connection whose queue {@link #isOverrun is overrun}. */
  static final String OVERRUN =
      "the virtual cluster has exceeded limits.maxMemory, and reads from this connection cannot be paused";

  private static final int ALWAYS_ALLOWED_BYTES = 64 * 1024;

  private final MemoryBudget budget;
  private final LongConsumer onChanged;
  private long bytes;

  StreamedBytes(ConnectionState state) {
    this.budget = state.context().memory();
    this.onChanged = state::addStreamedBytes;
  }

  StreamedBytes(MemoryBudget budget) {
    this.budget = budget;
    this.onChanged = _ -> {};
  }

  /** Returns the buffer whose memory a slice keeps allocated. */
  static ByteBuf root(ByteBuf buffer) {
    var root = buffer;
    while (root.unwrap() != null) {
      root = root.unwrap();
    }
    return root;
  }

  void set(long newBytes) {
    if (newBytes != bytes) {
      budget.addStreamed(newBytes - bytes);
      onChanged.accept(newBytes - bytes);
      bytes = newBytes;
    }
  }

  void set(Collection<ByteBuf> chunks, @Nullable ByteBuf partialHeader) {
    long total = partialHeader == null ? 0 : partialHeader.capacity();
    if (!chunks.isEmpty()) {
      for (var chunk : chunks) {
        total += root(chunk).capacity();
      }
    }
    set(total);
  }

  void add(ByteBuf chunk) {
    set(bytes + root(chunk).capacity());
  }

  /**
   * Returns whether this queue keeps growing although the budget is far exceeded. Pausing does not
   * stop reads after the peer's EOF, nor those that look for the response to a filter's request.
   */
  boolean isOverrun() {
    return bytes > ALWAYS_ALLOWED_BYTES && budget.isStreamingOverrun();
  }
}
