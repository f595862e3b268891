package dev.sluice.bench.scenario;

import dev.sluice.bench.load.CpuClock;
import dev.sluice.bench.load.LoadRequest;
import dev.sluice.bench.model.BenchConfig;
import dev.sluice.bench.model.BenchMetric;
import dev.sluice.bench.model.Sample;
import dev.sluice.bench.model.Workload;
import dev.sluice.bench.process.RunningVariant;
import java.io.IOException;
import java.util.List;

/**
 * Measures the CPU time of one proxy process with and without an open dashboard.
 *
 * <p>The event loop's CPU time varies by more than the dashboard costs. The cost is therefore also
 * measured on the other threads alone: those of the management API, the compiler and the collector.
 */
public record DashboardScenario(LoadGeneratorClient loadDriver, BenchConfig config)
    implements Scenario {

  private static final String EVENT_LOOP_THREAD = "sluice-worker";

  private static final int REQUEST_BYTES = 64 << 10;

  private record Usage(
      double cpuSeconds, double eventLoopSeconds, double seconds, double gigabytes) {
    double cpuMsPerSecond() {
      return 1e3 * cpuSeconds / seconds;
    }

    double backgroundMsPerSecond() {
      return 1e3 * (cpuSeconds - eventLoopSeconds) / seconds;
    }

    double cpuSecondsPerGigabyte() {
      return cpuSeconds / gigabytes;
    }
  }

  private record Comparison(Usage closed, Usage open) {}

  @Override
  public void warmUp(RunningVariant variant) throws IOException, InterruptedException {
    loadDriver.execute(LoadRequest.Operation.OPEN, variant, config.idleConnections());
    dashboard(variant).whileOpen(() -> transfer(variant));
  }

  @Override
  public List<Sample> measure(int round, RunningVariant variant)
      throws IOException, InterruptedException {
    var loaded = compare(round, variant);
    double addedMsPerSecond =
        loaded.open.backgroundMsPerSecond() - loaded.closed.backgroundMsPerSecond();
    var samples = new SampleCollector(round, variant.variant());
    samples.add(BenchMetric.CPU, loaded.closed.cpuSecondsPerGigabyte());
    samples.add(
        BenchMetric.DASHBOARD_CPU_RATIO,
        loaded.open.cpuSecondsPerGigabyte() / loaded.closed.cpuSecondsPerGigabyte());
    samples.add(BenchMetric.LOADED_CPU, loaded.closed.cpuMsPerSecond());
    samples.add(BenchMetric.DASHBOARD_CPU, addedMsPerSecond);
    samples.add(
        BenchMetric.DASHBOARD_CPU_SHARE, 100 * addedMsPerSecond / loaded.closed.cpuMsPerSecond());
    return samples.samples();
  }

  /** Alternates the order, so that a trend does not favor either side. */
  private Comparison compare(int round, RunningVariant variant)
      throws IOException, InterruptedException {
    if (round % 2 == 0) {
      return new Comparison(
          transfer(variant), dashboard(variant).whileOpen(() -> transfer(variant)));
    }
    var open = dashboard(variant).whileOpen(() -> transfer(variant));
    return new Comparison(transfer(variant), open);
  }

  private DashboardClient dashboard(RunningVariant variant) {
    return new DashboardClient(variant, config.idleConnections());
  }

  /** Produces for one cycle of the dashboard's requests. */
  private Usage transfer(RunningVariant variant) throws IOException {
    long startNanos = System.nanoTime();
    double startCpuSeconds = CpuClock.seconds(variant.pid());
    double startEventLoopSeconds = CpuClock.threadSeconds(variant.pid(), EVENT_LOOP_THREAD);
    double gigabytes = 0;
    while (System.nanoTime() - startNanos < dashboard(variant).cycle().toNanos()) {
      var result = loadDriver.execute(LoadRequest.Operation.PRODUCE_RAW, variant, REQUEST_BYTES);
      gigabytes += result.extraValues().getLast() * REQUEST_BYTES / Workload.GIGABYTE;
    }
    return new Usage(
        CpuClock.seconds(variant.pid()) - startCpuSeconds,
        CpuClock.threadSeconds(variant.pid(), EVENT_LOOP_THREAD) - startEventLoopSeconds,
        (System.nanoTime() - startNanos) / 1e9,
        gigabytes);
  }

  @Override
  public void tearDown(RunningVariant variant) throws IOException {
    loadDriver.execute(LoadRequest.Operation.CLOSE, variant, 0);
  }
}
