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

  private static final Duration BEGIN_LIMIT = Duration.ofSeconds(30);
  private static final Duration END_LIMIT = Duration.ofSeconds(30);
  private static final Duration LOOK_EVERY = Duration.ofMillis(10);

  private final ClusterDirectory folder;
  private final Process process;

  private SupervisorProcess(ClusterDirectory folder, Process process) {
    this.folder = folder;
    this.process = process;
  }

  /**
   * Starts a supervisor that, like its nodes, ignores SIGINT and SIGHUP. A terminal sends these to
   * the whole process group, but only the owner should handle them.
   */
  static SupervisorProcess start(ClusterDirectory folder, boolean temporary) throws IOException {
    List<String> command = new ArrayList<>();
    command.addAll(List.of("/bin/sh", "-c", "trap '' INT HUP; exec \"$@\"", "sluice-supervisor"));
    command.addAll(JavaArguments.supervisor(folder, temporary));
    Process process =
        new ProcessBuilder(command)
            .redirectOutput(Redirect.appendTo(folder.supervisorLog().toFile()))
            .redirectError(Redirect.appendTo(folder.supervisorLog().toFile()))
            .start();
    return new SupervisorProcess(folder, process);
  }

  /** Waits until the supervisor is listening and returns a client for it. */
  SupervisorClient client() throws InterruptedException {
    long deadline = System.nanoTime() + BEGIN_LIMIT.toNanos();
    while (!Files.exists(folder.supervisorAddress())) {
      if (!process.isAlive() || System.nanoTime() > deadline) {
        throw new IllegalStateException(
            "Expected the supervisor of the servers to begin within %s, found %s; see %s: %s"
                .formatted(BEGIN_LIMIT, process, folder.supervisorLog(), said()));
      }
      Thread.sleep(LOOK_EVERY);
    }
    return new SupervisorClient(SupervisorAddress.read(folder.supervisorAddress()));
  }

  /** Stops the supervisor and its nodes by closing its input. Kills it if the timeout expires. */
  void end() {
    try {
      process.getOutputStream().close();
      if (!process.waitFor(END_LIMIT.toMillis(), TimeUnit.MILLISECONDS)) {
        process.destroyForcibly();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException _) {
      process.destroyForcibly();
      Thread.currentThread().interrupt();
    }
  }

  private String said() {
    try {
      return Files.readString(folder.supervisorLog());
    } catch (IOException e) {
      return e.toString();
    }
  }
}
