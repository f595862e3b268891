// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.prefix;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OwnedIdCacheTest {

  private static final long PERIOD = OwnedIdCache.PERIOD.toNanos();

  private final AtomicLong now = new AtomicLong();
  private final OwnedIdCache<String> cache = new OwnedIdCache<>(now::get);

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 10})
  void shouldExpireIdThatIsUsedButNotConfirmed(int steps) {
    cache.add("old");
    for (int i = 0; i < steps; i++) {
      assertThat(cache.contains("old")).isTrue();
      now.addAndGet(2 * PERIOD / steps);
    }
    assertThat(cache.contains("old")).isFalse();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 50, 99, 100, 199, 500})
  void shouldKeepIdForOnePeriod(int startPercent) {
    now.set(PERIOD / 100 * startPercent);
    cache.add("id");
    now.addAndGet(PERIOD);
    assertThat(cache.contains("id")).isTrue();
  }
}
