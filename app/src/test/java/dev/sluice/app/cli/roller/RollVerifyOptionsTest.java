// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.roller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.app.console.Terminal;
import dev.sluice.app.roller.config.RollConfig;
import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.policy.VerifyPolicy;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.platform.StepCommand;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;

class RollVerifyOptionsTest {
  @TempDir private Path dir;

  private final StringWriter output = new StringWriter();

  static final class TestCommand {
    @Mixin final RollRequestOptions options = new RollRequestOptions();
  }

  @Test
  void shouldOverrideOnlyGivenKeysOfFile() throws IOException {
    Files.writeString(dir.resolve("old.properties"), "");
    var first = Files.writeString(dir.resolve("a.properties"), "ssl.key.password=s3cret");
    var second = Files.writeString(dir.resolve("b.properties"), "");
    var file =
        Files.writeString(
            dir.resolve("roll.yaml"),
            """
            platform: { command: { status: [a], restart: [b], hooks: { rollback: { command: [old], timeout: 1h } } } }
            kafka: { bootstrapServers: "kafka:9092" }
            verify: { canaries: [old.properties], canaryTopic: probe, soak: 1s }
            policy: { minReadyTime: 1s, maxParallel: 3 }
            """);

    var config =
        load(
            "--config=" + file,
            "--canary=" + first,
            "--canary=" + second,
            "--soak=10m",
            "--min-ready-time=5m",
            "--verify-command=check {id}",
            "--ignore-listener=old,Legacy",
            "--rollback-command=undo {id}");

    assertThat(config.verify().canaries()).containsExactly(first, second);
    assertThat(config.verify().canaryTopic()).hasValue("probe");
    assertThat(config.verify().hook().orElseThrow().template().arguments())
        .containsExactly("sh", "-c", "check {id}");
    assertThat(config.policy().verify())
        .isEqualTo(new VerifyPolicy(Duration.ofMinutes(10), Set.of("OLD", "LEGACY"), false));
    assertThat(rollbackHook(config).template().arguments())
        .containsExactly("sh", "-c", "undo {id}");
    assertThat(config.policy().timeouts().minReadyTime()).hasMinutes(5);
    assertThat(config.policy().maxParallel()).isEqualTo(3);
    assertThat(rollbackHook(config).timeout()).hasHours(1);
    assertThat(config.toString() + output).doesNotContain("s3cret");
  }

  @Test
  void shouldRunRollbackCommandOnHostWithSsh() {
    var config =
        load(
            "--bootstrap-server=kafka:9092",
            "--ssh",
            "--systemd-unit=kafka",
            "--rollback-command=undo");

    var node = new RollNode(1, Set.of(NodeRole.BROKER), Optional.of("kafka:9092"));
    assertThat(rollbackHook(config).template().expand(node, Map.of()))
        .startsWith("ssh")
        .last()
        .asString()
        .contains("undo");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --canary=missing.properties | Cannot read the --canary file missing.properties.
          --canary=.                  | Cannot read the --canary file .
          --canary-topic=probe        | requires a canary; set verify.canaries or pass --canary
          --canary-topic=a/b          | must be a topic name
          --soak=10                   | is not a duration such as 90s
          --soak=-1s                  | is not a duration such as 90s
          --min-ready-time=-1s        | is not a duration such as 90s
          --rollback-command=undo     | --rollback-command requires --ssh or platform.command
          """)
  void shouldExplainInvalidOption(String option, String message) {
    assertThatThrownBy(() -> load("--bootstrap-server=kafka:9092", option))
        .isInstanceOf(CommandLine.ParameterException.class)
        .satisfies(error -> assertThat(output + error.getMessage()).contains(message));
  }

  private static StepCommand rollbackHook(RollConfig config) {
    var commands = config.platform().findCommands().orElseThrow();
    return Objects.requireNonNull(commands.optionalSteps().get(MaintenanceStep.ROLLBACK));
  }

  private RollConfig load(String... arguments) {
    var writer = new PrintWriter(output);
    return CommandLine.populateCommand(new TestCommand(), arguments)
        .options
        .loadConfig(new Terminal(writer, writer, false));
  }
}
