package dev.sluice.bench.scenario;

import dev.sluice.bench.load.LoadRequest;
import dev.sluice.bench.model.BenchConfig;
import dev.sluice.bench.model.BenchMetric;
import dev.sluice.bench.model.MedianConfidenceInterval;
import dev.sluice.bench.model.ProxyVariant;
import dev.sluice.bench.model.Sample;
import dev.sluice.bench.model.Workload;
import dev.sluice.bench.process.BenchProxyProcess;
import dev.sluice.bench.process.RunningVariant;
import dev.sluice.bench.process.VariantBinaries;
import dev.sluice.bench.process.VariantLauncher;
import dev.sluice.localcluster.ports.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Measures startup, status, reload and drain times with new proxy processes in each round. */
public record LifecycleTimingScenario(
    LoadGeneratorClient loadGenerator,
    VariantLauncher launcher,
    VariantBinaries binaries,
    String stubAddress) {

  private static final int CLUSTERS = 500;
  private static final int PORTS_PER_CLUSTER = 2;
  private static final int RELOADS = 5;
  private static final double NANOS_PER_SECOND = 1e9;
  private static final double MILLIS_PER_SECOND = 1e3;

  private static final int CONNECTIONS_PER_SLOW_REQUEST = 100;

  public List<Sample> run(BenchConfig config) throws IOException, InterruptedException {
    var allSamples = new ArrayList<Sample>();
    // Allocated ports are never released, so all rounds share this range.
    int firstPort = FreePorts.allocateRange(PORTS_PER_CLUSTER * CLUSTERS);
    for (int round = 1; round <= config.schedule(Workload.LIFECYCLE).minRounds(); round++) {
      var samples = new SampleCollector(round, ProxyVariant.SLUICE);
      measureSingleCluster(samples, config.idleConnections());
      measureManyClusters(samples, firstPort);
      allSamples.addAll(samples.samples());
    }
    return allSamples;
  }

  private void measureSingleCluster(SampleCollector samples, int connections)
      throws IOException, InterruptedException {
    int managementPort = FreePorts.allocate();
    int firstPort = FreePorts.allocateRange(PORTS_PER_CLUSTER);
    String yaml = proxyConfig(managementPort, firstPort, 1, 1_000);
    try (var proxy = start(yaml, managementPort)) {
      samples.add(BenchMetric.STARTUP_ONE_CLUSTER, proxy.secondsUntilReady());
      samples.add(BenchMetric.STATUS, timeStatusCommand(managementPort));
      var variant = new RunningVariant(ProxyVariant.SLUICE, "127.0.0.1:" + firstPort, null);
      loadGenerator.execute(LoadRequest.Operation.OPEN, variant, connections);
      var drainTask =
          new FutureTask<>(() -> awaitDrain(variant, connections / CONNECTIONS_PER_SLOW_REQUEST));
      Thread.ofPlatform().start(drainTask);
      proxy.awaitInFlight(connections / CONNECTIONS_PER_SLOW_REQUEST);
      long drainStartNanos = System.nanoTime();
      proxy.post("/api/v1/virtual-clusters/c0/drain");
      proxy.awaitStopped();
      long drainEndNanos = System.nanoTime();
      double lastResponseNanos = awaitResult(drainTask);
      samples.add(BenchMetric.DRAIN, (drainEndNanos - drainStartNanos) / NANOS_PER_SECOND);
      samples.add(
          BenchMetric.DRAIN_OVERHEAD,
          (drainEndNanos - lastResponseNanos) / NANOS_PER_SECOND * MILLIS_PER_SECOND);
    }
  }

  private static double awaitResult(Future<Double> drainTask)
      throws IOException, InterruptedException {
    try {
      return drainTask.get();
    } catch (ExecutionException e) {
      throw new IOException("Failed to receive the delayed responses during the drain", e);
    }
  }

  /** Returns the time of the last response. */
  private double awaitDrain(RunningVariant variant, int count) throws IOException {
    return loadGenerator
        .execute(LoadRequest.Operation.AWAIT_DRAIN, variant, count)
        .extraValues()
        .getFirst();
  }

  private void measureManyClusters(SampleCollector samples, int firstPort)
      throws IOException, InterruptedException {
    int managementPort = FreePorts.allocate();
    try (var proxy =
        start(proxyConfig(managementPort, firstPort, CLUSTERS, 1_000), managementPort)) {
      samples.add(BenchMetric.STARTUP_MANY_CLUSTERS, proxy.secondsUntilReady());
      var reloadTimesMs = new ArrayList<Double>();
      for (int reload = 1; reload <= RELOADS; reload++) {
        String yaml = proxyConfig(managementPort, firstPort, CLUSTERS, 1_000 + reload);
        writeConfig(yaml);
        long startNanos = System.nanoTime();
        proxy.reload();
        reloadTimesMs.add((System.nanoTime() - startNanos) / NANOS_PER_SECOND * MILLIS_PER_SECOND);
      }
      samples.add(BenchMetric.RELOAD, MedianConfidenceInterval.of(reloadTimesMs).median());
    }
  }

  private Path writeConfig(String yaml) throws IOException {
    return Files.writeString(launcher.cluster().dir().resolve("lifecycle.yaml"), yaml);
  }

  private BenchProxyProcess start(String yaml, int managementPort)
      throws IOException, InterruptedException {
    Path file = writeConfig(yaml);
    Files.writeString(tokenFile(), BenchProxyProcess.TOKEN);
    return BenchProxyProcess.start(
        launcher.pinToVariantCpu(
            List.of(binaries.sluice().toString(), "proxy", "-c", file.toString())),
        file.resolveSibling("lifecycle.out"),
        managementPort);
  }

  private Path tokenFile() {
    return launcher.cluster().dir().resolve("token");
  }

  /** Returns the duration of {@code sluice status} in seconds, including JVM startup. */
  private double timeStatusCommand(int managementPort) throws IOException, InterruptedException {
    var command =
        launcher.pinToBothCpus(
            List.of(
                binaries.sluice().toString(),
                "status",
                "--token-file",
                tokenFile().toString(),
                "--management-url",
                "http://127.0.0.1:" + managementPort));
    long startNanos = System.nanoTime();
    var process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start();
    int exitCode = process.waitFor();
    double seconds = (System.nanoTime() - startNanos) / NANOS_PER_SECOND;
    if (exitCode != 0) {
      throw new IOException("%s exited with status %d".formatted(command, exitCode));
    }
    return seconds;
  }

  /**
   * Builds a configuration of virtual clusters that target the stub.
   *
   * @param maxInFlightRequests the last cluster's in-flight request limit, which each reload
   *     changes
   */
  private String proxyConfig(
      int managementPort, int firstPort, int clusters, int maxInFlightRequests) {
    return """
        management: { port: %d, tokenFile: token }
        network: { proxy: { workerThreadCount: 1 } }
        reload: { watch: false }
        virtualClusters:
        """
            .formatted(managementPort)
        + IntStream.range(0, clusters)
            .mapToObj(
                index ->
                    """
                      - name: c%d
                        limits: { maxConnections: 20000, maxInFlightRequests: %d }
                        targetCluster: { bootstrapServers: "%s" }
                        gateways:
                          - name: local
                            portIdentifiesNode:
                              bootstrapAddress: 127.0.0.1:%d
                              nodeStartPort: %d
                              nodeIdRanges: [ { name: brokers, start: 1, end: 1 } ]
                    """
                        .formatted(
                            index,
                            index == clusters - 1 ? maxInFlightRequests : 1_000,
                            stubAddress,
                            firstPort + PORTS_PER_CLUSTER * index,
                            firstPort + PORTS_PER_CLUSTER * index + 1))
            .collect(Collectors.joining());
  }
}
