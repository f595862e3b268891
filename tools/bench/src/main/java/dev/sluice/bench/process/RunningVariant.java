package dev.sluice.bench.process;

import dev.sluice.bench.model.ProxyVariant;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * A variant that is ready for clients.
 *
 * @param process the measured process, or null for a direct connection
 * @param managementPort the port of the management API, if the variant is Sluice
 * @param secondsUntilReady the startup time, or NaN for a direct connection
 */
public record RunningVariant(
    ProxyVariant variant,
    String bootstrapServers,
    @Nullable OwnedProcess process,
    int managementPort,
    double secondsUntilReady)
    implements AutoCloseable {

  private static final Duration START_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(10);
  private static final double NANOS_PER_SECOND = 1e9;

  public RunningVariant(
      ProxyVariant variant, String bootstrapServers, @Nullable OwnedProcess process) {
    this(variant, bootstrapServers, process, 0, Double.NaN);
  }

  /**
   * Waits until {@code /readyz} succeeds, or until the process listens if it has no management API.
   *
   * @param managementPort the port of the management API, or 0
   */
  static RunningVariant awaitReady(
      ProxyVariant variant, OwnedProcess process, int port, int managementPort)
      throws InterruptedException, IOException {
    long startNanos = System.nanoTime();
    long deadline = startNanos + START_TIMEOUT.toNanos();
    while (!(managementPort == 0 ? isListening(port) : isReady(managementPort))) {
      if (!process.isAlive() || System.nanoTime() > deadline) {
        String logTail = process.logTail();
        process.close();
        throw new IOException(
            "%s was not ready on port %d within %ds. Log: %s"
                .formatted(variant.label(), port, START_TIMEOUT.toSeconds(), logTail));
      }
      Thread.sleep(POLL_INTERVAL);
    }
    return new RunningVariant(
        variant,
        "127.0.0.1:" + port,
        process,
        managementPort,
        (System.nanoTime() - startNanos) / NANOS_PER_SECOND);
  }

  private static boolean isReady(int managementPort) {
    try (var _ =
        URI.create("http://127.0.0.1:" + managementPort + "/readyz").toURL().openStream()) {
      return true;
    } catch (IOException _) {
      return false; // The port is not open yet, or the status is 503.
    }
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
