// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import dev.sluice.proxy.runtime.net.UnexpectedErrors;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.net.ConnectException;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs attempts in order until one succeeds. The next attempt starts when one fails or after
 * {@value #DELAY_MS} ms, while the earlier ones keep running, as in Happy Eyeballs (RFC 8305).
 *
 * <p>Not thread-safe; use only on the given event loop.
 */
final class StaggeredAttempts<T> {

  static final long DELAY_MS = 250;

  /**
   * One alternative.
   *
   * @param name precedes the attempt's error message, unless it is empty
   * @param action returns a future that notifies its listeners on the event loop
   */
  record Attempt<T>(String name, Supplier<Future<T>> action) {}

  private final List<Attempt<T>> attempts;
  private final Consumer<T> discard;
  private final EventLoop eventLoop;
  private final Promise<T> result;
  private final List<Future<T>> started = new ArrayList<>();
  private int failures;
  private @Nullable Future<?> timer;

  private StaggeredAttempts(List<Attempt<T>> attempts, Consumer<T> discard, EventLoop eventLoop) {
    this.attempts = attempts;
    this.discard = discard;
    this.eventLoop = eventLoop;
    this.result = eventLoop.newPromise();
  }

  /**
   * Starts the first of at least one attempt.
   *
   * @param discard releases the result of an attempt that succeeds too late
   * @return a future for the first result; fails with a {@link ConnectException} that lists every
   *     error, which is an {@link UpstreamTlsException} if any of them is
   */
  static <T> Future<T> start(List<Attempt<T>> attempts, Consumer<T> discard, EventLoop eventLoop) {
    var staggered = new StaggeredAttempts<>(attempts, discard, eventLoop);
    staggered.startNext();
    return staggered.result;
  }

  private void startNext() {
    cancelTimer();
    var future = run(attempts.get(started.size()));
    started.add(future);
    if (started.size() < attempts.size()) {
      timer =
          eventLoop.schedule(
              UnexpectedErrors.guard(this::startNext), DELAY_MS, TimeUnit.MILLISECONDS);
    }
    future.addListener(_ -> onComplete(future));
  }

  private Future<T> run(Attempt<T> attempt) {
    if (eventLoop.isShuttingDown()) {
      return eventLoop.newFailedFuture(new ConnectException("the proxy is shutting down"));
    }
    try {
      return attempt.action().get();
    } catch (RuntimeException | OutOfMemoryError e) {
      UnexpectedErrors.logStackTrace(e);
      return eventLoop.newFailedFuture(e);
    }
  }

  private void onComplete(Future<T> future) {
    if (future.isSuccess()) {
      cancelTimer();
      if (!result.trySuccess(future.getNow())) {
        discard.accept(future.getNow());
      }
    } else if (++failures == attempts.size()) {
      result.setFailure(combinedFailure());
    } else if (!result.isDone() && started.size() < attempts.size()) {
      startNext();
    }
  }

  private void cancelTimer() {
    if (timer != null) {
      timer.cancel(false);
    }
  }

  private ConnectException combinedFailure() {
    var message = new StringJoiner("; ");
    boolean tlsFailed = false;
    for (int i = 0; i < attempts.size(); i++) {
      var name = attempts.get(i).name();
      var cause = started.get(i).cause();
      message.add((name.isEmpty() ? "" : name + ": ") + cause.getMessage());
      tlsFailed |= cause instanceof UpstreamTlsException;
    }
    return tlsFailed
        ? new UpstreamTlsException(message.toString())
        : new ConnectException(message.toString());
  }
}
