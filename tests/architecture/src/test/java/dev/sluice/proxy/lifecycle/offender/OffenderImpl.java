// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle.offender;

import java.time.Instant;
import java.util.concurrent.CompletableFuture;

/** Deliberately violates the purity rules. Never executed. */
final class OffenderImpl {

  private OffenderImpl() {}

  static CompletableFuture<Instant> decide(Thread thread) {
    System.out.println(thread.threadId());
    return CompletableFuture.completedFuture(Instant.now());
  }
}
