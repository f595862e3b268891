package dev.sluice.proxy;

import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** The timers of one virtual cluster, at most one per type. Use only on the control thread. */
final class ClusterTimers {

  enum Kind {
    /** The deadline of a drain or generation switch. */
    DEADLINE,
    /** The limit on how long new connections are queued. */
    HOLD,
    /** The time to close the next retired listener. */
    LINGERING,
    /** The next automatic retry. */
    RETRY
  }

  private final NetworkContext engine;
  private final Map<Kind, Future<?>> set = new EnumMap<>(Kind.class);

  ClusterTimers(NetworkContext engine) {
    this.engine = engine;
  }

  /** Schedules a task, replacing any timer of the same type. */
  void set(Kind kind, Instant at, Runnable then) {
    cancel(kind);
    long millis = Math.max(0, Duration.between(engine.clock().instant(), at).toMillis());
    set.put(kind, engine.control().schedule(then, millis, TimeUnit.MILLISECONDS));
  }

  void cancel(Kind kind) {
    var former = set.remove(kind);
    if (former != null) {
      former.cancel(false);
    }
  }

  void cancelAll() {
    for (var kind : Kind.values()) {
      cancel(kind);
    }
  }
}
