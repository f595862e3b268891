// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.offender;

import dev.sluice.localcluster.LocalCluster;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/** Deliberately violates the runtime and dependency rules. Never executed. */
final class OffendingHandler {

  private static final AtomicInteger COUNT = new AtomicInteger();
  private static int last;

  private OffendingHandler() {}

  static Class<?> block(CompletableFuture<Integer> future) {
    last = COUNT.addAndGet(future.join() + last);
    return LocalCluster.class;
  }
}
