package dev.sluice.bench.scenario;

import dev.sluice.bench.load.LoadRequest;
import dev.sluice.bench.model.BenchMetric;
import dev.sluice.bench.model.Sample;
import dev.sluice.bench.process.RunningVariant;
import java.io.IOException;
import java.util.List;

/**
 * Measures the resident memory per idle connection of a freshly started variant.
 *
 * <p>Heap sizing and JIT compilation affect a JVM's RSS more than a thousand connections do. JVM
 * variants therefore run interpreted with a small young generation and collect garbage before each
 * measurement.
 */
public record IdleConnectionMemoryScenario(LoadGeneratorClient loadDriver, int maxConnections)
    implements Scenario {

  public static final List<String> JVM_OPTIONS = List.of("-Xmn16m", "-Xint");

  /** Excludes one-time initialization from the measurement. */
  private static final int BASELINE_CONNECTIONS = 200;

  private static final int LOW_CONNECTIONS = 1_000;
  private static final double BYTES_PER_KB = 1e3;

  @Override
  public void warmUp(RunningVariant variant) {
    // Each round starts a new process.
  }

  @Override
  public List<Sample> measure(int round, RunningVariant variant)
      throws IOException, InterruptedException {
    var samples = new SampleCollector(round, variant.variant());
    try {
      long baselineBytes = measureRss(BASELINE_CONNECTIONS, variant);
      samples.add(
          BenchMetric.IDLE_MEMORY_1K,
          kilobytesPerConnection(
              measureRss(LOW_CONNECTIONS, variant) - baselineBytes,
              LOW_CONNECTIONS - BASELINE_CONNECTIONS));
      samples.add(
          BenchMetric.IDLE_MEMORY_10K,
          kilobytesPerConnection(
              measureRss(maxConnections, variant) - baselineBytes,
              maxConnections - BASELINE_CONNECTIONS));
      samples.addRss(variant);
      return samples.samples();
    } finally {
      loadDriver.execute(LoadRequest.Operation.CLOSE, variant, 0);
    }
  }

  private long measureRss(int connections, RunningVariant variant)
      throws IOException, InterruptedException {
    loadDriver.execute(LoadRequest.Operation.OPEN, variant, connections);
    variant.collectGarbage();
    return variant.rssBytes().orElseThrow();
  }

  private static double kilobytesPerConnection(long bytes, int connections) {
    return bytes / BYTES_PER_KB / connections;
  }
}
