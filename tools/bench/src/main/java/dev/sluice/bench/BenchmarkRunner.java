package dev.sluice.bench;

import dev.sluice.bench.model.BenchConfig;
import dev.sluice.bench.model.ProxyVariant;
import dev.sluice.bench.model.Sample;
import dev.sluice.bench.model.VariantBackendPair;
import dev.sluice.bench.model.Workload;
import dev.sluice.bench.model.WorkloadResult;
import dev.sluice.bench.process.BenchCluster;
import dev.sluice.bench.process.JavaCommand;
import dev.sluice.bench.process.LoadProcess;
import dev.sluice.bench.process.OwnedProcess;
import dev.sluice.bench.process.RunningVariant;
import dev.sluice.bench.process.VariantBinaries;
import dev.sluice.bench.process.VariantLauncher;
import dev.sluice.bench.scenario.ConnectionListScenario;
import dev.sluice.bench.scenario.DashboardScenario;
import dev.sluice.bench.scenario.IdleConnectionMemoryScenario;
import dev.sluice.bench.scenario.LatencyScenario;
import dev.sluice.bench.scenario.LifecycleTimingScenario;
import dev.sluice.bench.scenario.LoadGeneratorClient;
import dev.sluice.bench.scenario.RawProduceScenario;
import dev.sluice.bench.scenario.Scenario;
import dev.sluice.bench.scenario.ThroughputScenario;
import dev.sluice.bench.stub.StubBrokerMain;
import dev.sluice.localcluster.FreePorts;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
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
  private final RunningVariant stub;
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
    this.stub = startStub(cluster.dir());
    this.loadDriver = new LoadGeneratorClient(loadProcess, cluster);
    this.launcher =
        new VariantLauncher(cluster, stub.bootstrapServers(), binaries, config.variantCpu());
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

  private static RunningVariant startStub(Path dir) throws IOException, InterruptedException {
    int port = FreePorts.allocate();
    var command = new ArrayList<>(JavaCommand.of(StubBrokerMain.class));
    command.add(Integer.toString(port));
    return RunningVariant.awaitListening(
        ProxyVariant.DIRECT, OwnedProcess.start(command, dir.resolve("stub.out")), port);
  }

  /** Runs all rounds of a workload and stops its variants, even on failure. */
  WorkloadResult run(Workload workload) throws IOException, InterruptedException {
    out.printf("%n%s: %s%n", workload.label(), workload.title());
    return new WorkloadResult(
        workload,
        switch (workload) {
          case IDLE ->
              runWithFreshVariants(
                  workload,
                  new IdleConnectionMemoryScenario(loadDriver, config.idleConnections()),
                  launcher.withJvmOptions(IdleConnectionMemoryScenario.JVM_OPTIONS));
          case CONNECTIONS ->
              runWithFreshVariants(
                  workload,
                  new ConnectionListScenario(loadDriver, config.idleConnections()),
                  launcher);
          case LIFECYCLE ->
              new LifecycleTimingScenario(loadDriver, launcher, binaries, stub.bootstrapServers())
                  .run(config);
          default -> runWithLongLivedVariants(workload);
        });
  }

  private List<Sample> runWithLongLivedVariants(Workload workload)
      throws IOException, InterruptedException {
    Map<ProxyVariant, RunningVariant> running = new EnumMap<>(ProxyVariant.class);
    var samples = new ArrayList<Sample>();
    try {
      for (var variant : config.variants(workload)) {
        running.put(variant, launcher.start(new VariantBackendPair(variant, workload.backend())));
      }
      var scenario = createScenario(workload);
      for (var variant : running.values()) {
        scenario.warmUp(variant);
      }
      for (int round = 1; round <= config.rounds(); round++) {
        for (var variant : shuffled(List.copyOf(running.values()))) {
          recordSamples(scenario.measure(round, variant), samples);
        }
      }
      for (var variant : running.values()) {
        scenario.tearDown(variant);
      }
    } finally {
      running.values().forEach(RunningVariant::close);
    }
    return samples;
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
      default -> new ThroughputScenario(loadDriver, workload, config);
    };
  }

  private List<Sample> runWithFreshVariants(
      Workload workload, Scenario scenario, VariantLauncher variantLauncher)
      throws IOException, InterruptedException {
    var samples = new ArrayList<Sample>();
    for (int round = 1; round <= config.rounds(); round++) {
      for (var variant : shuffled(config.variants(workload))) {
        try (var running =
            variantLauncher.start(new VariantBackendPair(variant, workload.backend()))) {
          recordSamples(scenario.measure(round, running), samples);
        }
      }
    }
    return samples;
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
          "  round %d  %-12s  %s%n",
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
