package dev.sluice.bench;

import dev.sluice.bench.model.BenchConfig;
import dev.sluice.bench.model.Variant;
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
      "What a proxy costs, beside its peers: the same load, the same broker, the same minutes.",
      "Prints a table for each workload and writes it into its place in docs/design/performance.md; what"
          + " the page says of other workloads stays. Needs Linux and a JDK of at least 25; the variant"
          + " of a peer is skipped where the peer is not there."
    },
    footer = {
      "",
      "Examples:",
      "  tools/bench/run                                    everything, about 35 minutes on two cores",
      "  tools/bench/run --workloads small,latency          these alone; the page keeps the others",
      "  tools/bench/run --gb 0.2 --rounds 1 --report none  a quick look, about 4 minutes",
      "  JAVA_OPTS=... tools/bench/run --variants sluice    with options for the JVM of the proxy"
    })
final class BenchCommand implements Callable<Integer> {

  private static final String NO_REPORT = "none";
  private static final int SEED_BOUND = 1_000_000;

  @Option(
      names = "--gb",
      paramLabel = "GB",
      defaultValue = "1",
      description =
          "How much each phase moves, in 10^9 bytes of records (default: ${DEFAULT-VALUE}).")
  private double gigabytes;

  @Option(
      names = "--warmup-gb",
      paramLabel = "GB",
      defaultValue = "1",
      description =
          "How much of each workload each variant passes before anything counts (default:"
              + " ${DEFAULT-VALUE}).")
  private double warmUpGigabytes;

  @Option(
      names = "--rounds",
      paramLabel = "COUNT",
      defaultValue = "7",
      description =
          "How often; with 7 an interval holds the median with 98 %% (default:"
              + " ${DEFAULT-VALUE}).")
  private int rounds;

  @Option(
      names = "--variants",
      split = ",",
      paramLabel = "VARIANT",
      description = "What to compare (default: all that a workload has): ${COMPLETION-CANDIDATES}.")
  private List<Variant> variants = List.of(Variant.values());

  @Option(
      names = "--workloads",
      split = ",",
      paramLabel = "WORKLOAD",
      description = "What to put them to (default: everything): ${COMPLETION-CANDIDATES}.")
  private List<Workload> workloads = List.of(Workload.values());

  @Option(
      names = "--seed",
      paramLabel = "NUMBER",
      description = "Of the order of variants within a round (default: by chance).")
  private @Nullable Long seed;

  @Option(
      names = "--report",
      paramLabel = "FILE",
      defaultValue = "docs/design/performance.md",
      description = "Where to write the table, or none (default: ${DEFAULT-VALUE}).")
  private String reportFile = NO_REPORT;

  @Option(
      names = "--connections",
      paramLabel = "COUNT",
      defaultValue = "10000",
      description =
          "How many idle connections are many; each takes two file descriptors of a variant (default:"
              + " ${DEFAULT-VALUE}).")
  private int idleConnections;

  @Option(
      names = "--linger-ms",
      paramLabel = "MS",
      defaultValue = "5",
      description =
          "How long a producer's batch may wait for more in the open loop (default:"
              + " ${DEFAULT-VALUE}, as Kafka's producers have it; what direct can do is found out"
              + " with that, too).")
  private int lingerMs;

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
    var binaries = VariantBinaries.find(sluice, peers);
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
