// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.config.ConfigIssue.Severity;
import dev.sluice.app.proxy.config.ProxyConfigLoader;
import dev.sluice.app.roller.config.RollConfigLoader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Fuzzes the configuration loaders. Each input must be accepted, or rejected with a position and a
 * message that contains no secret.
 *
 * <p>A case is reproducible from its number. Add failing inputs to the corpus in {@code
 * src/test/fuzz}.
 */
@Tag("integration")
class ConfigFuzzTest {

  /** Short by default; override with {@code -Dfuzz.seconds}. */
  private static final Duration DURATION = Duration.ofSeconds(Long.getLong("fuzz.seconds", 3));

  private static final int WORKERS = Integer.getInteger("fuzz.workers", 2);

  private static final long FIRST_CASE = Long.getLong("seed", 1);
  private static final Path CORPUS = Path.of("src", "test", "fuzz");

  /** Runs however slow the machine is, so that some cases are accepted and some rejected. */
  private static final int MIN_CASES = 500;

  /** Short enough that a message would not abbreviate it. */
  private static final String SECRET = "s3cr3t-0f-th3-d4y";

  @TempDir private Path directory;

  private final ProxyConfigLoader proxyLoader =
      new ProxyConfigLoader(ConfigSchema.loadProxy(), ConfigFuzzTest::environment);
  private final RollConfigLoader rollLoader =
      new RollConfigLoader(ConfigSchema.loadRoll(), ConfigFuzzTest::environment);

  private static Optional<String> environment(String name) {
    return name.equals("SECRET") ? Optional.of(SECRET) : Optional.empty();
  }

  @Test
  void shouldAcceptOrRejectEverySeed() throws IOException {
    for (var seed : seeds()) {
      loadAndVerify(seed.text(), seed.isRoll());
    }
  }

  @Test
  @Timeout(value = 2, unit = TimeUnit.HOURS, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void shouldAcceptOrRejectMutatedConfigsWithoutLeakingSecrets() throws Exception {
    var seeds = seeds();
    long deadlineNanos = System.nanoTime() + DURATION.toNanos();
    var nextCase = new AtomicLong(FIRST_CASE);
    long accepted = 0;
    try (var workers = Executors.newFixedThreadPool(WORKERS)) {
      Callable<Long> worker = () -> runCases(seeds, nextCase, deadlineNanos);
      for (var future : workers.invokeAll(Collections.nCopies(WORKERS, worker))) {
        accepted += future.get();
      }
    }
    System.out.printf(
        "ConfigFuzzTest: cases %d to %d, %,d of them accepted%n",
        FIRST_CASE, nextCase.get() - 1, accepted);
    assertThat(accepted).isPositive().isLessThan(nextCase.get() - FIRST_CASE);
  }

  private long runCases(List<Seed> seeds, AtomicLong nextCase, long deadlineNanos) {
    long accepted = 0;
    while (nextCase.get() < FIRST_CASE + MIN_CASES || System.nanoTime() - deadlineNanos < 0) {
      long number = nextCase.getAndIncrement();
      var random = new SplittableRandom(number);
      var seed = seeds.get(random.nextInt(seeds.size()));
      var text = new YamlMutator(random).mutate(seed.text());
      try {
        accepted += loadAndVerify(text, seed.isRoll()) ? 1 : 0;
      } catch (RuntimeException | AssertionError | StackOverflowError | OutOfMemoryError e) {
        throw new AssertionError("case " + number + ", add to " + CORPUS + ":\n" + text, e);
      }
    }
    return accepted;
  }

  /** A corpus document to mutate. */
  private record Seed(String text, boolean isRoll) {}

  private static List<Seed> seeds() throws IOException {
    try (var files = Files.list(CORPUS)) {
      return files.sorted().map(ConfigFuzzTest::seed).toList();
    }
  }

  private static Seed seed(Path file) {
    try {
      return new Seed(Files.readString(file), file.getFileName().toString().startsWith("roll"));
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  /** Returns whether the configuration was accepted. */
  private boolean loadAndVerify(String text, boolean isRoll) {

    List<ConfigIssue> issues;
    boolean accepted;
    if (isRoll) {
      var result = rollLoader.load(text, directory);
      issues = result.issues();
      accepted = result instanceof RollConfigLoader.Result.Accepted;
    } else {
      var result = proxyLoader.load(text, directory);
      issues = result.issues();
      accepted = result instanceof ProxyConfigLoader.Result.Accepted;
    }

    boolean hasErrors = issues.stream().anyMatch(issue -> issue.severity() == Severity.ERROR);
    assertThat(accepted).isNotEqualTo(hasErrors);
    for (var issue : issues) {
      assertThat(issue.message()).isNotBlank().doesNotContain(SECRET);
      assertThat(issue.line()).isPositive();
      assertThat(issue.column()).isPositive();
    }
    return accepted;
  }
}
