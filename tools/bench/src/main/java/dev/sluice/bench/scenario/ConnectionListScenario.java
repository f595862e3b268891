package dev.sluice.bench.scenario;

import dev.sluice.bench.load.LoadRequest;
import dev.sluice.bench.model.BenchMetric;
import dev.sluice.bench.model.Sample;
import dev.sluice.bench.process.RunningVariant;
import java.io.IOException;
import java.util.List;

/** Measures how long a freshly started proxy takes to return pages of its connection list. */
public record ConnectionListScenario(LoadGeneratorClient loadDriver, int connections)
    implements Scenario {

  @Override
  public void warmUp(RunningVariant variant) {
    // Each round starts a new process.
  }

  @Override
  public List<Sample> measure(int round, RunningVariant variant)
      throws IOException, InterruptedException {
    var client = new DashboardClient(variant, connections);
    var samples = new SampleCollector(round, variant.variant());
    var list = DashboardClient.CLUSTER + "/connections";
    try {
      loadDriver.execute(LoadRequest.Operation.OPEN, variant, connections);
      client.timeMs("/readyz"); // Excludes the startup of this HTTP client.
      samples.add(BenchMetric.FIRST_PAGE, client.timeMs(list));
      samples.add(
          BenchMetric.LAST_PAGE, client.timeMs(list + "?offset=" + (connections - 1) / 100 * 100));
      samples.add(BenchMetric.SORTED_PAGE, client.timeMs(list + "?sort=address&order=desc"));
      // Every connection matches, but only in the field that is searched last.
      samples.add(BenchMetric.SEARCHED_PAGE, client.timeMs(list + "?search=127.0&sort=software"));
      return samples.samples();
    } finally {
      loadDriver.execute(LoadRequest.Operation.CLOSE, variant, 0);
    }
  }
}
