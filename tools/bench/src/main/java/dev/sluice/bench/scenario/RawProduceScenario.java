package dev.sluice.bench.scenario;

import dev.sluice.bench.load.LoadRequest;
import dev.sluice.bench.load.LoadResult;
import dev.sluice.bench.model.BenchMetric;
import dev.sluice.bench.model.Sample;
import dev.sluice.bench.process.RunningVariant;
import java.io.IOException;
import java.util.List;

/** Measures the cost of large and small Produce requests against the stub broker. */
public record RawProduceScenario(LoadGeneratorClient loadDriver) implements Scenario {

  private static final int LARGE_BYTES = 64 << 10;
  private static final int SMALL_BYTES = 1 << 10;
  private static final double MICROS_PER_SECOND = 1e6;

  @Override
  public void warmUp(RunningVariant variant) throws IOException {
    measure(0, variant);
    measure(0, variant);
  }

  @Override
  public List<Sample> measure(int round, RunningVariant variant) throws IOException {
    var samples = new SampleCollector(round, variant.variant());
    var large = loadDriver.execute(LoadRequest.Operation.PRODUCE_RAW, variant, LARGE_BYTES);
    samples.add(BenchMetric.STUB_64K_CPU, cpuMicrosPerRequest(large));
    samples.add(BenchMetric.STUB_64K_RATE, requestCount(large) / large.seconds());
    var small = loadDriver.execute(LoadRequest.Operation.PRODUCE_RAW, variant, SMALL_BYTES);
    samples.add(BenchMetric.STUB_1K_CPU, cpuMicrosPerRequest(small));
    samples.add(BenchMetric.STUB_1K_RATE, requestCount(small) / small.seconds());
    return samples.samples();
  }

  private static double cpuMicrosPerRequest(LoadResult result) {
    return result.cpuSeconds() * MICROS_PER_SECOND / requestCount(result);
  }

  private static double requestCount(LoadResult result) {
    return result.extraValues().getFirst();
  }
}
