// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.roller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.Sluice;
import dev.sluice.app.cli.CommandLineFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;

/** Runs a JVM for each command, because the format of the log belongs to the whole process. */
@Tag("integration")
class RollWarningsTest {

  /** A subcommand of {@code sluice roll} that only logs. */
  @Command(name = "log")
  static final class LoggingCommand implements Runnable {

    public static void main(String[] arguments) {
      Sluice.run(
          terminal -> {
            var commandLine = CommandLineFactory.create(terminal);
            var roll = Objects.requireNonNull(commandLine.getSubcommands().get("roll"));
            roll.addSubcommand(new LoggingCommand());
            return commandLine;
          },
          arguments);
    }

    @Override
    public void run() {
      LoggerFactory.getLogger("org.apache.kafka.clients.ClientUtils").warn("Couldn't resolve");
      LoggerFactory.getLogger(LoggingCommand.class).warn("Cannot read {}", "a\nb");
      LoggerFactory.getLogger(LoggingCommand.class).info("Reloaded the credentials");
    }
  }

  @Test
  void shouldPrintWarningLikeOtherOutput() throws Exception {
    assertThat(run("INFO").lines())
        .containsExactly("Warning: Cannot read a\\nb", "Reloaded the credentials");
  }

  @Test
  void shouldKeepFullLogForDebugging() throws Exception {
    assertThat(run("DEBUG")).contains(" WARN  ClientUtils - Couldn't resolve");
  }

  @Test
  void shouldKeepJsonLog() throws Exception {
    assertThat(run("INFO", "--log-format=json").lines())
        .hasSize(3)
        .allMatch(line -> line.startsWith("{"));
  }

  private static String run(String logLevel, String... options) throws Exception {
    var command = new ArrayList<String>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(
        List.of("-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path")));
    command.addAll(List.of(LoggingCommand.class.getName(), "roll", "log"));
    command.addAll(List.of(options));
    var builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().put("SLUICE_LOG_LEVEL", logLevel);
    // The JVM announces these variables on standard error.
    builder.environment().remove("JAVA_TOOL_OPTIONS");
    builder.environment().remove("JDK_JAVA_OPTIONS");
    try (var output = builder.start().getInputStream()) {
      return new String(output.readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}
