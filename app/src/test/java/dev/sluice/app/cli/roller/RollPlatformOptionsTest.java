package dev.sluice.app.cli.roller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.condition.OS.LINUX;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;

class RollPlatformOptionsTest {

  private static final class Options {
    @Mixin final RollPlatformOptions platform = new RollPlatformOptions();
  }

  /** Runs the part of the command that ssh sends to the host. */
  @Test
  @EnabledOnOs(LINUX)
  void shouldEndHookAndItsChildrenOnHostAfterConfiguredTimeout(@TempDir Path home)
      throws Exception {
    var options = new Options();
    new CommandLine(options)
        .parseArgs(
            "--ssh", "--systemd-unit=kafka", "--while-stopped=trap '' TERM; sleep 600 & wait");
    var root = JsonNodeFactory.instance.objectNode();
    var hook = root.withObject("/platform/command/hooks/whileStopped").put("timeout", "100ms");
    options.platform.override(root);
    var command = hook.path("command");

    // cat exits when no process of the hook holds the pipe any longer.
    var builder =
        new ProcessBuilder("sh", "-c", command.path(command.size() - 1).asText() + " | cat");
    builder.environment().put("HOME", home.toString());
    var remote = builder.start();
    try {
      assertThat(remote.waitFor(Duration.ofMinutes(1))).as("the hook has ended").isTrue();
      assertThat(home).isDirectoryContaining("glob:**.lock");
    } finally {
      remote.descendants().forEach(ProcessHandle::destroyForcibly);
    }
  }
}
