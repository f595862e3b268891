// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection;

import dev.sluice.proxy.runtime.ProxyFixture;
import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/** An allocator that fails a given number of times and then succeeds. */
final class FailingAllocator extends AbstractByteBufAllocator {

  private final Supplier<Error> failure;
  private final AtomicInteger remainingFailures;

  FailingAllocator(int failureCount, Supplier<Error> failure) {
    this.failure = failure;
    this.remainingFailures = new AtomicInteger(failureCount);
  }

  /** Installs this allocator on the proxy's only client connection. */
  void install(ProxyFixture proxy) throws InterruptedException, ExecutionException {
    var client = proxy.onlyClientChannel();
    client.eventLoop().submit(() -> client.config().setAllocator(this)).get();
  }

  @Override
  protected ByteBuf newHeapBuffer(int initialCapacity, int maxCapacity) {
    maybeFail();
    return UnpooledByteBufAllocator.DEFAULT.heapBuffer(initialCapacity, maxCapacity);
  }

  @Override
  protected ByteBuf newDirectBuffer(int initialCapacity, int maxCapacity) {
    maybeFail();
    return UnpooledByteBufAllocator.DEFAULT.directBuffer(initialCapacity, maxCapacity);
  }

  private void maybeFail() {
    if (remainingFailures.getAndDecrement() > 0) {
      throw failure.get();
    }
  }

  @Override
  public boolean isDirectBufferPooled() {
    return false;
  }
}
