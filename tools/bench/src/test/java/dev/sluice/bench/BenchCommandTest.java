package dev.sluice.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

class BenchCommandTest {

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
          """)
  void shouldRejectInvalidOptions(String options, String expectedError) {
    var errors = new StringWriter();
    var args = new ArrayList<String>();
    args.addAll(List.of("--sluice=" + dir.resolve("sluice"), "--peers=" + dir));
    args.addAll(List.of(options.split(" ")));

    int status =
        new CommandLine(new BenchCommand(OutputStream.nullOutputStream()))
            .setErr(new PrintWriter(errors))
            .execute(args.toArray(String[]::new));

    assertThat(errors.toString()).contains(expectedError);
    assertThat(status).isEqualTo(CommandLine.ExitCode.USAGE);
  }
}
