package dev.sluice.app.reload;

import dev.sluice.app.reload.ReloadResult.Ending;
import java.time.Duration;
import java.time.Instant;

/**
 * A reload that has been requested but has not completed.
 *
 * @param number the sequence number, or 0 for a dry run
 * @param nanos the request time according to {@link System#nanoTime}
 */
record PendingReload(long number, String askedBy, String source, Instant at, long nanos) {

  boolean onlyPlans() {
    return number == 0;
  }

  ReloadResult result(Ending ending) {
    var took = Duration.ofNanos(System.nanoTime() - nanos);
    return new ReloadResult(number, askedBy, source, at, took, ending);
  }
}
