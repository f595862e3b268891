// SPDX-License-Identifier: Apache-2.0
package dev.sluice.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.sluice.app.ShellTokenizer;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Terminal;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

class SluiceToolsTest {

  private static final Path ROOT = Path.of("../..");

  private final StringWriter output = new StringWriter();

  @Test
  void shouldListToolsAndProductCommandsInHelp() {
    assertThat(commandLine().execute("--help")).isEqualTo(ExitStatus.SUCCESS);
    assertThat(output.toString())
        .contains("\n  demo ", "\n  up ", "\n  audit ", "\n  proxy ", "\n  roll ");
  }

  @Test
  void shouldListEachCommandOnceAndOnOneLine() {
    var commandLine = commandLine();
    commandLine.execute("--help");

    int width = commandLine.getUsageHelpWidth();
    for (String name : commandLine.getSubcommands().keySet()) {
      assertThat(output.toString().lines())
          .filteredOn(line -> line.startsWith("  " + name + " "))
          .hasSize(1)
          .allMatch(line -> line.endsWith(".") && line.length() <= width);
    }
  }

  @Test
  void shouldReportUsageErrorWhenPortIsOutOfRange() {
    assertThat(commandLine().execute("up", "--base-port", "70000"))
        .isEqualTo(ExitStatus.USAGE_ERROR);
    assertThat(output.toString())
        .contains("Invalid --base-port 70000", "Try 'sluice up --help'.")
        .doesNotContain("Unexpected error");
  }

  @ParameterizedTest
  @ValueSource(strings = {"demo", "up", "audit"})
  void shouldParseExamplesInHelp(String command) {
    var spec = commandLine().parseArgs(command, "--help").subcommand().commandSpec();

    assertExamplesParse(String.join("\n", spec.usageMessage().footer()), command);
  }

  /** {@code GuideTest} checks the other commands, but accepts any arguments for these. */
  @Test
  void shouldParseExamplesInDocumentation() throws IOException {
    var text = new StringBuilder(Files.readString(ROOT.resolve("README.md")));
    try (var files = Files.walk(ROOT.resolve("docs"))) {
      for (var page : files.filter(file -> file.toString().endsWith(".md")).toList()) {
        text.append(Files.readString(page));
      }
    }

    assertExamplesParse(text.toString(), "(demo|up|audit)");
  }

  /** Checks the invocations that have options, up to a comment, a redirection or a backtick. */
  private void assertExamplesParse(String text, String command) {
    var examples =
        Pattern.compile("sluice " + command + " -[^`#>\n]*")
            .matcher(text)
            .results()
            .map(MatchResult::group)
            .toList();
    assertThat(examples).isNotEmpty();
    for (var example : examples) {
      var arguments =
          ShellTokenizer.tokenize(example).getFirst().stream().skip(1).toArray(String[]::new);
      assertThatCode(() -> commandLine().parseArgs(arguments))
          .as(example)
          .doesNotThrowAnyException();
    }
  }

  private CommandLine commandLine() {
    var writer = new PrintWriter(output, true);
    return SluiceTools.createCommandLine(new Terminal(writer, writer, false));
  }
}
