package dev.sluice.bench;

import dev.sluice.bench.model.BenchConfig;
import dev.sluice.bench.model.ProxyVariant;
import dev.sluice.bench.model.Workload;
import dev.sluice.bench.process.FileDescriptorLimit;
import dev.sluice.bench.process.VariantBinaries;
import dev.sluice.bench.report.BenchReport;
import dev.sluice.bench.report.MachineInfo;
import dev.sluice.bench.report.PerformancePage;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The entry point of {@code tools/bench/run}. */
@Command(
    name = "tools/bench/run",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Compare the overhead of Sluice and other proxies under the same load on the same broker.",
      "Prints the results of each workload and updates its section of the report. Requires Linux and JDK 25 or later. Proxies that are not installed are skipped."
    },
    footer = {
      "",
      "Examples:",
      "  tools/bench/run                                    all workloads (40 minutes on two cores)",
      "  tools/bench/run --workloads small,latency          selected workloads",
      "  tools/bench/run --gb 0.2 --rounds 1 --report none  a quick run (about 5 minutes)",
      "  JAVA_OPTS=... tools/bench/run --variants sluice    with JVM options for the proxy"
    })
final class BenchCommand implements Callable<Integer> {

  private static final String NO_REPORT = "none";
  private static final int SEED_BOUND = 1_000_000;

  @Option(
      names = "--gb",
      paramLabel = "GB",
      defaultValue = "1",
      description = "Record data per phase, in units of 10^9 bytes (default: ${DEFAULT-VALUE}).")
  private double gigabytes;

  @Option(
      names = "--warmup-gb",
      paramLabel = "GB",
      defaultValue = "1",
      description = "Warm-up data per workload and variant (default: ${DEFAULT-VALUE}).")
  private double warmUpGigabytes;

  @Option(
      names = "--rounds",
      paramLabel = "COUNT",
      defaultValue = "7",
      description =
          "Number of rounds; 7 give a 98%% confidence interval for the median (default: ${DEFAULT-VALUE}).")
  private int rounds;

  @Option(
      names = "--variants",
      split = ",",
      paramLabel = "VARIANT",
      description = "Variants to compare (default: all): ${COMPLETION-CANDIDATES}.")
  private List<ProxyVariant> variants = List.of(ProxyVariant.values());

  @Option(
      names = "--workloads",
      split = ",",
      paramLabel = "WORKLOAD",
      description = "Workloads to run (default: all): ${COMPLETION-CANDIDATES}.")
  private List<Workload> workloads = List.of(Workload.values());

  @Option(
      names = "--seed",
      paramLabel = "NUMBER",
      description = "Seed for the order of variants within a round (default: random).")
  private @Nullable Long seed;

  @Option(
      names = "--report",
      paramLabel = "FILE",
      defaultValue = "docs/design/performance.md",
      description = "Markdown file to update, or none (default: ${DEFAULT-VALUE}).")
  private String reportFile = NO_REPORT;

  @Option(
      names = "--connections",
      paramLabel = "COUNT",
      defaultValue = "10000",
      description =
          "Maximum idle connections; each uses two file descriptors in the proxy (default: ${DEFAULT-VALUE}).")
  private int idleConnections;

  @Option(
      names = "--linger-ms",
      paramLabel = "MS",
      defaultValue = "5",
      description =
          "Producer linger.ms for the latency workload and its calibration (default: ${DEFAULT-VALUE}).")
  private int lingerMs;

  @Option(
      names = "--baseline",
      paramLabel = "FILE",
      description = "The bin/sluice of another build, which runs as the variant baseline.")
  private @Nullable Path baseline;

  /** The hidden options are set by the launcher script. */
  @Option(names = "--sluice", hidden = true, required = true)
  private Path sluice = Path.of("");

  @Option(names = "--peers", hidden = true, required = true)
  private Path peers = Path.of("");

  @Option(names = "--variant-cpu", hidden = true)
  private @Nullable Integer variantCpu;

  @Option(names = "--revision", hidden = true, defaultValue = "unknown")
  private String revision = "";

  private final PrintStream out = new PrintStream(System.out, true, StandardCharsets.UTF_8);

  public static void main(String[] args) {
    System.exit(
        new CommandLine(new BenchCommand())
            .setCaseInsensitiveEnumValuesAllowed(true)
            .execute(args));
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    var binaries = VariantBinaries.find(sluice, peers).withBaseline(Optional.ofNullable(baseline));
    var config = buildConfig(binaries);
    var report = new BenchReport(config, binaries, revision);
    publish(PerformancePage.HEADER_SECTION, report.header());
    try (var runner = BenchmarkRunner.start(config, binaries, out)) {
      for (var workload : config.workloads()) {
        String loadBefore = MachineInfo.loadAverages();
        publish(workload.label(), report.section(runner.run(workload), loadBefore));
      }
    }
    return CommandLine.ExitCode.OK;
  }

  /** Writes a section immediately, so that an interrupted run keeps its results. */
  private void publish(String section, String text) throws IOException {
    out.printf("%n%s", text);
    if (!reportFile.equals(NO_REPORT)) {
      PerformancePage.write(Path.of(reportFile), section, text);
    }
  }

  private BenchConfig buildConfig(VariantBinaries binaries) {
    variants.forEach(
        variant ->
            binaries
                .unavailableReason(variant)
                .ifPresent(
                    reason -> out.printf("SKIPPED: variant %s: %s%n", variant.label(), reason)));
    return new BenchConfig(
        gigabytes,
        warmUpGigabytes,
        rounds,
        variants.stream()
            .distinct()
            .filter(variant -> binaries.unavailableReason(variant).isEmpty())
            .toList(),
        workloads.stream().distinct().toList(),
        FileDescriptorLimit.capConnections(idleConnections),
        lingerMs,
        Optional.ofNullable(seed).orElseGet(() -> (long) new Random().nextInt(SEED_BOUND)),
        variantCpu == null ? OptionalInt.empty() : OptionalInt.of(variantCpu));
  }
}
