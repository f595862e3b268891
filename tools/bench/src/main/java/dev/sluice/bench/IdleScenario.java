package dev.sluice.bench;

import java.io.IOException;
import java.util.List;

/**
 * Measures the resident memory per idle connection of a freshly started variant.
 *
 * <p>Heap sizing and JIT compilation affect a JVM's RSS more than a thousand connections do. JVM
 * variants therefore run interpreted with a small young generation and collect garbage before each
 * measurement.
 */
record IdleScenario(LoadDriver clients, int many) implements Scenario {

  static final List<String> JVM_OPTIONS = List.of("-Xmn16m", "-Xint");

  /** Excludes one-time initialization from the measurement. */
  private static final int FIRST = 200;

  private static final int FEW = 1_000;
  private static final double BYTES_PER_KB = 1e3;

  @Override
  public void warm(RunningVariant arm) {
    // Each round starts a new process.
  }

  @Override
  public List<Sample> take(int round, RunningVariant arm) throws IOException, InterruptedException {
    var samples = new Samples(round, arm.arm());
    try {
      long before = residentWith(FIRST, arm);
      samples.add(BenchMetric.IDLE_FEW, each(residentWith(FEW, arm) - before, FEW - FIRST));
      samples.add(BenchMetric.IDLE_MANY, each(residentWith(many, arm) - before, many - FIRST));
      samples.addResident(arm);
      return samples.all();
    } finally {
      clients.ask(LoadRequest.Verb.CLOSE, arm, 0);
    }
  }

  private long residentWith(int connections, RunningVariant arm)
      throws IOException, InterruptedException {
    clients.ask(LoadRequest.Verb.OPEN, arm, connections);
    arm.collectGarbage();
    return arm.resident().orElseThrow();
  }

  private static double each(long bytes, int connections) {
    return bytes / BYTES_PER_KB / connections;
  }
}
