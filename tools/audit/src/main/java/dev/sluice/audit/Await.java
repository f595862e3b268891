package dev.sluice.audit;

import java.time.Duration;
import java.util.function.BooleanSupplier;

/** Polls a condition with a timeout. */
final class Await {

  private static final Duration LOOK = Duration.ofMillis(50);

  private Await() {}

  /** Returns whether the condition became true before the timeout. */
  static boolean await(Duration limit, BooleanSupplier condition) throws InterruptedException {
    long until = System.nanoTime() + limit.toNanos();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() >= until) {
        return false;
      }
      Thread.sleep(LOOK);
    }
    return true;
  }
}
