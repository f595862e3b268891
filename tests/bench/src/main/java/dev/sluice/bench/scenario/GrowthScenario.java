// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.scenario;

import dev.sluice.bench.model.BenchMetric;
import dev.sluice.bench.model.SampleLog;
import dev.sluice.bench.model.Schedule;
import dev.sluice.bench.model.Workload;
import dev.sluice.bench.process.ProxyLauncher;
import dev.sluice.bench.process.ProxyVariant;
import dev.sluice.bench.process.RunningProxy;
import dev.sluice.localcluster.ports.FreePorts;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Measures what a process costs with 1, 50 and 500 virtual clusters that have no clients. */
public record GrowthScenario(ProxyLauncher launcher, Schedule schedule, SampleLog samples) {

  private static final List<Integer> SIZES = List.of(1, 50, 500);

  /** Runs all rounds. */
  public void run() throws IOException, InterruptedException {
    var proxies = new LinkedHashMap<Integer, RunningProxy>();
    try {
      for (int size : SIZES) {
        int port = FreePorts.allocateRange(2 * size);
        var yaml =
            IntStream.range(0, size)
                .mapToObj(
                    i ->
                        launcher.virtualCluster(
                            "c" + i,
                            port + 2 * i,
                            ProxyVariant.Security.NONE,
                            i == 0 ? LimitReload.INITIAL_KEY : ""))
                .collect(Collectors.joining());
        for (int round = 1; round <= schedule.shortRounds(); round++) {
          Optional.ofNullable(proxies.remove(size)).ifPresent(RunningProxy::close);
          long start = System.nanoTime();
          proxies.put(
              size, launcher.startSluice(ProxyVariant.SLUICE, "growth-" + size, port, yaml));
          add(size, round, BenchMetric.STARTUP, (System.nanoTime() - start) / 1e9);
        }
      }
      Thread.sleep(
          schedule.idle().multipliedBy(2)); // The JIT compiler is still busy with the startup.
      for (int round = 1; round <= schedule.shortRounds(); round++) {
        measureIdle(proxies, round);
      }
      // Reloads are rare, so they get no warm-up.
      for (var proxy : proxies.entrySet()) {
        for (int round = 1; round <= schedule.rounds(); round++) {
          double millis = LimitReload.apply(proxy.getValue(), round).toNanos() / 1e6;
          add(proxy.getKey(), round, BenchMetric.RELOAD, millis);
        }
      }
    } finally {
      proxies.values().forEach(RunningProxy::close);
    }
  }

  private void measureIdle(Map<Integer, RunningProxy> proxies, int round)
      throws IOException, InterruptedException {
    var before = proxies.values().stream().map(RunningProxy::cpuSeconds).toList().iterator();
    Thread.sleep(schedule.idle());
    for (var proxy : proxies.entrySet()) {
      double seconds = proxy.getValue().cpuSeconds() - before.next();
      add(
          proxy.getKey(),
          round,
          BenchMetric.IDLE_CPU,
          100 * seconds / (schedule.idle().toNanos() / 1e9));
      add(proxy.getKey(), round, BenchMetric.RSS, proxy.getValue().residentBytes() / 1e6);
    }
  }

  private void add(int size, int round, BenchMetric metric, double value) throws IOException {
    samples.add(Workload.GROWTH, Integer.toString(size), round, metric, value);
  }
}
