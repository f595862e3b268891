// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Runs every workload with a small volume. Makes no assertions about performance. */
@Tag("acceptance")
class BenchCommandIT {

  @Test
  void shouldMeasureEveryWorkloadWithoutLeakingProcesses(@TempDir Path dir) throws Exception {
    assumeTrue(
        new ProcessBuilder("sh", "-c", "taskset -c 1 true").start().waitFor() == 0,
        "Requires taskset and two CPUs");
    Path sluice;
    try (var entries = Files.list(Path.of("../../app/target"))) {
      sluice =
          entries
              .filter(it -> it.getFileName().toString().startsWith("sluice-"))
              .filter(it -> Files.exists(it.resolve("bin/sluice")))
              .findFirst()
              .orElseThrow();
    }
    var samples = dir.resolve("samples.csv");
    var output = new ByteArrayOutputStream();

    int status =
        new CommandLine(new BenchCommand(new PrintStream(output, true, StandardCharsets.UTF_8)))
            .execute(
                "--quick", "--sluice=" + sluice, "--baseline=" + sluice, "--samples=" + samples);

    assertThat(output.toString(StandardCharsets.UTF_8))
        .doesNotContain("FAILED")
        .contains(
            "| baseline-tls |",
            "| sluice-logins |",
            "| 100-byte records |",
            "| 48 MB responses |",
            "| reloads under Java clients |",
            "| 500 |");
    assertThat(samples).content().doesNotContain("NaN", "Infinity");
    assertThat(status).as("one round verifies no target").isOne();
    assertThat(ProcessHandle.current().children().filter(ProcessHandle::isAlive)).isEmpty();
  }
}
