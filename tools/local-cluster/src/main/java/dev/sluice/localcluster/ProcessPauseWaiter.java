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

  private static final Duration LIMIT = Duration.ofSeconds(30);

  private static final Duration LOOK_EVERY = Duration.ofMillis(2);

  /** The /proc state codes for stopped, traced, zombie and dead. */
  private static final String STILL = "TtZX";

  private ProcessPauseWaiter() {}

  /**
   * Waits until no thread of the process is running. Returns immediately if /proc is unavailable.
   */
  static void await(Process process) throws InterruptedException {
    Path threads = Path.of("/proc", Long.toString(process.pid()), "task");
    long end = System.nanoTime() + LIMIT.toNanos();
    while (process.isAlive() && !isReached(threads)) {
      if (System.nanoTime() - end > 0) {
        throw new IllegalStateException(
            "Expected process %d to stop within %s of SIGSTOP".formatted(process.pid(), LIMIT));
      }
      Thread.sleep(LOOK_EVERY);
    }
  }

  private static boolean isReached(Path threads) {
    if (!Files.isDirectory(threads)) {
      return true;
    }
    try (var each = Files.newDirectoryStream(threads)) {
      for (Path thread : each) {
        if (!isStill(thread)) {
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
  private static boolean isStill(Path thread) throws IOException {
    String status = Files.readString(thread.resolve("stat"));
    return STILL.indexOf(status.charAt(status.lastIndexOf(')') + 2)) >= 0;
  }
}
