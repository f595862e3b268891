// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.net;

import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects event loops that are blocked or have died, by a heartbeat that each runs every second. A
 * busy event loop still runs it, only later. Thread-safe.
 */
public final class EventLoopWatchdog {

  private static final Logger LOG = LoggerFactory.getLogger(EventLoopWatchdog.class);

  private final List<Heartbeat> heartbeats = new ArrayList<>();

  public EventLoopWatchdog(List<EventExecutor> executors) {
    for (var executor : executors) {
      var heartbeat = new Heartbeat();
      heartbeats.add(heartbeat);
      // A scheduled task would queue behind one that is submitted next, and that may block.
      executor.execute(heartbeat);
      executor.scheduleWithFixedDelay(heartbeat, 1, 1, TimeUnit.SECONDS);
    }
  }

  /** Names the threads without a heartbeat for that long, and logs where each is stuck, once. */
  public List<String> stuckThreads(Duration timeout) {
    var names = new ArrayList<String>();
    for (var heartbeat : heartbeats) {
      var thread = heartbeat.thread;
      if (thread != null && System.nanoTime() - heartbeat.lastNanos > timeout.toNanos()) {
        names.add(thread.getName());
        if (!heartbeat.logged) {
          heartbeat.logged = true;
          var location = new IllegalStateException("Stack trace of " + thread.getName());
          location.setStackTrace(thread.getStackTrace());
          LOG.atError()
              .setCause(location)
              .log("Thread {} has been stuck for {}s", thread.getName(), timeout.toSeconds());
        }
      }
    }
    return names;
  }

  private static final class Heartbeat implements Runnable {
    private volatile long lastNanos;
    private volatile @Nullable Thread thread;
    private volatile boolean logged;

    @Override
    public void run() {
      lastNanos = System.nanoTime();
      thread = Thread.currentThread();
      logged = false;
    }
  }
}
