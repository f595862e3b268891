// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.logging;

import dev.sluice.proxy.runtime.metrics.MetricDefinition;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import org.slf4j.LoggerFactory;

/**
 * Keeps a stalled reader of standard output or standard error from blocking a server or a roll.
 *
 * <p>It replaces {@code System.out} and {@code System.err}, and so covers the log, filters that
 * print, and uncaught exceptions. Other commands write synchronously and lose nothing.
 */
public final class StandardStreams {

  private static final int QUEUE_BYTES = 4 << 20;
  private static final Duration EXIT_STALL_TIMEOUT = Duration.ofSeconds(3);

  private static final QueuedOutputStream OUT = open(FileDescriptor.out);
  private static final QueuedOutputStream ERR = open(FileDescriptor.err);

  private StandardStreams() {}

  /** A separate class, so that commands without metrics do not load Micrometer. */
  public static final class Metrics {

    public static final MetricDefinition DROPPED_LINES =
        MetricDefinition.counter(
            "sluice.log.dropped.lines",
            "Number of log lines that were dropped because standard error or standard output was too slow or failed. `sluice roll serve` has it too.",
            "Detect gaps in the log. `SluiceLogLinesDropped` fires on any increase.");

    private Metrics() {}

    public static void register(MeterRegistry registry) {
      DROPPED_LINES
          .newCounter(ERR, _ -> (double) (OUT.droppedLines() + ERR.droppedLines()))
          .register(registry);
    }
  }

  /** Returns how long the oldest line that must not be dropped has waited to be written. */
  public static Duration losslessWait() {
    return Duration.ofNanos(Math.max(OUT.losslessWaitNanos(), ERR.losslessWaitNanos()));
  }

  /** Replaces the streams. Call before anything keeps a reference to them. */
  public static void install() {
    System.setOut(new PrintStream(OUT, false, System.out.charset()));
    System.setErr(new PrintStream(ERR, false, System.err.charset()));
    Runtime.getRuntime().addShutdownHook(new Thread(StandardStreams::awaitWritten, "log-flush"));
  }

  /** Makes all later writes return at once. What is queued is written before the JVM exits. */
  public static void stopBlocking() {
    OUT.startQueueing();
    ERR.startQueueing();
  }

  /** Like {@link #stopBlocking}, but keeps standard output complete for a slow reader. */
  public static void stopBlockingOnErr() {
    ERR.startQueueing();
  }

  /** Waits for the queued output, unless its reader has stalled. */
  public static void awaitWritten() {
    try {
      OUT.awaitWritten(EXIT_STALL_TIMEOUT);
      ERR.awaitWritten(EXIT_STALL_TIMEOUT);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private static QueuedOutputStream open(FileDescriptor descriptor) {
    return new QueuedOutputStream(
        new FileOutputStream(descriptor),
        QUEUE_BYTES,
        lines ->
            LoggerFactory.getLogger(StandardStreams.class)
                .error("Dropped {} log lines, because they could not be written in time", lines));
  }
}
