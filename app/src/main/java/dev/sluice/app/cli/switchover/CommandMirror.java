package dev.sluice.app.cli.switchover;

import dev.sluice.roller.platform.CommandResult;
import dev.sluice.switchover.Mirror;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Stops and starts the mirror with the operator's shell commands. */
final class CommandMirror implements Mirror {

  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private final String stopCommand;
  private final String startCommand;
  private final Path directory;

  /** One thread, so that a stop that has outlasted the pause ends before the next start. */
  private final ExecutorService executor =
      Executors.newSingleThreadExecutor(Thread.ofVirtual().factory());

  CommandMirror(String stopCommand, String startCommand, Path directory) {
    this.stopCommand = stopCommand;
    this.startCommand = startCommand;
    this.directory = directory;
  }

  @Override
  public void requireId(String id) {
    // The operator's commands are opaque.
  }

  @Override
  public void requireRunning() {
    // Only the comparison can tell.
  }

  @Override
  public void stop() throws IOException, InterruptedException {
    run("stopCommand", stopCommand);
  }

  @Override
  public void start() throws IOException, InterruptedException {
    run("startCommand", startCommand);
  }

  private void run(String key, String command) throws IOException, InterruptedException {
    var shell = List.of("/bin/sh", "-c", "cd \"$0\" && eval \"$1\"", directory.toString(), command);
    try {
      executor.submit(() -> CommandResult.run(shell, TIMEOUT).outputOrThrow(shell)).get();
    } catch (ExecutionException e) {
      throw new IOException(
          "mirror."
              + key
              + " has failed: "
              + Objects.requireNonNullElse(e.getCause(), e).getMessage(),
          e);
    }
  }
}
