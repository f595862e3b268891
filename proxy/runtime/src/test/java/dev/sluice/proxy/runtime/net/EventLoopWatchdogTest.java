// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.util.concurrent.DefaultEventExecutor;
import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("integration")
class EventLoopWatchdogTest {

  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final Duration LIMIT = Duration.ofMillis(1500);

  @Test
  void shouldReportOnlyBlockedAndDeadThreadsUntilTheyRecover() {
    var idle = newExecutor("idle");
    var blocked = newExecutor("blocked");
    var dead = newExecutor("dead");
    var unblock = new Semaphore(0);
    try {
      var watchdog = new EventLoopWatchdog(List.of(idle, blocked, dead));
      blocked.execute(unblock::acquireUninterruptibly);
      dead.shutdownGracefully(0, 0, TimeUnit.SECONDS);

      await()
          .atMost(TIMEOUT)
          .until(() -> watchdog.stuckThreads(LIMIT).equals(List.of("blocked", "dead")));
      assertThat(watchdog.stuckThreads(Duration.ofHours(1))).isEmpty();

      unblock.release();
      await().atMost(TIMEOUT).until(() -> watchdog.stuckThreads(LIMIT).equals(List.of("dead")));
    } finally {
      unblock.release();
      idle.shutdownGracefully(0, 0, TimeUnit.SECONDS);
      blocked.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }
  }

  private static EventExecutor newExecutor(String name) {
    ThreadFactory threads = Thread.ofPlatform().name(name).factory();
    return new DefaultEventExecutor(threads);
  }
}
