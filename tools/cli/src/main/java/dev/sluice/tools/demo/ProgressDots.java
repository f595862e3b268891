// SPDX-License-Identifier: Apache-2.0
package dev.sluice.tools.demo;

import java.io.PrintWriter;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Prints a label and appends dots until closed, so a wait takes one line even in a log file. */
final class ProgressDots implements AutoCloseable {

  private static final Duration INTERVAL = Duration.ofSeconds(2);

  private final PrintWriter out;
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(Thread.ofVirtual().name("progress").factory());

  ProgressDots(PrintWriter out, String label) {
    this.out = out;
    out.append(label).append(" ...").flush();
    var _ =
        timer.scheduleWithFixedDelay(
            () -> out.append('.').flush(),
            INTERVAL.toMillis(),
            INTERVAL.toMillis(),
            TimeUnit.MILLISECONDS);
  }

  @Override
  public void close() {
    timer.close();
    out.println();
  }
}
