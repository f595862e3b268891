package dev.sluice.bench;

import dev.sluice.bench.model.BenchConfig;
import dev.sluice.bench.model.ProxyVariant;
import dev.sluice.bench.model.Sample;
import dev.sluice.bench.model.Schedule;
import dev.sluice.bench.model.VariantBackendPair;
import dev.sluice.bench.model.Workload;
import dev.sluice.bench.model.WorkloadResult;
import dev.sluice.bench.process.BenchCluster;
import dev.sluice.bench.process.LoadProcess;
import dev.sluice.bench.process.RunningVariant;
import dev.sluice.bench.process.StubBrokerProcess;
import dev.sluice.bench.process.VariantBinaries;
import dev.sluice.bench.process.VariantLauncher;
import dev.sluice.bench.scenario.ConnectionListScenario;
import dev.sluice.bench.scenario.DashboardScenario;
import dev.sluice.bench.scenario.HandshakeScenario;
import dev.sluice.bench.scenario.IdleConnectionMemoryScenario;
import dev.sluice.bench.scenario.LatencyScenario;
import dev.sluice.bench.scenario.LifecycleTimingScenario;
import dev.sluice.bench.scenario.LoadGeneratorClient;
import dev.sluice.bench.scenario.MetadataScenario;
import dev.sluice.bench.scenario.RawProduceScenario;
import dev.sluice.bench.scenario.Scenario;
import dev.sluice.bench.scenario.ThroughputScenario;
import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.stream.Collectors;

/**
 * Runs workloads against a shared broker, stub and load generator.
 *
 * <p>All variants of a workload stay running, so that JVM warm-up is not measured. Each round loads
 * them one at a time in random order.
 */
final class BenchmarkRunner implements AutoCloseable {

  private final BenchConfig config;
  private final VariantBinaries binaries;
  private final PrintStream out;
  private final Random random;
  private final BenchCluster cluster;
  private final LoadProcess loadProcess;
  private final StubBrokerProcess stub;
  private final LoadGeneratorClient loadDriver;
  private final VariantLauncher launcher;

  private BenchmarkRunner(
      BenchConfig config, VariantBinaries binaries, PrintStream out, BenchCluster cluster)
      throws IOException, InterruptedException {
    this.config = config;
    this.binaries = binaries;
    this.out = out;
    this.random = new Random(config.seed());
    this.cluster = cluster;
    this.loadProcess = LoadProcess.start();
    this.stub = StubBrokerProcess.start(cluster);
    this.loadDriver = new LoadGeneratorClient(loadProcess, cluster);
    this.launcher = new VariantLauncher(cluster, stub, binaries, config.variantCpu());
  }

  /** Starts the broker, the stub and the load generator. */
  static BenchmarkRunner start(BenchConfig config, VariantBinaries binaries, PrintStream out)
      throws IOException, InterruptedException {
    var bindings =
        config.workloads().stream()
            .flatMap(
                workload ->
                    config.variants(workload).stream()
                        .map(variant -> new VariantBackendPair(variant, workload.backend())))
            .distinct()
            .toList();
    var cluster = BenchCluster.start(bindings);
    try {
      return new BenchmarkRunner(config, binaries, out, cluster);
    } catch (Throwable t) {
      cluster.close();
      throw t;
    }
  }

  /** Runs all rounds of a workload and stops its variants, even on failure. */
  WorkloadResult run(Workload workload) throws IOException, InterruptedException {
    out.printf("%n%s: %s%n", workload.label(), workload.title());
    return switch (workload) {
      case IDLE ->
          runWithFreshVariants(
              workload,
              new IdleConnectionMemoryScenario(loadDriver, config.idleConnections()),
              launcher.withJvmOptions(IdleConnectionMemoryScenario.JVM_OPTIONS));
      case CONNECTIONS ->
          runWithFreshVariants(
              workload, new ConnectionListScenario(loadDriver, config.idleConnections()), launcher);
      case HANDSHAKES -> {
        var scenario = new HandshakeScenario(loadDriver, config.idleConnections());
        scenario.warmUp(launcher.start(ProxyVariant.DIRECT, workload));
        yield runWithFreshVariants(workload, scenario, launcher);
      }
      case LIFECYCLE ->
          new WorkloadResult(
              workload,
              new LifecycleTimingScenario(
                      loadDriver, launcher, binaries, stub.address(workload.backend()))
                  .run(config));
      default -> runWithLongLivedVariants(workload);
    };
  }

