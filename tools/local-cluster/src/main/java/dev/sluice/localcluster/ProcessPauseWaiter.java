// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/**
 * Waits for SIGSTOP to take effect. The signal is delivered to one thread, and the others keep
 * running until that thread is scheduled, which can take a while under load.
 */
final class ProcessPauseWaiter {

  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(2);

  /** The /proc state codes for stopped, traced, zombie and dead. */
  private static final String STOPPED_STATES = "TtZX";

  private ProcessPauseWaiter() {}

  /**
   * Waits until no thread of the process is running. Returns immediately if /proc is unavailable.
   */
  static void await(Process process) throws InterruptedException {
    Path taskDir = Path.of("/proc", Long.toString(process.pid()), "task");
    long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
    while (process.isAlive() && !allThreadsStopped(taskDir)) {
      if (System.nanoTime() - deadlineNanos > 0) {
        throw new IllegalStateException(
            "Process %d did not stop within %ds of SIGSTOP"
                .formatted(process.pid(), TIMEOUT.toSeconds()));
      }
      Thread.sleep(POLL_INTERVAL);
    }
  }

  private static boolean allThreadsStopped(Path taskDir) {
    if (!Files.isDirectory(taskDir)) {
      return true;
    }
    try (var threadDirs = Files.newDirectoryStream(taskDir)) {
      for (Path threadDir : threadDirs) {
        if (!isStopped(threadDir)) {
          return false;
        }
      }
      return true;
    } catch (IOException | DirectoryIteratorException _) {
      return false; // A thread exited during the scan, so poll again.
    }
  }

  /**
   * The state follows the thread name, which is in parentheses and may itself contain parentheses.
   */
  private static boolean isStopped(Path threadDir) throws IOException {
    String status = Files.readString(threadDir.resolve("stat"));
    return STOPPED_STATES.indexOf(status.charAt(status.lastIndexOf(')') + 2)) >= 0;
  }
}
