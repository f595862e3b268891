// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HexFormat;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Verifies that mutated frames of every API version are parsed or rejected quickly and without
 * leaks. Each case has its own seed. A failure prints a line to add to {@code
 * src/test/fuzz/frames.txt}.
 */
class FrameFuzzTest {

  private static final Duration DURATION = Duration.ofSeconds(Long.getLong("fuzz.seconds", 5));

  private static final int WORKERS = Integer.getInteger("fuzz.workers", 2);

  private static final long FIRST_SEED = Long.getLong("seed", 1);
  private static final Path CORPUS = Path.of("src", "test", "fuzz", "frames.txt");

  /** Detects a frame that exhausts the CPU. Unlike elapsed time, it does not grow with the load. */
  private static final Duration MAX_CASE_CPU_TIME = Duration.ofSeconds(10);

  private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

  private static final class FuzzCase {
    private final boolean isRequest;
    private final short key;
    private final short version;
    private final byte[] frame;

    FuzzCase(boolean isRequest, short key, short version, byte[] frame) {
      this.isRequest = isRequest;
      this.key = key;
      this.version = version;
      this.frame = frame;
    }

    static FuzzCase parse(String line) {
      var fields = line.split(" ", -1);
      return new FuzzCase(
          fields[0].equals("request"),
          Short.parseShort(fields[1]),
          Short.parseShort(fields[2]),
          HexFormat.of().parseHex(fields[3]));
    }

    @Override
    public String toString() {
      return (isRequest ? "request " : "response ")
          + key
          + " "
          + version
          + " "
          + ByteBufUtil.hexDump(frame);
    }
  }

  @Test
  void shouldParseOrRejectRegressionCorpus() throws IOException {
    var lines =
        Files.readAllLines(CORPUS).stream().filter(entry -> !entry.startsWith("#")).toList();
    assertThat(lines).isNotEmpty();
    for (var line : lines) {
      for (int seed = 0; seed < 20; seed++) {
        runCase(FuzzCase.parse(line), new SplittableRandom(seed));
      }
    }
  }

  @Test
  @Timeout(value = 2, unit = TimeUnit.HOURS, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  @Tag("integration")
  void shouldParseOrRejectFuzzedFrames() throws Exception {
    long deadlineNanos = System.nanoTime() + DURATION.toNanos();
    var nextSeed = new AtomicLong(FIRST_SEED);
    long accepted = 0;
    try (var workers = Executors.newFixedThreadPool(WORKERS)) {
      Callable<Long> worker = () -> runCases(nextSeed, deadlineNanos);
      for (var future : workers.invokeAll(Collections.nCopies(WORKERS, worker))) {
        accepted += future.get();
      }
    }
    System.out.printf(
        "FrameFuzzTest: cases %d to %d, %,d of them read%n",
        FIRST_SEED, nextSeed.get() - 1, accepted);
    assertThat(accepted).isPositive().isLessThan(nextSeed.get() - FIRST_SEED);
  }

  private static long runCases(AtomicLong nextSeed, long deadlineNanos) {
    long accepted = 0;
    while (System.nanoTime() - deadlineNanos < 0) {
      var random = new SplittableRandom(nextSeed.getAndIncrement());
      accepted += runCase(generateCase(random), random);
    }
    return accepted;
  }

  private static FuzzCase generateCase(SplittableRandom random) {
    var api = randomApi(random);
    short version =
        (short)
            random.nextInt(
                ApiRegistry.minDecodableVersion(api.id), ApiRegistry.maxVersion(api.id) + 1);
    boolean isRequest = random.nextBoolean();
    var frame = frame(api, version, isRequest, random);
    var donorApi = randomApi(random);
    var donor = frame(donorApi, ApiRegistry.maxVersion(donorApi.id), isRequest, random);
    return new FuzzCase(isRequest, api.id, version, new FrameMutator(random).mutate(frame, donor));
  }

  private static ApiKeys randomApi(SplittableRandom random) {
    return RandomFrames.APIS.get(random.nextInt(RandomFrames.APIS.size()));
  }

  private static byte[] frame(
      ApiKeys api, short version, boolean isRequest, SplittableRandom random) {
    var frames = new RandomFrames(random);
    return isRequest ? frames.request(api, version, 1) : frames.response(api, version, 1);
  }

  /** Returns the number of accepted frames. */
  private static long runCase(FuzzCase fuzzCase, SplittableRandom random) {
    long startNanos = THREADS.getCurrentThreadCpuTime();
    try {
      var harness = new FrameProcessingHarness(random);
      var frame = Unpooled.wrappedBuffer(fuzzCase.frame);
      if (fuzzCase.isRequest) {
        harness.processRequest(frame);
      } else if (fuzzCase.frame.length
          >= FrameValidator.LENGTH_BYTES + FrameValidator.MIN_RESPONSE_BYTES) {
        harness.processResponse(fuzzCase.key, fuzzCase.version, frame);
      }
      harness.assertAllReleased();
      assertThat(Duration.ofNanos(THREADS.getCurrentThreadCpuTime() - startNanos))
          .isLessThan(MAX_CASE_CPU_TIME);
      return harness.acceptedCount();
    } catch (RuntimeException | AssertionError | OutOfMemoryError e) {
      throw new AssertionError("add to " + CORPUS + ": " + fuzzCase, e);
    }
  }
}
