// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.forward;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.runtime.memory.MemoryBudget;
import dev.sluice.proxy.runtime.memory.MemoryManager;
import dev.sluice.proxy.runtime.net.LimitedRecvByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.util.OptionalLong;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FrameAccumulatorTest {

  private static final int READ_BYTES = LimitedRecvByteBufAllocator.MAX_READ_BYTES;

  private final UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(true);
  private final MemoryBudget budget = new MemoryManager(1L << 30).register(OptionalLong.empty());

  @ParameterizedTest
  @CsvSource({"300, 1", "100000, 1000", "100000, 1024", "1000000, 20000", "1000000, 200000"})
  void shouldAccountForReadBuffersOfClientThatTricklesBytes(int frameBytes, int bytesPerRead) {
    var bytes = new byte[frameBytes];
    new Random(1).nextBytes(bytes);
    var accumulator = new FrameAccumulator(allocator, budget, frameBytes);

    for (int from = 0; from < frameBytes; from += bytesPerRead) {
      assertThat(allocator.metric().usedDirectMemory())
          .isLessThanOrEqualTo(FrameMemory.opaqueDecodedSize(frameBytes) + budget.usedBytes());
      assertThat(budget.usedBytes()).isLessThanOrEqualTo(READ_BYTES);
      append(accumulator, bytes, from, Math.min(bytesPerRead, frameBytes - from));
    }

    var frame = accumulator.take();
    assertThat(ByteBufUtil.getBytes(frame)).isEqualTo(bytes);
    frame.release();
    assertNothingHeld();
  }

  @Test
  void shouldKeepReadBufferOnlyWhileBudgetHasRoom() {
    var bytes = new byte[10_000];
    var first = new FrameAccumulator(allocator, budget, bytes.length);
    var second = new FrameAccumulator(allocator, budget, bytes.length);

    append(first, bytes, 0, 5000);
    assertThat(allocator.metric().usedDirectMemory()).isEqualTo(READ_BYTES);
    budget.addStreamed(budget.limit());
    append(second, bytes, 0, 5000);
    assertThat(allocator.metric().usedDirectMemory()).isEqualTo(READ_BYTES + bytes.length);

    budget.addStreamed(-budget.limit());
    first.release();
    second.release();
    assertNothingHeld();
  }

  private void append(FrameAccumulator accumulator, byte[] bytes, int from, int count) {
    var read = allocator.directBuffer(READ_BYTES).writeBytes(bytes, from, count);
    accumulator.append(read, 0, count);
    read.release();
  }

  private void assertNothingHeld() {
    assertThat(allocator.metric().usedDirectMemory()).isZero();
    assertThat(budget.usedBytes()).isZero();
  }
}