  private WorkloadResult runWithLongLivedVariants(Workload workload)
      throws IOException, InterruptedException {
    var schedule = config.schedule(workload);
    var running = new ArrayList<RunningVariant>();
    var samples = new ArrayList<Sample>();
    try {
      for (var variant : config.variants(workload)) {
        running.add(launcher.start(variant, workload));
      }
      var scenario = createScenario(workload);
      for (var variant : running) {
        scenario.verify(variant);
      }
      int warmUpRounds = warmUp(scenario, running, schedule);
      long startNanos = System.nanoTime();
      int round = 0;
      while (schedule.needsRound(round, secondsSince(startNanos) / running.size())) {
        round++;
        for (var variant : shuffled(running)) {
          recordSamples(scenario.measure(round, variant), samples);
        }
      }
      for (var variant : running) {
        scenario.tearDown(variant);
      }
      var notes = new ArrayList<>(scenario.notes());
      notes.add(
          "rounds: %d measured, %d for the warm-up of each JVM".formatted(round, warmUpRounds));
      return new WorkloadResult(workload, samples, notes);
    } finally {
      running.forEach(RunningVariant::close);
    }
  }

  /** Returns the number of rounds. Variants without a JIT compiler take part only in the first. */
  private static int warmUp(Scenario scenario, List<RunningVariant> running, Schedule schedule)
      throws IOException, InterruptedException {
    var jvms = running.stream().filter(variant -> variant.variant().isJava()).toList();
    // The first round does not count toward the time limit, because it mostly loads classes.
    for (var variant : running) {
      scenario.warmUp(variant);
    }
    long startNanos = System.nanoTime();
    int round = 1;
    while (schedule.needsWarmUpRound(round, secondsSince(startNanos) / Math.max(1, jvms.size()))) {
      round++;
      for (var variant : jvms) {
        scenario.warmUp(variant);
      }
    }
    return round;
  }

  private static double secondsSince(long startNanos) {
    return (System.nanoTime() - startNanos) / 1e9;
  }

  private Scenario createScenario(Workload workload) throws IOException {
    return switch (workload) {
      case LATENCY ->
          LatencyScenario.calibrate(
              loadDriver,
              config,
              new RunningVariant(ProxyVariant.DIRECT, cluster.bootstrapServers(), null),
              out);
      case DASHBOARD -> new DashboardScenario(loadDriver, config);
      case STUB -> new RawProduceScenario(loadDriver);
      case METADATA ->
          new MetadataScenario(
              loadDriver, stub.plaintextPort(), config.schedule(workload).gigabytes());
      default -> new ThroughputScenario(loadDriver, workload, config);
    };
  }

  private WorkloadResult runWithFreshVariants(
      Workload workload, Scenario scenario, VariantLauncher variantLauncher)
      throws IOException, InterruptedException {
    var samples = new ArrayList<Sample>();
    var variants = config.variants(workload);
    long startNanos = System.nanoTime();
    int round = 0;
    while (config
        .schedule(workload)
        .needsRound(round, secondsSince(startNanos) / variants.size())) {
      round++;
      for (var variant : shuffled(variants)) {
        try (var running = variantLauncher.start(variant, workload)) {
          recordSamples(scenario.measure(round, running), samples);
        }
      }
    }
    var notes = new ArrayList<>(scenario.notes());
    notes.add("rounds: " + round);
    return new WorkloadResult(workload, samples, notes);
  }

  private <T> List<T> shuffled(List<T> variants) {
    var shuffled = new ArrayList<>(variants);
    Collections.shuffle(shuffled, random);
    return shuffled;
  }

  private void recordSamples(List<Sample> roundSamples, List<Sample> allSamples) {
    allSamples.addAll(roundSamples);
    if (!roundSamples.isEmpty()) {
      out.printf(
          "  round %2d  %-13s  %s%n",
          roundSamples.getFirst().round(),
          roundSamples.getFirst().variant().label(),
          roundSamples.stream()
              .map(
                  sample ->
                      String.format(
                          Locale.ROOT,
                          "%s %." + sample.metric().decimals() + "f",
                          sample.metric().title(),
                          sample.value()))
              .collect(Collectors.joining(", ")));
    }
  }

  @Override
  public void close() {
    stub.close();
    loadProcess.close();
    cluster.close();
  }
}
