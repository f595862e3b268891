// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.proxy;

import dev.sluice.app.console.CommandFailedException;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Plurals;
import dev.sluice.proxy.lifecycle.quiesce.DrainCounts;
import org.jspecify.annotations.Nullable;

/** Lets a command succeed only if its operation has completed every request that it accepted. */
final class DrainVerdict {

  private DrainVerdict() {}

  /**
   * Returns the status of success, or throws.
   *
   * @param operation the subject of the message, such as "Drain of orders"
   * @param counts null if the operation had no connections to close
   */
  static int exitStatus(String operation, @Nullable DrainCounts counts) {
    if (counts == null || counts.hasCompletedEverything()) {
      return ExitStatus.SUCCESS;
    }
    var lost = Plurals.count(counts.lostRequests(), "request") + " may have been lost";
    throw new CommandFailedException(
        counts.forceClosed() > 0
            ? "%s timed out; force-closed %s%s. The operation has completed. Increase drainTimeout if clients need more time."
                .formatted(
                    operation,
                    Plurals.count(counts.forceClosed(), "connection"),
                    counts.lostRequests() > 0 ? ", and " + lost : "")
            : "%s has completed, but %s when a connection failed. Check the brokers, and producers without idempotence for duplicates."
                .formatted(operation, lost));
  }
}
