package dev.sluice.simulation.lifecycle;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.LongStream;

/** Runs lifecycle simulations and reports the seed and trace of the first failure. */
final class LifecycleSeedRunner {

  private static final String REGRESSION_SEEDS_FILE = "seeds-that-once-failed.txt";
  private static final String TRACES_FILE = "traces.txt";

  private LifecycleSeedRunner() {}

  static void run(LongStream seeds, Supplier<LifecycleUnderTest> logic) {
    seeds.forEach(seed -> run(seed, logic.get()));
  }

  private static LifecycleSimulation run(long seed, LifecycleUnderTest logic) {
    var simulation = new LifecycleSimulation(seed, logic);
    try {
      simulation.run();
    } catch (RuntimeException e) {
      throw new AssertionError(
          "seed "
              + seed
              + ": "
              + e
              + "\nmended? add the seed to "
              + REGRESSION_SEEDS_FILE
              + "\n"
              + String.join("\n", simulation.trace().lastLines()),
          e);
    }
    return simulation;
  }

  /** Returns the seeds that have failed in the past. */
  static LongStream regressionSeeds() throws IOException {
    return readLines(REGRESSION_SEEDS_FILE).stream()
        .filter(line -> !line.isBlank() && !line.startsWith("#"))
        .mapToLong(line -> Long.parseLong(line.strip().split(" ", 2)[0]));
  }

  /** Returns one line per seed with the hash of its trace. */
  static List<String> tracesOf(long... seeds) throws IOException {
    var traces = new ArrayList<String>();
    for (long seed : seeds) {
      traces.add(seed + " " + run(seed, LifecycleUnderTest.REAL.get()).trace().hash());
    }
    return traces;
  }

  /** Returns the recorded hashes, first overwriting them if {@code -Dgenerate=true} is set. */
  static List<String> recordedTraces(List<String> traces) throws IOException {
    if (Boolean.getBoolean("generate")) {
      Files.write(
          Path.of("src/test/resources/dev/sluice/simulation/lifecycle", TRACES_FILE), traces);
      return traces;
    }
    return readLines(TRACES_FILE);
  }

  private static List<String> readLines(String resource) throws IOException {
    try (var file = LifecycleSeedRunner.class.getResourceAsStream(resource)) {
      return new String(Objects.requireNonNull(file).readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .toList();
    }
  }
}
