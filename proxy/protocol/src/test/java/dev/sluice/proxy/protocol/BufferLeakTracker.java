// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.UnpooledByteBufAllocator;

/** Provides an allocator and checks that all its buffers are released. */
public final class BufferLeakTracker {

  public final UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(true);

  public void assertAllReleased() {
    assertThat(allocator.metric().usedDirectMemory()).as("unreleased bytes").isZero();
    assertThat(allocator.metric().usedHeapMemory()).as("unreleased bytes").isZero();
  }
}
