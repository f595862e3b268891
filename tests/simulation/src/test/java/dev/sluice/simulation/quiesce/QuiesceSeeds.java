package dev.sluice.simulation.quiesce;

import java.util.function.Supplier;
import java.util.stream.LongStream;

/** Runs quiesce simulations and reports the seed and trace of the first failure. */
final class QuiesceSeeds {

  private QuiesceSeeds() {}

  static void run(LongStream seeds, Supplier<QuiesceDecisions> decisions) {
    seeds.forEach(seed -> run(seed, decisions));
  }

  private static void run(long seed, Supplier<QuiesceDecisions> decisions) {
    try {
      new QuiesceSimulation(seed, decisions.get(), false).run();
    } catch (RuntimeException broken) {
      throw new AssertionError(
          "seed " + seed + ": " + broken + "\n" + story(seed, decisions), broken);
    }
  }

  private static String story(long seed, Supplier<QuiesceDecisions> decisions) {
    var world = new QuiesceSimulation(seed, decisions.get(), true);
    try {
      world.run();
    } catch (RuntimeException again) {
      return String.join("\n", world.trace().lastLines());
    }
    return "it does not break when it is run again: something beside the seed decides";
  }

  static String hash(long seed) {
    return new QuiesceSimulation(seed, QuiesceDecisions.REAL.get(), true).run().hash();
  }
}
