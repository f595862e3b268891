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
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs every workload with a small volume. Makes no assertions about performance. */
@Tag("acceptance")
class BenchmarkRunnerIT {

  private static final Path DISTRIBUTIONS = Path.of("../../app/target");
  private static final double GIGABYTES = 0.004;
  private static final int IDLE_CONNECTIONS = 1_100;

  /**
   * A plaintext broker, a TLS broker and the stub, for which variants are configured differently.
   */
  private static final List<Workload> BACKEND_WORKLOADS =
      List.of(Workload.SMALL, Workload.TLS, Workload.STUB);

  @Test
  void shouldRunAllWorkloadsWithoutLeakingProcesses() throws Exception {
    run(List.of(ProxyVariant.SLUICE, ProxyVariant.FILTERED), List.of(Workload.values()));
  }

  @Test
  void shouldRunReferenceVariants() throws Exception {
    run(
        List.of(
            ProxyVariant.DIRECT,
            ProxyVariant.DIRECT2,
            ProxyVariant.RELAY,
            ProxyVariant.SLUICE_JDK,
            ProxyVariant.HAPROXY,
            ProxyVariant.HAPROXY_TUNED),
        BACKEND_WORKLOADS);
  }

  @Test
  void shouldRunKroxylicious() throws Exception {
    run(List.of(ProxyVariant.KROXYLICIOUS), BACKEND_WORKLOADS);
  }

  private static void run(List<ProxyVariant> variants, List<Workload> workloads) throws Exception {
    var binaries = VariantBinaries.find(launcher(), Path.of("peers"));
    variants.forEach(variant -> binaries.unavailableReason(variant).ifPresent(Assumptions::abort));
    var config =
        new BenchConfig(
            Optional.of(GIGABYTES),
            Optional.of(GIGABYTES),
            Optional.of(1),
            variants,
            workloads,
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
