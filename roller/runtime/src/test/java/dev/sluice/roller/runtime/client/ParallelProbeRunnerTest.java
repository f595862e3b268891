// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.roller.planner.snapshot.Observed;
import java.time.Clock;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ParallelProbeRunnerTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final ParallelProbeRunner runner = new ParallelProbeRunner(Clock.systemUTC(), TIMEOUT);
  private final Semaphore release = new Semaphore(0);

  @AfterEach
  void tearDown() {
    release.release();
    runner.close();
  }

  @Test
  void shouldSkipProbeUntilTimedOutProbeReturns() throws Exception {
    var stuck =
        runner.submit(
            "a",
            System.nanoTime(),
            () -> {
              release.acquireUninterruptibly();
              return "late";
            });
    await().atMost(TIMEOUT).until(release::hasQueuedThreads);
    assertThat(stuck.await()).isEqualTo(Observed.missing("timed out after 1m"));

    assertThat(probe("a")).isEqualTo(Observed.missing("the previous probe is still running"));
    assertThat(probe("b")).isInstanceOf(Observed.Known.class);

    release.release();
    await().atMost(TIMEOUT).until(() -> probe("a") instanceof Observed.Known);
  }

  /** With an expired deadline, some of the probes are cancelled before they start. */
  @Test
  void shouldProbeAgainAfterCancellation() throws Exception {
    for (int i = 0; i < 100; i++) {
      runner
          .submit(
              "a",
              System.nanoTime(),
              () -> {
                release.acquire();
                return "late";
              })
          .await();
      await()
          .atMost(TIMEOUT)
          .pollInterval(Duration.ofMillis(1))
          .until(() -> probe("a") instanceof Observed.Known);
    }
  }

  @Test
  void shouldProbeAgainImmediatelyAfterCompletion() throws Exception {
    for (int i = 0; i < 100; i++) {
      assertThat(probe("a")).isInstanceOf(Observed.Known.class);
    }
  }

  private Observed<String> probe(String key) throws InterruptedException {
    return runner.submit(key, runner.newDeadlineNanos(), () -> "value").await();
  }
}
