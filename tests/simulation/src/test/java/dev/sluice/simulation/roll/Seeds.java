package dev.sluice.simulation.roll;

import dev.sluice.planner.RollDecision;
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
final class Seeds {

  private static final String CORPUS = "seeds-that-once-failed.txt";
  private static final String TRACES = "traces.txt";

  private Seeds() {}

  /** Runs the seeds in parallel and fails on the first invariant violation. */
  static void run(LongStream seeds, Consumer<RollDecision> seen, Consumer<RollSimulation> after) {
    seeds.parallel().forEach(seed -> after.accept(run(seed, seen)));
  }

  static void run(LongStream seeds) {
    run(seeds, _ -> {}, _ -> {});
  }

  private static RollSimulation run(long seed, Consumer<RollDecision> seen) {
    RollSimulation world = new RollSimulation(seed, PlannerUnderTest.REAL, seen);
    try {
      world.run();
    } catch (RuntimeException broken) {
      throw new AssertionError(
          "seed "
              + seed
              + ": "
              + broken
              + "\nmended? add the seed to "
              + CORPUS
              + "\n"
              + String.join("\n", world.trace().lastLines()),
          broken);
    }
    return world;
  }

  /** Returns the seeds that have failed in the past. Each line of the file starts with a seed. */
  static LongStream corpus() throws IOException {
    return lines(CORPUS).stream()
        .filter(line -> !line.isBlank() && !line.startsWith("#"))
        .mapToLong(line -> Long.parseLong(line.strip().split(" ", 2)[0]));
  }

  /** Returns one line per seed, containing the seed and the hash of its trace. */
  static List<String> tracesOf(long... seeds) throws IOException {
    List<String> traces = new ArrayList<>();
    for (long seed : seeds) {
      traces.add(seed + " " + run(seed, _ -> {}).trace().hash());
    }
    if (Boolean.getBoolean("generate")) {
      Files.write(Path.of("src/test/resources/dev/sluice/simulation/roll", TRACES), traces);
      return List.of("written: run again without -Dgenerate=true");
    }
    return traces;
  }

  /** Returns the checked-in hashes. Regenerate them with {@code -Dgenerate=true}. */
  static List<String> recordedTraces() throws IOException {
    return lines(TRACES);
  }

  private static List<String> lines(String resource) throws IOException {
    try (var file = Seeds.class.getResourceAsStream(resource)) {
      return new String(Objects.requireNonNull(file).readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .toList();
    }
  }
}
