// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.roller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.app.console.Terminal;
import dev.sluice.app.roller.config.RollConfig;
import dev.sluice.roller.runtime.client.PropertiesFile;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;

class RollRequestOptionsTest {

  static final class TestCommand {
    @Mixin final RollRequestOptions options = new RollRequestOptions();
  }

  @Test
  void shouldNameOptionInsteadOfConfigKey(@TempDir Path dir) {
    var command =
        CommandLine.populateCommand(
            new TestCommand(), "--bootstrap-server=kafka:1", "--command-config=" + dir);
    var output = new StringWriter();
    var writer = new PrintWriter(output);

    assertThatThrownBy(() -> command.options.loadConfig(new Terminal(writer, writer, false)))
        .hasMessage("Invalid options.");

    assertThat(output.toString()).startsWith("--command-config: cannot read");
  }

  @Test
  void shouldOverrideFileWithFlags(@TempDir Path dir) throws IOException {
    var file =
        Files.writeString(
            dir.resolve("roll.yaml"),
            """
            platform: { command: { restart: [old], restartTimeout: 1h } }
            kafka: { bootstrapServers: "old:1", tls: {} }
            stateDir: old
            policy: { maxParallel: 7 }
            """);
    var command =
        CommandLine.populateCommand(
            new TestCommand(),
            "--config=" + file,
            "--bootstrap-server=new:1",
            "--bootstrap-controller=new:2",
            "--command-config=" + Files.writeString(dir.resolve("b"), "client.id=broker"),
            "--controller-command-config="
                + Files.writeString(dir.resolve("c"), "client.id=controller"),
            "--state-dir=state",
            "--expect-version=4.4",
            "--ssh",
            "--systemd-unit=kafka",
            "--ssh-user=ops");
    var silent = new PrintWriter(new StringWriter());

    var config = command.options.loadConfig(new Terminal(silent, silent, false));

    assertThat(config.kafka().bootstrapServers()).isEqualTo("new:1");
    assertThat(config.kafka().bootstrapControllers()).contains("new:2");
    assertThat(config.kafka().brokers().tls()).isEmpty();
    assertThat(PropertiesFile.read(config.kafka().brokers().propertiesFile().orElseThrow()))
        .isEqualTo(Map.of("client.id", "broker"));
    assertThat(PropertiesFile.read(config.kafka().controllers().propertiesFile().orElseThrow()))
        .isEqualTo(Map.of("client.id", "controller"));
    assertThat(config.stateDir()).isEqualTo(Path.of("state").toAbsolutePath());
    assertThat(config.policy().maxParallel()).isEqualTo(7);
    assertThat(config.policy().expectedVersion()).contains("4.4");
    var commands = ((RollConfig.PlatformConfig.Systemd) config.platform()).commands();
    assertThat(commands.restartTimeout()).hasHours(1);
    assertThat(commands.start().arguments()).startsWith("ssh").containsSequence("-l", "ops");
  }

  @Test
  void shouldRejectHookWithoutReason() {
    var command =
        CommandLine.populateCommand(
            new TestCommand(),
            "--bootstrap-server=kafka:1",
            "--ssh",
            "--systemd-unit=kafka",
            "--while-stopped=true");
    var silent = new PrintWriter(new StringWriter());

    assertThatThrownBy(() -> command.options.loadConfig(new Terminal(silent, silent, false)))
        .isInstanceOf(CommandLine.ParameterException.class)
        .hasMessageContaining("require --reason");
  }
}
