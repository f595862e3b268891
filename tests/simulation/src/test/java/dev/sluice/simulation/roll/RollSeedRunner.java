package dev.sluice.simulation.roll;

import dev.sluice.planner.model.RollDecision;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.LongStream;

/** Runs roll simulations and reports the seed of a failed run. */
final class RollSeedRunner {

  private static final String REGRESSION_SEEDS_FILE = "seeds-that-once-failed.txt";
  private static final String TRACES_FILE = "traces.txt";

  private RollSeedRunner() {}

  /** Runs the seeds in parallel and fails on the first invariant violation. */
  static void run(
      LongStream seeds, Consumer<RollDecision> onDecision, Consumer<RollSimulation> onComplete) {
    seeds.parallel().forEach(seed -> onComplete.accept(run(seed, onDecision)));
  }

  static void run(LongStream seeds) {
    run(seeds, _ -> {}, _ -> {});
  }

  private static RollSimulation run(long seed, Consumer<RollDecision> onDecision) {
    RollSimulation simulation = new RollSimulation(seed, PlannerUnderTest.REAL, onDecision);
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

  /** Returns the seeds that have failed in the past. Each line of the file starts with a seed. */
  static LongStream regressionSeeds() throws IOException {
    return readLines(REGRESSION_SEEDS_FILE).stream()
        .filter(line -> !line.isBlank() && !line.startsWith("#"))
        .mapToLong(line -> Long.parseLong(line.strip().split(" ", 2)[0]));
  }

  /** Returns one line per seed, containing the seed and the hash of its trace. */
  static List<String> traceHashes(long... seeds) throws IOException {
    List<String> traces = new ArrayList<>();
    for (long seed : seeds) {
      traces.add(seed + " " + run(seed, _ -> {}).trace().hash());
    }
    if (Boolean.getBoolean("generate")) {
      Files.write(Path.of("src/test/resources/dev/sluice/simulation/roll", TRACES_FILE), traces);
      return List.of("written: run again without -Dgenerate=true");
    }
    return traces;
  }

  /** Returns the checked-in hashes. Regenerate them with {@code -Dgenerate=true}. */
  static List<String> recordedTraceHashes() throws IOException {
    return readLines(TRACES_FILE);
  }

  private static List<String> readLines(String resource) throws IOException {
    try (var file = RollSeedRunner.class.getResourceAsStream(resource)) {
      return new String(Objects.requireNonNull(file).readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .toList();
    }
  }
}
