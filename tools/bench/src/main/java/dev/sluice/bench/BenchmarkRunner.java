package dev.sluice.bench;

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

  private final BenchPlan plan;
  private final VariantBinaries programs;
  private final PrintStream out;
  private final Random order;
  private final BenchCluster cluster;
  private final LoadProcess load;
  private final RunningVariant stub;
  private final LoadDriver clients;
  private final VariantLauncher starter;

  private BenchmarkRunner(
      BenchPlan plan, VariantBinaries programs, PrintStream out, BenchCluster cluster)
      throws IOException, InterruptedException {
    this.plan = plan;
    this.programs = programs;
    this.out = out;
    this.order = new Random(plan.seed());
    this.cluster = cluster;
    this.load = LoadProcess.start();
    this.stub = startStub(cluster.folder());
    this.clients = new LoadDriver(load, cluster);
    this.starter = new VariantLauncher(cluster, stub.bootstrapServers(), programs, plan.armCpu());
  }

  /** Starts the broker, the stub and the load generator. */
  static BenchmarkRunner start(BenchPlan plan, VariantBinaries programs, PrintStream out)
      throws IOException, InterruptedException {
    var places =
        plan.workloads().stream()
            .flatMap(
                workload ->
                    plan.arms(workload).stream()
                        .map(arm -> new VariantBinding(arm, workload.upstream())))
            .distinct()
            .toList();
    var cluster = BenchCluster.start(places);
    try {
      return new BenchmarkRunner(plan, programs, out, cluster);
    } catch (Throwable t) {
      cluster.close();
      throw t;
    }
  }

  private static RunningVariant startStub(Path folder) throws IOException, InterruptedException {
    int port = FreePorts.one();
    var command = new ArrayList<>(JavaCommand.of(StubMain.class));
    command.add(Integer.toString(port));
    return RunningVariant.awaited(
        Variant.DIRECT, OwnedProcess.start(command, folder.resolve("stub.out")), port);
  }

  /** Runs all rounds of a workload and stops its variants, even on failure. */
  WorkloadResult run(Workload workload) throws IOException, InterruptedException {
    out.printf("%n%s: %s%n", workload.label(), workload.title());
    return new WorkloadResult(
        workload,
        switch (workload) {
          case IDLE ->
              anew(
                  workload,
                  new IdleScenario(clients, plan.idleConnections()),
                  starter.with(IdleScenario.JVM_OPTIONS));
          case LIFECYCLE ->
              new LifecycleScenario(clients, starter, programs, stub.bootstrapServers()).run(plan);
          default -> together(workload);
        });
  }

  private List<Sample> together(Workload workload) throws IOException, InterruptedException {
    Map<Variant, RunningVariant> running = new EnumMap<>(Variant.class);
    var samples = new ArrayList<Sample>();
    try {
      for (var arm : plan.arms(workload)) {
        running.put(arm, starter.start(new VariantBinding(arm, workload.upstream())));
      }
      var course = course(workload);
      for (var arm : running.values()) {
        course.warm(arm);
      }
      for (int round = 1; round <= plan.rounds(); round++) {
        for (var arm : shuffled(List.copyOf(running.values()))) {
          add(course.take(round, arm), samples);
        }
      }
    } finally {
      running.values().forEach(RunningVariant::close);
    }
    return samples;
  }

  private Scenario course(Workload workload) throws IOException {
    return switch (workload) {
      case LATENCY ->
          LatencyScenario.calibrated(
              clients,
              plan,
              new RunningVariant(Variant.DIRECT, cluster.bootstrapServers(), null),
              out);
      case STUB -> new RawProduceScenario(clients);
      default -> new ThroughputScenario(clients, workload, plan);
    };
  }

  private List<Sample> anew(Workload workload, Scenario course, VariantLauncher starting)
      throws IOException, InterruptedException {
    var samples = new ArrayList<Sample>();
    for (int round = 1; round <= plan.rounds(); round++) {
      for (var arm : shuffled(plan.arms(workload))) {
        try (var running = starting.start(new VariantBinding(arm, workload.upstream()))) {
          add(course.take(round, running), samples);
        }
      }
    }
    return samples;
  }

  private <T> List<T> shuffled(List<T> arms) {
    var shuffled = new ArrayList<>(arms);
    Collections.shuffle(shuffled, order);
    return shuffled;
  }

  private void add(List<Sample> turn, List<Sample> all) {
    all.addAll(turn);
    if (!turn.isEmpty()) {
      out.printf(
          "  round %d  %-12s  %s%n",
          turn.getFirst().round(),
          turn.getFirst().arm().label(),
          turn.stream()
              .map(
                  one ->
                      String.format(
                          Locale.ROOT,
                          "%s %." + one.metric().decimals() + "f",
                          one.metric().title(),
                          one.value()))
              .collect(Collectors.joining(", ")));
    }
  }

  @Override
  public void close() {
    stub.close();
    load.close();
    cluster.close();
  }
}
