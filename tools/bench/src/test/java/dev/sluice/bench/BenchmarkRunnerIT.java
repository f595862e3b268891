package dev.sluice.bench;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.bench.load.LoadRequest;
import dev.sluice.bench.model.BenchConfig;
import dev.sluice.bench.model.ProxyVariant;
import dev.sluice.bench.model.Sample;
import dev.sluice.bench.model.Workload;
import dev.sluice.bench.process.VariantBinaries;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs every workload with a small volume. Makes no assertions about performance. */
@Tag("acceptance")
class BenchmarkRunnerIT {

  private static final Path DISTRIBUTIONS = Path.of("../../app/target");
  private static final double GIGABYTES = 0.004;
  private static final int IDLE_CONNECTIONS = 1_100;

  @Test
  void shouldRunAllWorkloadsWithoutLeakingProcesses() throws Exception {
    var binaries = VariantBinaries.find(launcher(), Path.of("peers"));
    var variants =
        Stream.of(ProxyVariant.values())
            .filter(variant -> variant != ProxyVariant.BASELINE)
            .filter(variant -> isAvailable(variant, binaries))
            .toList();
    var config =
        new BenchConfig(
            Optional.of(GIGABYTES),
            Optional.of(GIGABYTES),
            Optional.of(1),
            variants,
            List.of(Workload.values()),
            IDLE_CONNECTIONS,
            LoadRequest.DEFAULT_LINGER_MS,
            1,
            OptionalInt.empty());
    var output = new ByteArrayOutputStream();
    try (var runner =
        BenchmarkRunner.start(
            config, binaries, new PrintStream(output, true, StandardCharsets.UTF_8))) {
      for (var workload : config.workloads()) {
        var result = runner.run(workload);
        assertThat(result.samples().stream().map(Sample::variant).distinct())
            .as("%s: %s", workload, output.toString(StandardCharsets.UTF_8))
            .containsExactlyInAnyOrderElementsOf(config.variants(workload));
        assertThat(result.samples()).allMatch(sample -> Double.isFinite(sample.value()));
      }
    }
    assertThat(ProcessHandle.current().children().filter(ProcessHandle::isAlive)).isEmpty();
  }

  private static boolean isAvailable(ProxyVariant variant, VariantBinaries binaries) {
    var unavailableReason = binaries.unavailableReason(variant);
    unavailableReason.ifPresent(
        reason -> System.out.println("SKIPPED: variant " + variant.label() + ": " + reason));
    return unavailableReason.isEmpty();
  }

  private static Path launcher() throws IOException {
    if (!Files.isDirectory(DISTRIBUTIONS)) {
      return DISTRIBUTIONS.resolve("none");
    }
    try (var entries = Files.list(DISTRIBUTIONS)) {
      return entries
          .map(dir -> dir.resolve("bin").resolve("sluice").toAbsolutePath())
          .filter(Files::isExecutable)
          .findFirst()
          .orElse(DISTRIBUTIONS.resolve("none"));
    }
  }
}
