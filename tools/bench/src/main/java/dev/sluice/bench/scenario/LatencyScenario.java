package dev.sluice.bench.scenario;

import dev.sluice.bench.load.LoadRequest;
import dev.sluice.bench.model.BenchConfig;
import dev.sluice.bench.model.BenchMetric;
import dev.sluice.bench.model.MedianConfidenceInterval;
import dev.sluice.bench.model.Sample;
import dev.sluice.bench.model.Workload;
import dev.sluice.bench.process.RunningVariant;
import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Measures produce latency at a fixed fraction of the throughput of a direct connection. */
public final class LatencyScenario implements Scenario {

  private static final double LOAD_FACTOR = 0.35;
  private static final int MEASUREMENT_SECONDS = 4;
  private static final int WARM_UP_SECONDS = 2;
  private static final double NANOS_PER_SECOND = 1e9;
  private static final double PERCENT = 100;

  private final LoadGeneratorClient loadDriver;
  private final BenchConfig config;
  private final double recordsPerSecond;

  private LatencyScenario(
      LoadGeneratorClient loadDriver, BenchConfig config, double recordsPerSecond) {
    this.loadDriver = loadDriver;
    this.config = config;
    this.recordsPerSecond = recordsPerSecond;
  }

  /** Measures direct throughput and derives the scenario's rate from it. */
  public static LatencyScenario calibrate(
      LoadGeneratorClient loadDriver, BenchConfig config, RunningVariant direct, PrintStream out)
      throws IOException {
    var rates = new ArrayList<Double>();
    for (int i = 0; i < config.calibrationRounds(); i++) {
      int records = Workload.LATENCY.records().count(config.schedule(Workload.LATENCY).gigabytes());
      try (var topic = loadDriver.createTopic(Workload.LATENCY, direct, records)) {
        var result = topic.execute(LoadRequest.Operation.PRODUCE);
        rates.add(
            result.extraValues().getFirst()
                / Workload.LATENCY.records().bytes()
                / result.seconds());
      }
    }
    double capacity = MedianConfidenceInterval.of(rates).median();
    out.printf(
        Locale.ROOT,
        "Direct throughput is %.0f records/s; running the open loop at %.0f%n",
        capacity,
        LOAD_FACTOR * capacity);
    return new LatencyScenario(loadDriver, config, LOAD_FACTOR * capacity);
  }

  double recordsPerSecond() {
    return recordsPerSecond;
  }

  @Override
  public void warmUp(RunningVariant variant) throws IOException {
    new ThroughputScenario(loadDriver, Workload.LATENCY, config).warmUp(variant);
    measure(0, variant, WARM_UP_SECONDS);
  }

  @Override
  public List<Sample> measure(int round, RunningVariant variant) throws IOException {
    return measure(round, variant, MEASUREMENT_SECONDS);
  }

  private List<Sample> measure(int round, RunningVariant variant, int seconds) throws IOException {
    try (var topic = loadDriver.createTopic(Workload.LATENCY, variant, 1)) {
      double startCpuSeconds = loadDriver.cpuSeconds();
      long startNanos = System.nanoTime();
      var result = topic.produceAtFixedRate(seconds, recordsPerSecond, config.fixedRateLingerMs());
      double elapsedSeconds = (System.nanoTime() - startNanos) / NANOS_PER_SECOND;
      var values = result.extraValues();
      var samples = new SampleCollector(round, variant.variant());
      samples.add(BenchMetric.P50, values.get(0));
      samples.add(BenchMetric.P99, values.get(1));
      samples.add(BenchMetric.P999, values.get(2));
      samples.add(
          BenchMetric.BROKER_AND_CLIENT_CPU,
          (loadDriver.cpuSeconds() - startCpuSeconds) / elapsedSeconds * PERCENT);
      samples.add(
          BenchMetric.FIXED_RATE_CPU, result.cpuSeconds() / values.getLast() * Workload.GIGABYTE);
      return samples.samples();
    }
  }
}
