// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.net;

import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** The timers of one virtual cluster, at most one per type. Use only on the control thread. */
public final class VirtualClusterTimers {

  public enum Type {
    /** The deadline of a drain or generation switch. */
    DEADLINE,

    /** The time to close the next retired listener. */
    RETIRED_LISTENER,
    /** The next automatic retry. */
    RETRY
  }

  private final ProxyContext proxy;
  private final Map<Type, Future<?>> scheduled = new EnumMap<>(Type.class);

  public VirtualClusterTimers(ProxyContext proxy) {
    this.proxy = proxy;
  }

  /** Schedules a task, replacing any timer of the same type. */
  public void schedule(Type type, Instant deadline, Runnable task) {
    cancel(type);
    long delayMs = Math.max(0, Duration.between(proxy.clock().instant(), deadline).toMillis());
    scheduled.put(type, proxy.controlExecutor().schedule(task, delayMs, TimeUnit.MILLISECONDS));
  }

  public void cancel(Type type) {
    var previous = scheduled.remove(type);
    if (previous != null) {
      previous.cancel(false);
    }
  }

  public void cancelAll() {
    for (var type : Type.values()) {
      cancel(type);
    }
  }
}
