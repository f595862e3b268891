// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.scenario;

import dev.sluice.bench.model.BenchMetric;
import dev.sluice.bench.model.SampleLog;
import dev.sluice.bench.model.Schedule;
import dev.sluice.bench.model.Workload;
import dev.sluice.bench.process.AllocationCounter;
import dev.sluice.bench.process.BenchCluster;
import dev.sluice.bench.process.ProxyLauncher;
import dev.sluice.bench.process.ProxyVariant;
import dev.sluice.bench.process.RunningProxy;
import dev.sluice.bench.process.SystemCallCounter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Measures the cost of a gigabyte in the steady state.
 *
 * <p>A shared CPU changes its speed within seconds, so the variants take turns in random order, in
 * many short rounds. Counting disturbs the CPU time, and therefore has rounds of its own at the
 * end.
 */
public final class ThroughputScenario implements AutoCloseable {

  private static final int FETCH_BYTES = 1 << 20;

  private record Target(
      ProxyVariant variant, RunningProxy proxy, Workload workload, TopicLoad load, int bytes) {

    double gigabytes() {
      return bytes / 1e9;
    }

    void transfer() {
      load.produce(bytes);
      load.consume(bytes);
    }
  }

  private final BenchCluster cluster;
  private final ProxyLauncher launcher;
  private final Schedule schedule;
  private final SampleLog samples;
  private final Map<ProxyVariant, RunningProxy> proxies = new LinkedHashMap<>();
  private final List<Target> targets = new ArrayList<>();

  public ThroughputScenario(
      BenchCluster cluster, ProxyLauncher launcher, Schedule schedule, SampleLog samples) {
    this.cluster = cluster;
    this.launcher = launcher;
    this.schedule = schedule;
    this.samples = samples;
  }

  /**
   * Runs both record sizes, with one process for each variant.
   *
   * @param variants those for 1,000-byte records in batches of 64 KiB
   * @param smallRecordVariants those of them that also get 100-byte records in batches of 16 KiB
   */
  public void run(List<ProxyVariant> variants, List<ProxyVariant> smallRecordVariants)
      throws Exception {
    for (var variant : launcher.prepare(variants)) {
      proxies.put(variant, launcher.start(variant));
      addTarget(variant, Workload.RECORDS_1000, 1_000, 64 << 10, schedule.roundBytes());
      if (smallRecordVariants.contains(variant)) {
        addTarget(variant, Workload.RECORDS_100, 100, 16 << 10, schedule.roundBytes() / 4);
      }
    }
    proxies.forEach(this::warmUp);
    for (int round = 1; round <= 2 * schedule.rounds(); round++) {
      targets.forEach(Target::transfer); // The JIT compiler catches up.
    }
    long end = System.nanoTime() + schedule.measurement().multipliedBy(targets.size()).toNanos();
    var order = new ArrayList<>(targets);
    for (int round = 1; round <= schedule.rounds() || System.nanoTime() - end < 0; round++) {
      for (var target : order) {
        measureCpu(target, round);
      }
      Collections.shuffle(order);
      order.sort(Comparator.comparing(Target::workload)); // Keeps the compared ones close in time.
    }
    for (var target : targets) {
      add(target, 1, BenchMetric.PEAK_RSS, target.proxy().peakResidentBytes() / 1e6);
    }
    for (var target : targets) {
      count(target);
    }
  }

  private void addTarget(
      ProxyVariant variant, Workload workload, int recordBytes, int batchBytes, int roundBytes) {
    var proxy = Objects.requireNonNull(proxies.get(variant));
    var connection = cluster.clientConfig(proxy.bootstrapServers(), variant.security());
    var load =
        new TopicLoad(connection, variant.topic(workload), recordBytes, batchBytes, FETCH_BYTES);
    targets.add(new Target(variant, proxy, workload, load, roundBytes));
  }

  /**
   * The JIT compiler counts calls, which small requests add far faster than the measured ones. It
   * discards code when it first sees a connection close, so that happens from the start.
   */
  private void warmUp(ProxyVariant variant, RunningProxy proxy) {
    System.err.println("Warming up " + variant.name() + " ...");
    long end = System.nanoTime() + schedule.warmUp().toNanos();
    var connection = cluster.clientConfig(proxy.bootstrapServers(), variant.security());
    int bytes = schedule.roundBytes() / 200; // One request and one fetch for each 100 bytes.
    do {
      targets.stream().filter(target -> target.variant().equals(variant)).forEach(Target::transfer);
      try (var small = new TopicLoad(connection, variant.topic(Workload.WARM_UP), 100, 1, 1)) {
        small.produce(bytes);
        small.consume(bytes);
      }
    } while (proxy.isSluice() && System.nanoTime() - end < 0);
  }

  private void measureCpu(Target target, int round) throws IOException {
    double start = target.proxy().cpuSeconds();
    target.load().produce(target.bytes());
    double produced = target.proxy().cpuSeconds();
    target.load().consume(target.bytes());
    double consumed = target.proxy().cpuSeconds();
    add(target, round, BenchMetric.PRODUCE_CPU, (produced - start) / target.gigabytes());
    add(target, round, BenchMetric.CONSUME_CPU, (consumed - produced) / target.gigabytes());
    add(target, round, BenchMetric.CPU, (consumed - start) / target.gigabytes());
  }

  private void count(Target target) throws Exception {
    var proxy = target.proxy();
    for (int round = 1; round <= schedule.shortRounds(); round++) {
      var calls = SystemCallCounter.during(proxy.pid(), target::transfer);
      if (calls.isPresent()) {
        add(target, round, BenchMetric.SYSTEM_CALLS, calls.getAsLong() / target.gigabytes());
      }
    }
    if (!proxy.isSluice()) {
      return;
    }
    add(target, 1, BenchMetric.PEAK_BUFFERS, proxy.bufferBytes() / 1e6);
    try (var allocated = new AllocationCounter(proxy.pid())) {
      for (int round = 1; round <= schedule.shortRounds(); round++) {
        long before = allocated.bytes();
        target.transfer();
        add(
            target,
            round,
            BenchMetric.ALLOCATED,
            (allocated.bytes() - before) / 1e6 / target.gigabytes());
      }
    }
  }

  private void add(Target target, int round, BenchMetric metric, double value) throws IOException {
    samples.add(target.workload(), target.variant().name(), round, metric, value);
  }

  @Override
  public void close() {
    targets.forEach(target -> target.load().close());
    proxies.values().forEach(RunningProxy::close);
  }
}
