package dev.sluice.proxy;

import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Periodically samples the remaining connections of a drain to find out what it is waiting for. Use
 * only on the control thread unless noted otherwise.
 */
final class SlowDrainMonitor {

  static final Duration LOOK_EVERY = Duration.ofSeconds(1);

  static final Duration SLOW = Duration.ofSeconds(3);

  static final int MOST_NAMED = 5;

  static final int MOST_ASKED = 200;

  private static final Comparator<RemainingConnection> LONGEST_FIRST =
      Comparator.comparing(RemainingConnection::since).reversed();

  private final Supplier<Stream<ClientConnection>> left;
  private final EventExecutor control;
  private final Consumer<List<RemainingConnection>> slow;
  private final long began = System.nanoTime();
  private final Future<?> timer;

  private int awaited;
  private boolean told;
  private volatile List<RemainingConnection> named = List.of();

  /**
   * Starts monitoring.
   *
   * @param left called on the control thread
   * @param slow called once if connections remain after {@link #SLOW}
   */
  SlowDrainMonitor(
      Supplier<Stream<ClientConnection>> left,
      EventExecutor control,
      Consumer<List<RemainingConnection>> slow) {
    this.left = left;
    this.control = control;
    this.slow = slow;
    this.timer =
        control.scheduleAtFixedRate(
            () -> ControlExecutor.runGuarded(this::look),
            LOOK_EVERY.toMillis(),
            LOOK_EVERY.toMillis(),
            TimeUnit.MILLISECONDS);
  }

  /** Returns up to {@value #MOST_NAMED} connections from the last poll. Thread-safe. */
  List<RemainingConnection> named() {
    return named;
  }

  void end() {
    timer.cancel(false);
  }

  /** Samples connections on their event loops. An unresponsive loop only delays the next poll. */
  private void look() {
    if (awaited > 0) {
      return;
    }
    var asked = left.get().limit(MOST_ASKED).toList();
    var found = new ArrayList<RemainingConnection>();
    awaited = asked.size();
    for (var connection : asked) {
      connection
          .client()
          .eventLoop()
          .execute(
              () -> {
                var straggler = connection.straggler(System.nanoTime());
                control.execute(() -> answered(found, straggler));
              });
    }
    if (asked.isEmpty()) {
      named = List.of();
    }
  }

  private void answered(List<RemainingConnection> found, RemainingConnection straggler) {
    found.add(straggler);
    awaited--;
    if (awaited == 0) {
      named = found.stream().sorted(LONGEST_FIRST).limit(MOST_NAMED).toList();
      if (!told && !timer.isCancelled() && System.nanoTime() - began >= SLOW.toNanos()) {
        told = true;
        slow.accept(named);
      }
    }
  }
}
