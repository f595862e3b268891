package dev.sluice.roller.cluster;

import dev.sluice.planner.snapshot.Observed;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Runs probes concurrently on virtual threads with a shared deadline.
 *
 * <p>A probe that fails or times out yields a missing value. A probe is skipped while one with the
 * same key is pending.
 */
final class ParallelProbeRunner implements AutoCloseable {

  private static final int SAID_MAX_CHARACTERS = 300;

  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final Map<String, Future<?>> hanging = new ConcurrentHashMap<>();
  private final Clock clock;
  private final Duration limit;

  /**
   * Creates a runner.
   *
   * @param limit the timeout of one observation
   */
  ParallelProbeRunner(Clock clock, Duration limit) {
    this.clock = clock;
    this.limit = limit;
  }

  /** A submitted probe. Call {@link #answer} only once. */
  @FunctionalInterface
  interface Asked<T> {
    Observed<T> answer() throws InterruptedException;
  }

  /** Returns the {@link System#nanoTime} deadline of an observation that starts now. */
  long deadline() {
    return System.nanoTime() + limit.toNanos();
  }

  /**
   * Submits a probe.
   *
   * @param slot identifies the probe and its target
   */
  <T> Asked<T> ask(String slot, long deadline, Callable<T> question) {
    Future<?> before = hanging.get(slot);
    if (before != null && !before.isDone()) {
      return () -> Observed.missing("it has not yet answered what it was asked before");
    }
    AtomicReference<Instant> at = new AtomicReference<>(clock.instant());
    Future<T> future = threads.submit(question);
    hanging.put(slot, future);
    return () -> answer(slot, deadline, future, at.get());
  }

  private <T> Observed<T> answer(String slot, long deadline, Future<T> future, Instant at)
      throws InterruptedException {
    try {
      T value = future.get(Math.max(0, deadline - System.nanoTime()), TimeUnit.NANOSECONDS);
      hanging.remove(slot, future);
      return Observed.known(value, at);
    } catch (TimeoutException _) {
      future.cancel(true);
      return Observed.missing("no answer within " + limit.toSeconds() + "s");
    } catch (ExecutionException e) {
      hanging.remove(slot, future);
      return Observed.missing(said(e.getCause() == null ? e : e.getCause()));
    }
  }

  /** Returns the message of the unwrapped failure as one line of bounded length. */
  static String said(Throwable failure) {
    Throwable reason = failure;
    while ((reason instanceof ExecutionException
            || reason instanceof java.util.concurrent.CompletionException)
        && reason.getCause() != null) {
      reason = reason.getCause();
    }
    String message = String.valueOf(reason.getMessage()).strip().replace('\n', ' ');
    String said =
        message.isBlank() || message.equals("null") ? reason.getClass().getSimpleName() : message;
    return said.substring(0, Math.min(SAID_MAX_CHARACTERS, said.length()));
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
