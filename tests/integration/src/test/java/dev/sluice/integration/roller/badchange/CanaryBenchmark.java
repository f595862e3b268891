// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller.badchange;

import static dev.sluice.integration.fixture.RollTestHarness.ROLL_TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.KafkaVersion;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Measures how much longer a healthy roll takes with the canary, under the default policy. It runs
 * only when it is named, as by {@code tools/build/bad-changes}, and asserts no duration.
 */
@Isolated
class CanaryBenchmark {

  private static final int PAIRS = 3;

  @Test
  void shouldTimeRollsWithAndWithoutCanary(@TempDir Path dir) throws Exception {
    var without = new ArrayList<Duration>();
    var with = new ArrayList<Duration>();
    try (var cluster = BadChangeCluster.start(dir, KafkaVersion.V4_4);
        var _ = cluster.startLoad()) {
      for (int pair = 0; pair < PAIRS; pair++) {
        // The canary goes first, so it also pays for creating its topic and for cold caches.
        with.add(timeRoll(cluster, cluster.canaryOption()));
        without.add(timeRoll(cluster));
      }
    }
    double withSeconds = meanSeconds(with);
    double withoutSeconds = meanSeconds(without);
    var result =
        String.format(
            Locale.ROOT,
            "%+.0f%% (%.1f s instead of %.1f s)",
            100 * (withSeconds / withoutSeconds - 1),
            withSeconds,
            withoutSeconds);
    System.out.printf("With the canary: %s, without: %s, mean: %s%n", with, without, result);
    BadChangePage.update("Extra time, mean of three", BadChangePage.RESULT, result);
  }

  private static Duration timeRoll(BadChangeCluster cluster, String... extraOptions)
      throws Exception {
    var options = new ArrayList<>(List.of("--reason=benchmark", "--node=1,2,3"));
    options.addAll(List.of(extraOptions));
    long startNanos = System.nanoTime();
    try (var roll = cluster.sluice("run", cluster.platform(), cluster.adminServers(), options)) {
      assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isZero();
      var duration = Duration.ofNanos(System.nanoTime() - startNanos);
      System.out.println(duration + ":\n" + roll.output());
      return duration;
    }
  }

  private static double meanSeconds(List<Duration> durations) {
    return durations.stream().mapToLong(Duration::toMillis).average().orElseThrow() / 1_000;
  }
}
