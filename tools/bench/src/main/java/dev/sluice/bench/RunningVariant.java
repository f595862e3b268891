package dev.sluice.bench;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * A variant that is ready for clients.
 *
 * @param process the measured process, or null for a direct connection
 */
record RunningVariant(Variant arm, String bootstrapServers, @Nullable OwnedProcess process)
    implements AutoCloseable {

  private static final Duration START_LIMIT = Duration.ofSeconds(60);
  private static final Duration LOOK_EVERY = Duration.ofMillis(50);

  /** Waits until the process listens on the port. */
  static RunningVariant awaited(Variant arm, OwnedProcess process, int port)
      throws InterruptedException, IOException {
    long deadline = System.nanoTime() + START_LIMIT.toNanos();
    while (!listens(port)) {
      if (!process.isAlive() || System.nanoTime() > deadline) {
        String told = process.told();
        process.close();
        throw new IOException(
            "Expected %s to listen on port %d within %s, found that it does not; it said: %s"
                .formatted(arm.label(), port, START_LIMIT, told));
      }
      Thread.sleep(LOOK_EVERY);
    }
    return new RunningVariant(arm, "127.0.0.1:" + port, process);
  }

  private static boolean listens(int port) {
    try (var _ = new Socket(InetAddress.getLoopbackAddress(), port)) {
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  /** Returns the process ID, or 0 for a direct connection. */
  long pid() {
    return process == null ? 0 : process.pid();
  }

  /** Returns the resident set size, or empty for a direct connection. */
  OptionalLong resident() throws IOException {
    return process == null
        ? OptionalLong.empty()
        : OptionalLong.of(ProcStatusReader.resident(pid()));
  }

  /** Triggers a full garbage collection if the process is a JVM. */
  void collectGarbage() throws IOException, InterruptedException {
    if (process != null && arm.isJava()) {
      var command = List.of(JavaCommand.COLLECTOR, Long.toString(pid()), "GC.run");
      int status =
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .start()
              .waitFor();
      if (status != 0) {
        throw new IOException("Expected %s to end with 0, found %d".formatted(command, status));
      }
    }
  }

  @Override
  public void close() {
    if (process != null) {
      process.close();
    }
  }
}
