package dev.sluice.simulation.quiesce;

import java.util.function.Supplier;
import java.util.stream.LongStream;

/** Runs quiesce simulations and reports the seed and trace of the first failure. */
final class QuiesceSeedRunner {

  private QuiesceSeedRunner() {}

  static void run(LongStream seeds, Supplier<QuiesceUnderTest> logic) {
    seeds.forEach(seed -> run(seed, logic));
  }

  private static void run(long seed, Supplier<QuiesceUnderTest> logic) {
    try {
      new QuiesceSimulation(seed, logic.get(), false).run();
    } catch (RuntimeException e) {
      throw new AssertionError("seed " + seed + ": " + e + "\n" + replayWithTrace(seed, logic), e);
    }
  }

  private static String replayWithTrace(long seed, Supplier<QuiesceUnderTest> logic) {
    var simulation = new QuiesceSimulation(seed, logic.get(), true);
    try {
      simulation.run();
    } catch (RuntimeException e) {
      return String.join("\n", simulation.trace().lastLines());
    }
    return "it does not break when it is run again: something beside the seed decides";
  }

  static String traceHash(long seed) {
    return new QuiesceSimulation(seed, QuiesceUnderTest.REAL.get(), true).run().hash();
  }
}
