package dev.sluice.app.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Terminal;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class CommandLineFactoryTest {

  private static final String VALID_CONFIG =
      """
      virtualClusters:
        - name: orders
          targetCluster: { bootstrapServers: "kafka-0:9092" }
          gateways:
            - name: local
              portIdentifiesNode: { bootstrapAddress: "localhost:9192" }
      """;

  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  @TempDir private Path directory;

  static Stream<String> commands() {
    return CommandLineFactory.create(silentTerminal()).getSubcommands().keySet().stream();
  }

  @ParameterizedTest
  @MethodSource("commands")
  void shouldShowExampleInHelp(String command) {
    assertThat(run(command, "--help")).isEqualTo(ExitStatus.SUCCESS);
    assertThat(out.toString()).contains("Example").contains("sluice " + command);
  }

  @ParameterizedTest
  @ValueSource(strings = {"plan", "run", "status"})
  void shouldShowExampleInRollHelp(String command) {
    assertThat(run("roll", command, "--help")).isEqualTo(ExitStatus.SUCCESS);
    assertThat(out.toString()).contains("Example").contains("sluice roll " + command);
  }

  @Test
  void shouldReportPositionOfRollConfigError() throws IOException {
    var file =
        writeConfig("platform: { process: {} }\nkafka: { bootstrapServers: 'localhost:1' }\n");

    assertThat(run("roll", "plan", "-c", file)).isEqualTo(ExitStatus.FAILURE);
    assertThat(err.toString())
        .contains(file + ":1:22: platform.process: missing required key 'dir'");
  }

  @Test
  void shouldRequireRollSubcommand() {
    assertThat(run("roll")).isEqualTo(ExitStatus.USAGE_ERROR);
    assertThat(err.toString()).contains("Missing subcommand: plan, run, serve or status");
  }

  @Test
  void shouldAcceptValidConfig() throws IOException {
    assertThat(run("validate", "-c", writeConfig(VALID_CONFIG))).isEqualTo(ExitStatus.SUCCESS);
    assertThat(out.toString()).contains(": valid, 1 virtual cluster");
  }

  @Test
  void shouldReportPositionOfProxyConfigError() throws IOException {
    var file = writeConfig(VALID_CONFIG.replace("orders", "_"));

    assertThat(run("validate", "-c", file)).isEqualTo(ExitStatus.FAILURE);
    assertThat(out.toString())
        .contains(file + ":2:11: virtualClusters[0].name: must be a DNS label")
        .contains(": not valid, 1 error");
  }

  @Test
  void shouldPointToHelpOnUsageError() {
    assertThat(run("validate")).isEqualTo(ExitStatus.USAGE_ERROR);
    assertThat(err.toString()).contains("--config").contains("Try 'sluice validate --help'.");
  }

  @Test
  void shouldReportUsageErrorWhenPortIsOutOfRange() {
    assertThat(run("up", "--base-port", "70000")).isEqualTo(ExitStatus.USAGE_ERROR);
    assertThat(err.toString())
        .contains("Invalid --base-port 70000")
        .contains("Try 'sluice up --help'.")
        .doesNotContain("Unexpected error");
  }

  @Test
  void shouldSuggestClosestCommandWhenMistyped() {
    assertThat(run("statsu")).isEqualTo(ExitStatus.USAGE_ERROR);
    assertThat(err.toString()).contains("status");
  }

  @Test
  void shouldSuggestRemedyWhenProxyIsUnreachable() {
    assertThat(run("status", "--management-url", "http://127.0.0.1:1"))
        .isEqualTo(ExitStatus.FAILURE);
    assertThat(err.toString())
        .contains("Cannot connect to the management API at http://127.0.0.1:1")
        .contains("sluice up")
        .doesNotContain("\tat ");
  }

  @Test
  void shouldPrintStackTraceWithDebug() {
    assertThat(run("status", "--debug", "--management-url", "http://127.0.0.1:1"))
        .isEqualTo(ExitStatus.FAILURE);
    assertThat(err.toString()).contains("\tat ");
  }

  @Test
  void shouldPrintSchema() {
    assertThat(run("schema")).isEqualTo(ExitStatus.SUCCESS);
    assertThat(out.toString()).contains("\"$schema\"").contains("virtualClusters");
  }

  @Test
  void shouldGenerateBashCompletion() {
    assertThat(run("completion")).isEqualTo(ExitStatus.SUCCESS);
    assertThat(out.toString()).contains("validate").contains("complete -F");
  }

  @Test
  void shouldGenerateFishCompletion() {
    assertThat(run("completion", "fish")).isEqualTo(ExitStatus.SUCCESS);
    assertThat(out.toString())
        .contains("-n '__sluice_at roll' -a plan -d 'Show the state of each node")
        .contains("-n '__sluice_in roll plan' -s c -l config -r -F")
        .contains("-n '__sluice_in status' -s o -l output -x -a 'table json yaml'")
        .contains("-n '__sluice_at' -a validate");
  }

  @Test
  void shouldRejectEmptyReloadFileWithoutCallingProxy() throws IOException {
    var file = writeConfig("");

    assertThat(run("reload", "-c", file)).isEqualTo(ExitStatus.FAILURE);
    assertThat(err.toString()).contains("Configuration file " + file + " is empty");
  }

  private int run(String... arguments) {
    var terminal = new Terminal(new PrintWriter(out, true), new PrintWriter(err, true), false);
    return CommandLineFactory.create(terminal).execute(arguments);
  }

  private static Terminal silentTerminal() {
    var writer = new PrintWriter(new StringWriter());
    return new Terminal(writer, writer, false);
  }

  private String writeConfig(String text) throws IOException {
    return Files.writeString(directory.resolve("proxy.yaml"), text).toString();
  }
}
