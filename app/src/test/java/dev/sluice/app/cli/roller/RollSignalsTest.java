// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.roller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.app.console.Terminal;
import dev.sluice.app.logging.StandardStreams;
import dev.sluice.roller.runtime.platform.CommandResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Signals the whole process group of a JVM in the middle of a batch, as a terminal does. */
@Tag("integration")
@EnabledOnOs(OS.LINUX)
class RollSignalsTest {

  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  @TempDir private Path dir;
  private Process roller;

  /** Stands in for a roll whose batch runs one command, and then prints more than a pipe holds. */
  static final class Batch {
    private Batch() {}

    public static void main(String[] arguments) throws Exception {
      StandardStreams.install();
      Terminal terminal = Terminal.system();
      var stopReason = new CompletableFuture<String>();
      RollExecutionOptions.stopOnSignal(stopReason::complete, terminal);
      var _ = stopReason.thenRun(() -> createFile("stopping"));

      String script = "touch started; while [ -e started ]; do sleep 0.05; done";
      CommandResult result = CommandResult.run(List.of("sh", "-c", script), TIMEOUT);
      terminal.err().println("progress\n".repeat(100_000));
      System.exit(result.exitCode());
    }

    private static void createFile(String name) {
      try {
        Files.createFile(Path.of(name));
      } catch (IOException e) {
        throw new AssertionError(e);
      }
    }
  }

  @BeforeEach
  void startBatch() throws IOException {
    roller =
        new ProcessBuilder(
                "setsid",
                // A build under nohup would pass both signals on as ignored.
                "env",
                "--default-signal=HUP,INT",
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Batch.class.getName())
            .directory(dir.toFile())
            .redirectErrorStream(true)
            .start();
    awaitFile("started");
  }

  @AfterEach
  void stopBatch() throws Exception {
    Files.deleteIfExists(dir.resolve("started"));
    roller.destroyForcibly().waitFor();
  }

  @Test
  void shouldFinishBatchAfterTerminalHasClosed() throws Exception {
    roller.getInputStream().close();
    signal("HUP");
    awaitFile("stopping");
    signal("HUP");
    signal("TERM"); // systemd-logind can send this when the session ends.

    Files.delete(dir.resolve("started"));

    assertThat(awaitExit()).isZero();
  }

  @Test
  void shouldFinishBatchAlthoughNobodyReadsOutput() throws Exception {
    Files.delete(dir.resolve("started"));

    assertThat(awaitExit()).isZero();
  }

  @Test
  void shouldExitAtOnceOnSecondInterrupt() throws Exception {
    signal("INT");
    awaitFile("stopping");
    signal("INT");

    assertThat(awaitExit()).isEqualTo(130);
  }

  private void signal(String name) throws Exception {
    new ProcessBuilder("sh", "-c", "kill -s " + name + " -- -" + roller.pid()).start().waitFor();
  }

  private void awaitFile(String name) {
    await().atMost(TIMEOUT).until(() -> Files.exists(dir.resolve(name)));
  }

  private int awaitExit() throws InterruptedException {
    assertThat(roller.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).as("has exited").isTrue();
    return roller.exitValue();
  }
}
