// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Manages one node's process in the supervisor. Commands run one at a time; the status can be read
 * concurrently.
 */
final class SupervisedNode {

  /** Allows time for the kernel to release the memory of a killed JVM. */
  private static final Duration KILL_TIMEOUT = Duration.ofSeconds(10);

  private final NodeDirectory dir;
  private final OrphanReaper reaper;
  private final ReentrantLock commandLock = new ReentrantLock(true);
  private volatile @Nullable Incarnation incarnation;
  private volatile boolean closed;

  /** One JVM of this node, which may have exited. */
  private record Incarnation(
      Process process,
      Instant startedAt,
      Instant exitedAt,
      int startCount,
      String revision,
      boolean paused,
      OptionalInt previousExitStatus) {

    Incarnation withPaused(boolean newPaused) {
      return new Incarnation(
          process, startedAt, exitedAt, startCount, revision, newPaused, previousExitStatus);
    }

    Incarnation withExitedAt(Instant time) {
      return new Incarnation(
          process, startedAt, time, startCount, revision, paused, previousExitStatus);
    }
  }

  SupervisedNode(NodeDirectory dir, OrphanReaper reaper) {
    this.dir = dir;
    this.reaper = reaper;
  }

  /** Starts a JVM unless one is alive. */
  void start() throws IOException {
    commandLock.lock();
    try {
      Incarnation current = incarnation;
      if (closed || (current != null && current.process.isAlive())) {
        return;
      }
      Files.deleteIfExists(dir.agentPortFile());
      String revision = dir.revision();
      Process process =
          new ProcessBuilder(JavaArguments.javaExecutable(), "@" + dir.argumentsFile())
              .directory(dir.root().toFile())
              .redirectOutput(Redirect.appendTo(dir.outputFile().toFile()))
              .redirectError(Redirect.appendTo(dir.outputFile().toFile()))
              .start();
      reaper.watch(process.pid());
      incarnation =
          new Incarnation(
              process,
              Instant.now(),
              Instant.EPOCH,
              current == null ? 1 : current.startCount + 1,
              revision,
              false,
              current == null ? OptionalInt.empty() : OptionalInt.of(current.process.exitValue()));
      var _ = process.onExit().thenAccept(this::onExit);
    } finally {
      commandLock.unlock();
    }
  }

  /** Sends SIGTERM, resumes the JVM if it is paused, and kills it if the timeout expires. */
  void stop(Duration timeout) throws IOException, InterruptedException {
    commandLock.lock();
    try {
      Incarnation current = incarnation;
      if (current == null || !current.process.isAlive()) {
        return;
      }
      // Process.destroy() would also close standard input, which makes the node halt immediately.
      current.process.toHandle().destroy();
      signal("CONT", false);
      if (!current.process.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
        kill();
      }
    } finally {
      commandLock.unlock();
    }
  }

  void restart(Duration timeout) throws IOException, InterruptedException {
    commandLock.lock();
    try {

      stop(timeout);
      start();
    } finally {
      commandLock.unlock();
    }
  }

  /** Sends SIGKILL. Does not take the lock, so it also works while a stop is waiting. */
  void kill() throws InterruptedException {
    Incarnation current = incarnation;
    if (current != null) {
      current.process.destroyForcibly();
      if (!current.process.waitFor(KILL_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
        throw new IllegalStateException(
            "Process %d did not exit within %ds of SIGKILL"
                .formatted(current.process.pid(), KILL_TIMEOUT.toSeconds()));
      }
      // Unwatch before the supervisor can exit, so that the reaper never kills a reused PID.
      reaper.unwatch(current.process.pid());
    }
  }

  /** Kills the node and prevents further starts. */
  void close() throws InterruptedException {
    closed = true;
    kill();
  }

  void pause() throws IOException, InterruptedException {
    signalWithLock("STOP", true);
  }

  void resume() throws IOException, InterruptedException {
    signalWithLock("CONT", false);
  }

  ProcessStatus status() {
    Incarnation current = incarnation;
    if (current == null) {
      return new ProcessStatus(
          dir.id(),
          0,
          false,
          false,
          OptionalInt.empty(),
          Instant.EPOCH,
          Instant.EPOCH,
          0,
          "",
          dir.revision());
    }
    boolean alive = current.process.isAlive();
    return new ProcessStatus(
        dir.id(),
        current.process.pid(),
        alive,
        alive && current.paused,
        alive ? current.previousExitStatus : OptionalInt.of(current.process.exitValue()),
        current.startedAt,
        alive ? Instant.EPOCH : current.exitedAt,
        current.startCount,
        current.revision,
        dir.revision());
  }

  private void onExit(Process process) {
    reaper.unwatch(process.pid());
    commandLock.lock();
    try {
      Incarnation current = incarnation;
      if (current != null && current.process.pid() == process.pid()) {
        incarnation = current.withExitedAt(Instant.now());
      }
    } finally {
      commandLock.unlock();
    }
  }

  private void signalWithLock(String signalName, boolean paused)
      throws IOException, InterruptedException {
    commandLock.lock();
    try {
      signal(signalName, paused);
    } finally {
      commandLock.unlock();
    }
  }

  private void signal(String signalName, boolean paused) throws IOException, InterruptedException {
    Incarnation current = incarnation;
    if (current == null || !current.process.isAlive()) {
      return;
    }
    String pid = Long.toString(current.process.pid());
    Process kill = new ProcessBuilder("/bin/sh", "-c", "kill -" + signalName + " " + pid).start();
    if (kill.waitFor() != 0 && current.process.isAlive()) {
      throw new IllegalStateException(
          "Failed to send SIG%s to process %s".formatted(signalName, pid));
    }
    incarnation = current.withPaused(paused);
    if (paused) {
      ProcessPauseWaiter.await(current.process);
    }
  }
}
