// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit;

import java.time.Duration;
import java.util.function.BooleanSupplier;

/** Polls a condition with a timeout. */
final class Await {

  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  private Await() {}

  /** Returns whether the condition became true before the timeout. */
  static boolean until(Duration timeout, BooleanSupplier condition) throws InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() >= deadline) {
        return false;
      }
      Thread.sleep(POLL_INTERVAL);
    }
    return true;
  }
}
