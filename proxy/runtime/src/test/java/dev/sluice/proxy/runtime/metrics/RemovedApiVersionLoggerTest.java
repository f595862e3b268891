// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RemovedApiVersionLoggerTest {

  @Test
  void shouldLogEachClientOncePerIntervalUpToLimit() {
    var nowNanos = new AtomicLong();
    var logger = new RemovedApiVersionLogger(nowNanos::get);

    assertThat(IntStream.of(1, 1, 1, 2).filter(logger::tryAcquire)).containsExactly(1, 2);
    assertThat(IntStream.range(0, 5_000).filter(logger::tryAcquire))
        .hasSize(RemovedApiVersionLogger.MAX_MESSAGES - 2);

    nowNanos.addAndGet(RemovedApiVersionLogger.INTERVAL.toNanos());
    assertThat(logger.tryAcquire(1)).isTrue();
  }
}
