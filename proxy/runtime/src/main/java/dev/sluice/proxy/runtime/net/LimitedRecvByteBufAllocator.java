// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.net;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.util.UncheckedBooleanSupplier;
import java.util.function.IntSupplier;

/**
 * Sizes the reads of one channel adaptively, up to a limit that may change from read to read. Use
 * only on the channel's event loop.
 */
public final class LimitedRecvByteBufAllocator extends AdaptiveRecvByteBufAllocator {

  /** The size of the largest read. */
  public static final int MAX_READ_BYTES = 256 * 1024;

  private static final int MIN_READ_BYTES = 1024;
  private static final int INITIAL_READ_BYTES = 16 * 1024;

  private IntSupplier limit = () -> MAX_READ_BYTES;

  public LimitedRecvByteBufAllocator() {
    super(MIN_READ_BYTES, INITIAL_READ_BYTES, MAX_READ_BYTES);
  }

  /** Sets the function that returns the maximum size of the next read in bytes. */
  public void setLimit(IntSupplier limit) {
    this.limit = limit;
  }

  @Override
  @SuppressWarnings("deprecation") // Netty declares this method with the deprecated Handle type.
  public ExtendedHandle newHandle() {
    return new LimitedHandle((ExtendedHandle) super.newHandle());
  }

  private final class LimitedHandle extends DelegatingHandle implements ExtendedHandle {
    private final ExtendedHandle adaptive;

    LimitedHandle(ExtendedHandle adaptive) {
      super(adaptive);
      this.adaptive = adaptive;
    }

    @Override
    public ByteBuf allocate(ByteBufAllocator allocator) {
      return allocator.ioBuffer(Math.min(guess(), limit.getAsInt()));
    }

    @Override
    public boolean continueReading(UncheckedBooleanSupplier maybeMoreData) {
      return adaptive.continueReading(maybeMoreData);
    }
  }
}
