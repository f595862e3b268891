package dev.sluice.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.UnpooledByteBufAllocator;

/** Provides an allocator and checks that all its buffers are released. */
final class CountedBuffers {

  final UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(true);

  void allAreBack() {
    assertThat(allocator.metric().usedDirectMemory()).as("bytes not given back").isZero();
    assertThat(allocator.metric().usedHeapMemory()).as("bytes not given back").isZero();
  }
}
