// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.reload;

import dev.sluice.app.proxy.reload.ReloadResult.Disposition;
import java.time.Duration;
import java.time.Instant;

/**
 * A reload that has been requested but has not completed.
 *
 * @param number the sequence number, or 0 for a dry run
 * @param startNanos the request time according to {@link System#nanoTime}
 */
record PendingReload(
    long number, String trigger, String source, Instant requestedAt, long startNanos) {

  PendingReload withNumber(long newNumber) {
    return new PendingReload(newNumber, trigger, source, requestedAt, startNanos);
  }

  ReloadResult toResult(Disposition disposition) {
    var duration = Duration.ofNanos(System.nanoTime() - startNanos);
    return new ReloadResult(number, trigger, source, requestedAt, duration, disposition);
  }
}
