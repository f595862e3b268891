package dev.sluice.bench.process;

import dev.sluice.bench.model.ProxyVariant;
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
 * @param managementPort the port of the management API, if the variant is Sluice
 */
public record RunningVariant(
    ProxyVariant variant,
    String bootstrapServers,
    @Nullable OwnedProcess process,
    int managementPort)
    implements AutoCloseable {

  private static final Duration START_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  public RunningVariant(
      ProxyVariant variant, String bootstrapServers, @Nullable OwnedProcess process) {
    this(variant, bootstrapServers, process, 0);
  }

  RunningVariant withManagementPort(int port) {
    return new RunningVariant(variant, bootstrapServers, process, port);
  }

  /** Waits until the process listens on the port. */
  public static RunningVariant awaitListening(ProxyVariant variant, OwnedProcess process, int port)
      throws InterruptedException, IOException {
    long deadline = System.nanoTime() + START_TIMEOUT.toNanos();
    while (!isListening(port)) {
      if (!process.isAlive() || System.nanoTime() > deadline) {
        String logTail = process.logTail();
        process.close();
        throw new IOException(
            "%s did not listen on port %d within %ds. Log: %s"
                .formatted(variant.label(), port, START_TIMEOUT.toSeconds(), logTail));
      }
      Thread.sleep(POLL_INTERVAL);
    }
    return new RunningVariant(variant, "127.0.0.1:" + port, process);
  }

  private static boolean isListening(int port) {
    try (var _ = new Socket(InetAddress.getLoopbackAddress(), port)) {
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  /** Returns the process ID, or 0 for a direct connection. */
  public long pid() {
    return process == null ? 0 : process.pid();
  }

  /** Returns the resident set size, or empty for a direct connection. */
  public OptionalLong rssBytes() throws IOException {
    return process == null
        ? OptionalLong.empty()
        : OptionalLong.of(ResidentMemoryReader.rssBytes(pid()));
  }

  /** Triggers a full garbage collection if the process is a JVM. */
  public void collectGarbage() throws IOException, InterruptedException {
    if (process != null && variant.isJava()) {
      var command = List.of(JavaCommand.JCMD, Long.toString(pid()), "GC.run");
      int exitCode =
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .start()
              .waitFor();
      if (exitCode != 0) {
        throw new IOException("%s exited with status %d".formatted(command, exitCode));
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
