package dev.sluice.bench;

import java.io.IOException;
import java.util.List;

/** Measures the cost of large and small Produce requests against the stub broker. */
record RawProduceScenario(LoadDriver clients) implements Scenario {

  private static final int LARGE_BYTES = 64 << 10;
  private static final int SMALL_BYTES = 1 << 10;
  private static final double MICROS = 1e6;

  @Override
  public void warm(RunningVariant arm) throws IOException {
    take(0, arm);
    take(0, arm);
  }

  @Override
  public List<Sample> take(int round, RunningVariant arm) throws IOException {
    var samples = new Samples(round, arm.arm());
    var large = clients.ask(LoadRequest.Verb.ASK, arm, LARGE_BYTES);
    samples.add(BenchMetric.STUB_64K_CPU, cpu(large));
    samples.add(BenchMetric.STUB_64K_RATE, requests(large) / large.seconds());
    var small = clients.ask(LoadRequest.Verb.ASK, arm, SMALL_BYTES);
    samples.add(BenchMetric.STUB_1K_CPU, cpu(small));
    samples.add(BenchMetric.STUB_1K_RATE, requests(small) / small.seconds());
    return samples.all();
  }

  private static double cpu(LoadResult answer) {
    return answer.cpuSeconds() * MICROS / requests(answer);
  }

  private static double requests(LoadResult answer) {
    return answer.more().getFirst();
  }
}
