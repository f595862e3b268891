// SPDX-License-Identifier: Apache-2.0
package dev.sluice.tools.audit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Terminal;
import dev.sluice.tools.SluiceTools;
import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AuditCommandTest {

  private final StringWriter err = new StringWriter();

  @ParameterizedTest
  @CsvSource({
    "--clients, java-plane, java-plain",
    "--max-pause, fast, 500ms-above-baseline",
    "--duration, soon, 1m30s",
    "--rate, 0, records per second",
    "--max-lost, few, --max-lost",
    "--command-config, missing.properties, Cannot read",
  })
  void shouldReportUsageErrorWithHintForInvalidOption(
      String option, String value, String expectedHint) {
    assertThat(run("audit", "--bootstrap-server", "localhost:1", option, value))
        .isEqualTo(ExitStatus.USAGE_ERROR);
    assertThat(err.toString()).contains(expectedHint).contains(value);
  }

  @Test
  void shouldRequireBootstrapServer() {
    assertThat(run("audit")).isEqualTo(ExitStatus.USAGE_ERROR);
    assertThat(err.toString()).contains("--bootstrap-server");
  }

  private int run(String... arguments) {
    var terminal =
        new Terminal(new PrintWriter(new StringWriter(), true), new PrintWriter(err, true), false);
    return SluiceTools.createCommandLine(terminal).execute(arguments);
  }
}
