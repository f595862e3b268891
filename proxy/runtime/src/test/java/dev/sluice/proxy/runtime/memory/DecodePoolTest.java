// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.memory;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class DecodePoolTest {

  private static final long MIB = 1 << 20;

  private final DecodePool pool = new DecodePool(100 * MIB);

  @Test
  void shouldLeaveMemoryForNeighborsAndSmallMessages() {
    try (var huge = pool.new Account("one", 10 * MIB);
        var small = pool.new Account("one", 0);
        var neighbor = pool.new Account("other", 0)) {
      huge.accept(60 * MIB);
      assertThatThrownBy(() -> huge.accept(1)).isInstanceOf(OutOfMemoryError.class);

      neighbor.accept(25 * MIB);
      small.accept(MIB);
      assertThatThrownBy(() -> small.accept(1)).isInstanceOf(OutOfMemoryError.class);
    }
    try (var next = pool.new Account("one", 0)) {
      next.accept(50 * MIB);
    }
  }
}
