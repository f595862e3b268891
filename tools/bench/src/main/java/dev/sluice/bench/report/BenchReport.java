package dev.sluice.bench.report;

import dev.sluice.bench.model.BenchConfig;
import dev.sluice.bench.model.WorkloadResult;
import dev.sluice.bench.process.VariantBinaries;
import io.netty.util.Version;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.Properties;
import java.util.stream.Collectors;

/** Formats the environment and results of a benchmark run as Markdown. */
public record BenchReport(BenchConfig config, VariantBinaries binaries, String revision) {

  /** Describes the machine and versions. Each section has its own, as a run can be partial. */
  private String environment() throws IOException {
    return """
        * machine: %s; broker data on %s
        * pinning: %s
        * versions: Kafka %s, Netty %s, JDK %s, %s, %s
        """
        .formatted(
            MachineInfo.describe(),
            Files.getFileStore(Path.of(System.getProperty("java.io.tmpdir"))).type(),
            config.describePinning(),
            kafkaVersion(),
            nettyVersion(),
            Runtime.version(),
            binaries.haproxyVersion(),
            binaries.kroxyliciousVersion());
  }

  /**
   * Formats the results of one workload.
   *
   * @param loadBefore the load averages before the workload started
   */
  public String section(WorkloadResult result, String loadBefore) throws IOException {
    return """
        `%s`: **%s**

        %s
        %s* %s, Sluice %s; load average %s before and %s after (the benchmark itself adds 1 to 2)
        %s* `%s`
        """
        .formatted(
            result.workload().label(),
            result.workload().title(),
            new ResultTables(result, binaries.kroxyliciousVersion()).markdown(),
            result.notes().stream().map(note -> "* " + note + "\n").collect(Collectors.joining()),
            today(),
            revision,
            loadBefore,
            MachineInfo.loadAverages(),
            environment(),
            config.command(result.workload()));
  }

  /** Formats the target table. The sections of its workloads have the details. */
  public String targets(TargetTable table) throws IOException {
    return """
        %s
        * %s, Sluice %s; medians of the ratios within each round, with confidence intervals
        %s* `tools/bench/run --targets`
        """
        .formatted(table.markdown(), today(), revision, environment());
  }

  private static LocalDate today() {
    return LocalDate.now(ZoneOffset.UTC);
  }

  private static String kafkaVersion() throws IOException {
    try (var file = BenchReport.class.getResourceAsStream("/kafka/kafka-version.properties")) {
      var properties = new Properties();
      if (file != null) {
        properties.load(file);
      }
      return properties.getProperty("version", "unknown");
    }
  }

  private static String nettyVersion() {
    var version = Version.identify().get("netty-common");
    return version == null ? "unknown" : version.artifactVersion();
  }
}
