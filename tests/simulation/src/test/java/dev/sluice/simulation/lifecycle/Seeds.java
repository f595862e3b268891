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
final class Seeds {

  private static final String CORPUS = "seeds-that-once-failed.txt";
  private static final String TRACES = "traces.txt";

  private Seeds() {}

  static void run(LongStream seeds, Supplier<Decisions> decisions) {
    seeds.forEach(seed -> run(seed, decisions.get()));
  }

  private static LifecycleSimulation run(long seed, Decisions decisions) {
    var world = new LifecycleSimulation(seed, decisions);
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

  /** Returns the seeds that have failed in the past. */
  static LongStream corpus() throws IOException {
    return lines(CORPUS).stream()
        .filter(line -> !line.isBlank() && !line.startsWith("#"))
        .mapToLong(line -> Long.parseLong(line.strip().split(" ", 2)[0]));
  }

  /** Returns one line per seed with the hash of its trace. */
  static List<String> tracesOf(long... seeds) throws IOException {
    var traces = new ArrayList<String>();
    for (long seed : seeds) {
      traces.add(seed + " " + run(seed, Decisions.REAL.get()).trace().hash());
    }
    return traces;
  }

  /** Returns the recorded hashes, first overwriting them if {@code -Dgenerate=true} is set. */
  static List<String> recorded(List<String> traces) throws IOException {
    if (Boolean.getBoolean("generate")) {
      Files.write(Path.of("src/test/resources/dev/sluice/simulation/lifecycle", TRACES), traces);
      return traces;
    }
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
