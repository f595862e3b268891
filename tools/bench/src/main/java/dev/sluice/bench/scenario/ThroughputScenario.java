package dev.sluice.bench.scenario;

import dev.sluice.bench.load.LoadRequest;
import dev.sluice.bench.load.LoadResult;
import dev.sluice.bench.model.BenchConfig;
import dev.sluice.bench.model.BenchMetric;
import dev.sluice.bench.model.Sample;
import dev.sluice.bench.model.Workload;
import dev.sluice.bench.process.RunningVariant;
import java.io.IOException;
import java.util.List;

/** Measures throughput and CPU cost by producing to a new topic and then consuming it. */
public final class ThroughputScenario implements Scenario {

  private final LoadGeneratorClient loadDriver;
  private final Workload workload;
  private final BenchConfig config;

  public ThroughputScenario(LoadGeneratorClient loadDriver, Workload workload, BenchConfig config) {
    this.loadDriver = loadDriver;
    this.workload = workload;
    this.config = config;
  }

  @Override
  public void warmUp(RunningVariant variant) throws IOException {
    measure(0, variant, workload.records().count(config.warmUpGigabytes()));
  }

  @Override
  public List<Sample> measure(int round, RunningVariant variant) throws IOException {
    return measure(round, variant, workload.records().count(config.gigabytes()));
  }

  private List<Sample> measure(int round, RunningVariant variant, int records) throws IOException {
    try (var topic = loadDriver.createTopic(workload, variant, records)) {
      var produced = topic.execute(LoadRequest.Operation.PRODUCE);
      var consumed = topic.execute(LoadRequest.Operation.CONSUME);
      var samples = new SampleCollector(round, variant.variant());
      samples.add(BenchMetric.PRODUCE_CPU, cpuSecondsPerGigabyte(produced));
      samples.add(BenchMetric.CONSUME_CPU, cpuSecondsPerGigabyte(consumed));
      samples.add(
          BenchMetric.CPU, cpuSecondsPerGigabyte(produced) + cpuSecondsPerGigabyte(consumed));
      samples.add(BenchMetric.PRODUCE_RATE, megabytesPerSecond(produced));
      samples.add(BenchMetric.CONSUME_RATE, megabytesPerSecond(consumed));
      // The harmonic mean weights both phases as if they transferred the same volume.
      samples.add(
          BenchMetric.RATE,
          2 / (1 / megabytesPerSecond(produced) + 1 / megabytesPerSecond(consumed)));
      samples.addRss(variant);
      return samples.samples();
    }
  }

  private static double cpuSecondsPerGigabyte(LoadResult result) {
    return result.cpuSeconds() / bytes(result) * Workload.GIGABYTE;
  }

  private static double megabytesPerSecond(LoadResult result) {
    return bytes(result) / SampleCollector.MEGABYTE / result.seconds();
  }

  private static double bytes(LoadResult result) {
    return result.extraValues().getFirst();
  }
}
