package dev.sluice.bench;

import dev.sluice.bench.model.BenchConfig;
import dev.sluice.bench.model.ProxyVariant;
import dev.sluice.bench.model.Workload;
import dev.sluice.bench.model.WorkloadResult;
import dev.sluice.bench.process.FileDescriptorLimit;
import dev.sluice.bench.process.VariantBinaries;
import dev.sluice.bench.report.BenchReport;
import dev.sluice.bench.report.MachineInfo;
import dev.sluice.bench.report.TargetTable;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The entry point of {@code tools/bench/run}. */
@Command(
    name = "tools/bench/run",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Compare the overhead of Sluice and other proxies under the same load on the same broker.",
      "Prints the results of each workload as Markdown. Requires Linux and JDK 25 or later. Proxies that are not installed are skipped."
    },
    footer = {
      "",
      "Examples:",
      "  tools/bench/run --targets                          the target table (15 minutes on two cores)",
      "  tools/bench/run                                    all workloads (an estimated 45 minutes)",
      "  tools/bench/run --workloads small,latency          selected workloads",
      "  tools/bench/run --targets --rounds 3               a quick run",
      "  JAVA_OPTS=... tools/bench/run --variants sluice    with JVM options for the proxy"
    })
final class BenchCommand implements Callable<Integer> {

  private static final int SEED_BOUND = 1_000_000;

  @Option(
      names = "--targets",
      description =
          "Run the workloads and variants of the target table, print that table, and exit with status 1 unless every target is met.")
  private boolean targets;

  @Option(
      names = "--gb",
      paramLabel = "GB",
      description =
          "Record data per phase of a round, in units of 10^9 bytes (default: 0.1 or 1, depending on the workload).")
  private @Nullable Double gigabytes;

  @Option(
      names = "--warmup-gb",
      paramLabel = "GB",
      description =
          "Warm-up data per workload and JVM variant. By default, small, large, tls, prefix, validation and metadata warm up for 4 GB or 20 seconds, whichever comes first.")
  private @Nullable Double warmUpGigabytes;

  @Option(
      names = "--rounds",
      paramLabel = "COUNT",
      description =
          "Number of rounds; a 95%% confidence interval needs at least 6 (default: at least 6; workloads with short rounds run more).")
  private @Nullable Integer rounds;

  @Option(
      names = "--variants",
      split = ",",
      paramLabel = "VARIANT",
      description = "Variants to compare (default: all): ${COMPLETION-CANDIDATES}.")
  private @Nullable List<ProxyVariant> variants;

  @Option(
      names = "--workloads",
      split = ",",
      paramLabel = "WORKLOAD",
      description = "Workloads to run (default: all): ${COMPLETION-CANDIDATES}.")
  private @Nullable List<Workload> workloads;

  @Option(
      names = "--seed",
      paramLabel = "NUMBER",
      description = "Seed for the order of variants within a round (default: random).")
  private @Nullable Long seed;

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

  @Spec private CommandSpec spec = CommandSpec.create();

  private final PrintStream out;

  BenchCommand(OutputStream out) {
    this.out = new PrintStream(out, true, StandardCharsets.UTF_8);
  }

  public static void main(String[] args) {
    System.exit(
        new CommandLine(new BenchCommand(System.out))
            .setCaseInsensitiveEnumValuesAllowed(true)
            .execute(args));
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    validateOptions();
    var binaries = VariantBinaries.find(sluice, peers).withBaseline(Optional.ofNullable(baseline));
    var config = buildConfig(binaries);
    var report = new BenchReport(config, binaries, revision);
    var results = new ArrayList<WorkloadResult>();
    try (var runner = BenchmarkRunner.start(config, binaries, out)) {
      for (var workload : config.workloads()) {
        String loadBefore = MachineInfo.loadAverages();
        try {
          results.add(runner.run(workload));
        } catch (IOException e) {
          out.printf("FAILED: workload %s: %s%n", workload.label(), e.getMessage());
          continue;
        }
        out.printf("%n%s", report.section(results.getLast(), loadBefore));
      }
    }
    boolean succeeded = results.size() == config.workloads().size();
    if (targets) {
      var table = new TargetTable(results);
      out.printf("%n%s", report.targets(table));
      succeeded &= table.allMet();
    }
    return succeeded ? CommandLine.ExitCode.OK : CommandLine.ExitCode.SOFTWARE;
  }

  private BenchConfig buildConfig(VariantBinaries binaries) {
    var selectedVariants =
        Objects.requireNonNullElse(
            variants, targets ? TargetTable.VARIANTS : List.of(ProxyVariant.values()));
    var selectedWorkloads =
        Objects.requireNonNullElse(
            workloads, targets ? TargetTable.workloads() : List.of(Workload.values()));
    selectedVariants.forEach(
        variant ->
            binaries
                .unavailableReason(variant)
                .ifPresent(
                    reason -> out.printf("SKIPPED: variant %s: %s%n", variant.label(), reason)));
    var availableVariants =
        selectedVariants.stream()
            .distinct()
            .filter(variant -> binaries.unavailableReason(variant).isEmpty())
            .toList();
    var runnableWorkloads = runnableWorkloads(selectedWorkloads, availableVariants);
    require(!runnableWorkloads.isEmpty(), "None of the selected variants is available");
    return new BenchConfig(
        Optional.ofNullable(gigabytes),
        Optional.ofNullable(warmUpGigabytes),
        Optional.ofNullable(rounds),
        availableVariants,
        runnableWorkloads,
        FileDescriptorLimit.capConnections(idleConnections),
        lingerMs,
        Optional.ofNullable(seed).orElseGet(() -> (long) new Random().nextInt(SEED_BOUND)),
        variantCpu == null ? OptionalInt.empty() : OptionalInt.of(variantCpu));
  }

  /** Skips the workloads to which no variant applies, or fails if the user named one of them. */
  private List<Workload> runnableWorkloads(List<Workload> selected, List<ProxyVariant> available) {
    var runnable = new ArrayList<Workload>();
    for (var workload : new LinkedHashSet<>(selected)) {
      if (Collections.disjoint(workload.variants(), available)) {
        String problem =
            "Workload %s needs one of these variants: %s"
                .formatted(
                    workload.label(),
                    workload.variants().stream()
                        .map(ProxyVariant::label)
                        .collect(Collectors.joining(", ")));
        require(workloads == null, problem);
        out.printf("SKIPPED: %s%n", problem);
      } else {
        runnable.add(workload);
      }
    }
    return runnable;
  }

  private void validateOptions() {
    requirePositive("--gb", gigabytes);
    requirePositive("--warmup-gb", warmUpGigabytes);
    requirePositive("--rounds", rounds);
    requirePositive("--connections", idleConnections);
    require(lingerMs >= 0, "--linger-ms must not be negative");
  }

  private void requirePositive(String option, @Nullable Number value) {
    require(
        value == null || (value.doubleValue() > 0 && Double.isFinite(value.doubleValue())),
        option + " must be positive and finite, but is " + value);
  }

  private void require(boolean condition, String problem) {
    if (!condition) {
      throw new ParameterException(spec.commandLine(), problem);
    }
  }
}
