package dev.sluice.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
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

  public String traceHash(long seed) {
    return run(seed, tracingFactory.apply(seed)).trace().hash();
  }

  /**
   * Compares trace hashes with {@code traces.txt} of the given resource directory. Overwrites the
   * file first if {@code -Dgenerate=true} is set.
   */
  public void assertRecordedTraces(String dir, long... seeds) throws IOException {
    var file = RESOURCES_DIR.resolve(dir, "traces.txt");
    var hashes = LongStream.of(seeds).mapToObj(seed -> seed + " " + traceHash(seed)).toList();
    if (Boolean.getBoolean("generate")) {
      Files.write(file, hashes);
    }
    assertThat(hashes)
        .as(
            "The traces changed. If that is intended, run: mvn -pl tests/simulation -am"
                + " test -Dtest='*SimulationTest#*Traces' -Dgenerate=true"
                + " -Dsurefire.failIfNoSpecifiedTests=false")
        .isEqualTo(Files.readAllLines(file));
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
