package dev.sluice.bench;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.bench.report.PerformancePage;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

class BenchCommandTest {

  private static final String PAGE =
      "%s\nearlier results\n%s\n"
          .formatted(
              PerformancePage.marker("prefix", "begin"), PerformancePage.marker("prefix", "end"));

  @TempDir Path dir;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --workloads=PREFIX --variants=DIRECT  | Workload prefix needs one of these variants: sluice, filtered
          --workloads=TLS --variants=BASELINE   | Workload tls needs one of these variants
          --variants=BASELINE                   | None of the selected variants is available
          --rounds=0                            | --rounds must be positive
          --gb=-1                               | --gb must be positive
          --gb=NaN                              | --gb must be positive
          --gb=Infinity                         | --gb must be positive
          --warmup-gb=0                         | --warmup-gb must be positive
          --connections=0                       | --connections must be positive
          --linger-ms=-1                        | --linger-ms must not be negative
          --workloads=SMALL --variants=DIRECT   | tools/bench/run small: begin
          --variants=DIRECT --report=missing.md | Cannot read the report missing.md
          """)
  void shouldRejectInvalidOptionsWithoutChangingReport(String options, String expectedError)
      throws IOException {
    var page = Files.writeString(dir.resolve("performance.md"), PAGE);
    var errors = new StringWriter();
    var args = new ArrayList<String>();
    args.addAll(List.of("--sluice=" + dir.resolve("sluice"), "--peers=" + dir, "--report=" + page));
    args.addAll(List.of(options.split(" ")));

    int status =
        new CommandLine(new BenchCommand(OutputStream.nullOutputStream()))
            .setOverwrittenOptionsAllowed(true)
            .setErr(new PrintWriter(errors))
            .execute(args.toArray(String[]::new));

    assertThat(errors.toString()).contains(expectedError);
    assertThat(status).isEqualTo(CommandLine.ExitCode.USAGE);
    assertThat(page).hasContent(PAGE);
  }
}
