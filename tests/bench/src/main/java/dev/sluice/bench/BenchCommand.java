// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench;

import static dev.sluice.bench.process.ProxyVariant.BASELINE;
import static dev.sluice.bench.process.ProxyVariant.BASELINE_TLS;
import static dev.sluice.bench.process.ProxyVariant.HAPROXY;
import static dev.sluice.bench.process.ProxyVariant.HAPROXY_SPLICE;
import static dev.sluice.bench.process.ProxyVariant.SLUICE;
import static dev.sluice.bench.process.ProxyVariant.SLUICE_LOGINS;
import static dev.sluice.bench.process.ProxyVariant.SLUICE_SASL;
import static dev.sluice.bench.process.ProxyVariant.SLUICE_TLS;
import static dev.sluice.bench.process.ProxyVariant.TENANT;

import dev.sluice.bench.model.SampleLog;
import dev.sluice.bench.model.Schedule;
import dev.sluice.bench.model.Workload;
import dev.sluice.bench.process.BenchCluster;
import dev.sluice.bench.process.ProxyLauncher;
import dev.sluice.bench.process.ProxyVariant;
import dev.sluice.bench.report.BenchReport;
import dev.sluice.bench.report.MachineInfo;
import dev.sluice.bench.report.PerformanceGoal;
import dev.sluice.bench.scenario.FetchScenario;
import dev.sluice.bench.scenario.GrowthScenario;
import dev.sluice.bench.scenario.LargeResponseScenario;
import dev.sluice.bench.scenario.ReloadPauseScenario;
import dev.sluice.bench.scenario.ThroughputScenario;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The entry point of {@code tests/bench/run}. */
@Command(
    name = "tests/bench/run",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Measure the proxy, and print the tables of the performance page. Takes about ten minutes.",
      "Requires Linux, two CPUs and 10 GB of memory. Some figures also need HAProxy, or perf and root. Exits with status 0 only if every target is met or level."
    })
final class BenchCommand implements Callable<Integer> {

  /** The variants for 1,000-byte records. */
  private static final List<ProxyVariant> THROUGHPUT =
      List.of(
          SLUICE,
          BASELINE,
          TENANT,
          HAPROXY,
          HAPROXY_SPLICE,
          SLUICE_TLS,
          BASELINE_TLS,
          SLUICE_SASL,
          SLUICE_LOGINS);

  private static final List<ProxyVariant> SMALL_RECORDS = List.of(SLUICE, HAPROXY, HAPROXY_SPLICE);
  private static final List<ProxyVariant> BOTH_BUILDS = List.of(SLUICE, BASELINE);
  private static final List<ProxyVariant> LARGE_RESPONSES = List.of(SLUICE, TENANT);

  @Option(
      names = "--baseline",
      paramLabel = "DIR",
      description =
          "The unpacked distribution of the previous build. Run its bin/warm-up first, so that both builds have an AOT cache.")
  private @Nullable Path baseline;

  @Option(
      names = "--samples",
      paramLabel = "FILE",
      defaultValue = "tests/bench/target/samples.csv",
      description = "Where to write every sample (default: ${DEFAULT-VALUE}).")
  private Path samplesFile = Path.of("");

  @Option(
      names = "--quick",
      description = "Run one tiny round of everything, to test the benchmark.")
  private boolean quick;

  @Option(
      names = "--variants",
      paramLabel = "NAME",
      split = ",",
      description = "Compare only these variants, such as sluice,haproxy.")
  private List<String> variantNames = new ArrayList<>();

  /** Set by the launcher script. */
  @Option(names = "--sluice", hidden = true, required = true)
  private Path sluice = Path.of("");

  private final PrintStream out;
  private boolean failed;

  BenchCommand(PrintStream out) {
    this.out = out;
  }

  public static void main(String[] args) {
    var out = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    System.exit(new CommandLine(new BenchCommand(out)).execute(args));
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    boolean all = variantNames.isEmpty();
    var variants =
        THROUGHPUT.stream().filter(it -> all || variantNames.contains(it.name())).toList();
    var goals =
        PerformanceGoal.ALL.stream()
            .filter(goal -> all || goal.workload() != Workload.LARGE_RESPONSES)
            .filter(goal -> variants.containsAll(List.of(goal.variant(), goal.reference())))
            .toList();
    if (goals.isEmpty() || variants.size() < variantNames.size()) {
      out.println(
          "--variants must include both variants of a target, out of "
              + THROUGHPUT.stream().map(ProxyVariant::name).toList());
      return CommandLine.ExitCode.USAGE;
    }
    var programs = findPrograms();
    var schedule = quick ? Schedule.QUICK : Schedule.FULL;
    var samples = new SampleLog(samplesFile);
    try (var cluster = BenchCluster.start()) {
      var launcher = new ProxyLauncher(cluster, programs);
      if (all) {
        measure(
            "large responses",
            () ->
                new LargeResponseScenario(cluster, launcher, schedule, samples)
                    .run(LARGE_RESPONSES));
        measure("growth", () -> new GrowthScenario(launcher, schedule, samples).run());
      }
      if (variants.containsAll(BOTH_BUILDS)) {
        measure(
            "reloads",
            () -> new ReloadPauseScenario(cluster, launcher, schedule, samples).run(BOTH_BUILDS));
      }
      measure(
          "throughput",
          () -> {
            try (var scenario = new ThroughputScenario(cluster, launcher, schedule, samples)) {
              scenario.run(variants, SMALL_RECORDS);
            }
          });
      if (variants.containsAll(BOTH_BUILDS)) {
        // Last, because the broker then has to look after a thousand partitions.
        measure(
            "fetches",
            () -> new FetchScenario(cluster, launcher, schedule, samples).run(BOTH_BUILDS));
      }
    }
    var report = new BenchReport(samples);
    out.printf(
        "Measured on %s with %s.%n%n%s",
        LocalDate.now(ZoneOffset.UTC), MachineInfo.describe(), report.targets());
    for (var workload : Workload.values()) {
      if (!samples.variants(workload).isEmpty()) {
        out.printf("%n%s", report.medians(workload));
      }
    }
    return !failed && goals.stream().allMatch(goal -> goal.isReached(samples)) ? 0 : 1;
  }

  private Map<ProxyVariant.Program, Path> findPrograms() throws IOException {
    var programs = new HashMap<ProxyVariant.Program, Path>();
    programs.put(ProxyVariant.Program.SLUICE, sluice.resolve("bin/sluice").toRealPath());
    if (baseline != null) {
      programs.put(ProxyVariant.Program.BASELINE, baseline.resolve("bin/sluice").toRealPath());
    }
    // Debian installs HAProxy outside the path of users other than root.
    Stream.of((System.getenv("PATH") + ":/usr/sbin").split(":", -1))
        .map(dir -> Path.of(dir, "haproxy"))
        .filter(Files::isExecutable)
        .findFirst()
        .ifPresent(haproxy -> programs.put(ProxyVariant.Program.HAPROXY, haproxy));
    return programs;
  }

  private interface Measurement {
    void run() throws Exception;
  }

  /** A failure does not cost the results of the other measurements. */
  private void measure(String name, Measurement measurement) {
    System.err.println("Measuring " + name + " ...");
    try {
      measurement.run();
    } catch (Exception e) {
      failed = true;
      out.println("FAILED to measure " + name);
      e.printStackTrace(out);
    }
  }
}
