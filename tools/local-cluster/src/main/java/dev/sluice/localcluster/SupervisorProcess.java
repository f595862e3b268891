// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A supervisor started by this process. Its standard input is held open, so it reads EOF when this
 * process exits for any reason.
 */
final class SupervisorProcess {

  private static final Duration START_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

  private final ClusterDirectory dir;
  private final Process process;

  private SupervisorProcess(ClusterDirectory dir, Process process) {
    this.dir = dir;
    this.process = process;
  }

  /**
   * Starts a supervisor that, like its nodes, ignores SIGINT and SIGHUP. A terminal sends these to
   * the whole process group, but only the owner should handle them.
   */
  static SupervisorProcess start(ClusterDirectory dir, boolean temporary) throws IOException {
    List<String> command = new ArrayList<>();
    command.addAll(List.of("/bin/sh", "-c", "trap '' INT HUP; exec \"$@\"", "sluice-supervisor"));
    command.addAll(JavaArguments.supervisorCommand(dir, temporary));
    Process process =
        new ProcessBuilder(command)
            .redirectOutput(Redirect.appendTo(dir.supervisorLogFile().toFile()))
            .redirectError(Redirect.appendTo(dir.supervisorLogFile().toFile()))
            .start();
    return new SupervisorProcess(dir, process);
  }

  /** Waits until the supervisor is listening and returns a client for it. */
  SupervisorClient awaitClient() throws InterruptedException {
    long deadlineNanos = System.nanoTime() + START_TIMEOUT.toNanos();
    while (!Files.exists(dir.supervisorAddressFile())) {
      if (!process.isAlive() || System.nanoTime() > deadlineNanos) {
        throw new IllegalStateException(
            "The local cluster's supervisor did not start within %ds (%s). See %s: %s"
                .formatted(START_TIMEOUT.toSeconds(), process, dir.supervisorLogFile(), readLog()));
      }
      Thread.sleep(POLL_INTERVAL);
    }
    return new SupervisorClient(SupervisorAddress.read(dir.supervisorAddressFile()));
  }

  /** Stops the supervisor and its nodes by closing its input. Kills it if the timeout expires. */
  void shutdown() {
    try {
      process.getOutputStream().close();
      if (!process.waitFor(SHUTDOWN_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
        process.destroyForcibly();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException _) {
      process.destroyForcibly();
      Thread.currentThread().interrupt();
    }
  }

  private String readLog() {
    try {
      return Files.readString(dir.supervisorLogFile());
    } catch (IOException e) {
      return e.toString();
    }
  }
}
