// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.stream.LongStream;

/** Runs simulations and reports the seed and trace of the first failure. */
public final class SeedRunner<S extends Simulation> {

  private static final Path RESOURCES_DIR = Path.of("src/test/resources/dev/sluice/simulation");

  private final LongFunction<S> factory;
  private final LongFunction<S> tracingFactory;

  public SeedRunner(LongFunction<S> factory) {
    this(factory, factory);
  }

  /** Creates a runner for a simulation that is too slow to trace on every run. */
  public SeedRunner(LongFunction<S> factory, LongFunction<S> tracingFactory) {
    this.factory = factory;
    this.tracingFactory = tracingFactory;
  }

  /** Returns the seeds of an acceptance run. {@code -Dseeds} overrides their number. */
  public static LongStream acceptanceSeeds(long defaultCount) {
    return LongStream.range(0, Long.getLong("seeds", defaultCount)).parallel();
  }

  public void runAll(LongStream seeds) {
    seeds.forEach(this::run);
  }

  /** Runs one seed and returns the completed simulation. */
  public S run(long seed) {
    return run(seed, factory.apply(seed));
  }

  private S run(long seed, S simulation) {
    try {
      simulation.run();
      return simulation;
    } catch (RuntimeException e) {
      throw new AssertionError(
          "Seed %d failed; keep it as a regression seed: %s%n%s".formatted(seed, e, replay(seed)),
          e);
    }
  }

  /** Runs the seeds in {@code regression-seeds.txt} of the given resource directory. */
  public void runRegressionSeeds(String dir) throws IOException {
    runAll(
        Files.readAllLines(RESOURCES_DIR.resolve(dir, "regression-seeds.txt")).stream()
            .filter(line -> !line.isBlank() && !line.startsWith("#"))
            .mapToLong(line -> Long.parseLong(line.strip().split(" ", 2)[0])));
  }

  /** Checks that each seed gives the same trace twice, so that a failure can be replayed. */
  public void assertRepeatable(LongStream seeds) {
    Set<String> hashes = new HashSet<>();
    for (long seed : seeds.toArray()) {
      String first = traceHash(seed);
      assertThat(traceHash(seed)).as("second trace of seed %d", seed).isEqualTo(first);
      hashes.add(first);
    }
    assertThat(hashes).as("traces of different seeds").hasSizeGreaterThan(1);
  }

  private String traceHash(long seed) {
    return run(seed, tracingFactory.apply(seed)).trace().hash();
  }

  private String replay(long seed) {
    var simulation = tracingFactory.apply(seed);
    try {
      simulation.run();
    } catch (RuntimeException _) {
      return String.join("\n", simulation.trace().lastLines());
    }
    return "The seed passed when replayed, so the simulation is not deterministic.";
  }
}
