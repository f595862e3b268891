// SPDX-License-Identifier: Apache-2.0
package dev.sluice.sasl;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the credentials of one login current, from their first use until it is closed. It keeps the
 * old credentials until it has new ones, and never gives up.
 *
 * <p>Kafka's own logins do not suit a process that runs for long and has several of them. They log
 * in and renew under JVM-wide locks, so that one hung provider blocks every login (LoginManager,
 * ExpiringCredentialRefreshingLogin.reLogin, KerberosLogin.reLogin). They never replace a token
 * that was expired at first (ExpiringCredentialRefreshingLogin.login), and they stop renewing a
 * ticket for good after a failed {@code kinit -R} (KerberosLogin.login).
 *
 * <p>One attempt runs at a time, on a thread of its own. Thread-safe, and does not block.
 */
public final class RenewingLogin implements AutoCloseable {

  /** The least time between two attempts that connections or an approaching expiry cause. */
  private static final Duration MIN_INTERVAL = Duration.ofSeconds(1);

  /** The time until the next attempt after a failure or a rejection. */
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(5);

  private final CredentialsSource source;
  private final Consumer<Credentials> listener;

  private Optional<Credentials> held = Optional.empty();
  private Optional<String> failure = Optional.empty();
  private @Nullable CompletableFuture<Credentials> attempt;
  private boolean running;

  /** When the running attempt began, or else when the last one ended. */
  private long changedNanos;

  private CompletableFuture<Boolean> timer = new CompletableFuture<>();
  private boolean closed;

  /**
   * Creates a login that makes no attempt until it is used.
   *
   * @param listener gets all new credentials before any caller does; must not block
   */
  public RenewingLogin(CredentialsSource source, Consumer<Credentials> listener) {
    this.source = source;
    this.listener = listener;
  }

  /**
   * Returns the credentials, at once unless they have expired. The future fails with a {@link
   * CredentialsUnavailableException}.
   */
  public synchronized CompletableFuture<Credentials> credentials() {
    if (held.isPresent() && !held.get().hasExpired(Instant.now())) {
      return CompletableFuture.completedFuture(held.get());
    }
    if (attempt != null && sinceChange().compareTo(MIN_INTERVAL) < 0) {
      return attempt;
    }
    return renew();
  }

  /** Starts an attempt unless one is running, and returns its result. */
  public synchronized CompletableFuture<Credentials> renew() {
    if (closed) {
      return CompletableFuture.failedFuture(
          new CredentialsUnavailableException("the login is no longer configured"));
    }
    if (attempt != null && running) {
      return attempt;
    }
    var result = new CompletableFuture<Credentials>();
    var previous = held;
    attempt = result;
    running = true;
    changedNanos = System.nanoTime();
    var thread = Thread.ofVirtual().name("login").start(() -> run(previous, result));
    // The JDK tries one KDC after another, each with the timeouts of krb5.conf (KdcComm.send), so
    // an interrupt would keep it from ever reaching the second. A token endpoint's timeouts do not
    // end a response that trickles, but an interrupt closes the socket of a virtual thread.
    setTimer(source.timeout(), source.isKerberos() ? () -> {} : () -> interrupt(thread, result));
    return result;
  }

  /** Repeats the interrupt, because a custom callback handler may swallow one. */
  @SuppressWarnings("ReferenceEquality") // Only this very attempt may be interrupted.
  private synchronized void interrupt(Thread thread, CompletableFuture<Credentials> result) {
    if (running && result == attempt) {
      thread.interrupt();
      setTimer(MIN_INTERVAL, () -> interrupt(thread, result));
    }
  }

  /** Replaces the credentials soon, because a broker has rejected them. */
  public synchronized void onRejected() {
    if (!running && !closed && attempt != null) {
      scheduleRenewal(RETRY_INTERVAL.minus(sinceChange()));
    }
  }

  /** Returns why the latest attempt has failed or is overdue, even if older credentials remain. */
  public synchronized Optional<String> findProblem() {
    if (running && sinceChange().compareTo(source.timeout()) >= 0) {
      return Optional.of(describeTimeout());
    }
    return failure;
  }

  private String describeTimeout() {
    return "the %s has not responded within %ds"
        .formatted(source.isKerberos() ? "KDC" : "identity provider", source.timeout().toSeconds());
  }

  private void run(Optional<Credentials> previous, CompletableFuture<Credentials> result) {
    try {
      Credentials credentials = source.obtain(previous);
      onSuccess(credentials);
      result.complete(credentials);
    } catch (CredentialsUnavailableException e) {
      result.completeExceptionally(onFailure(String.valueOf(e.getMessage())));
    } catch (RuntimeException | Error e) {
      // A login module's message could quote a secret.
      result.completeExceptionally(onFailure("unexpected " + e.getClass().getName()));
    }
  }

  private synchronized void onSuccess(Credentials credentials) {
    onAttemptEnded();
    if (closed) {
      cleanUp(credentials);
      return;
    }
    held.ifPresent(RenewingLogin::cleanUp);
    held = Optional.of(credentials);
    failure = Optional.empty();
    listener.accept(credentials);
    credentials.expiresAt().map(this::timeUntilRenewal).ifPresent(this::scheduleRenewal);
  }

  private Duration timeUntilRenewal(Instant expiry) {
    long remainingMs = expiry.toEpochMilli() - System.currentTimeMillis();
    if (remainingMs <= 0) {
      return RETRY_INTERVAL;
    }
    long delayMs = (long) (remainingMs * source.renewalFactor());
    return Duration.ofMillis(Math.max(delayMs, MIN_INTERVAL.toMillis()));
  }

  private synchronized CredentialsUnavailableException onFailure(String cause) {
    String reason = Thread.currentThread().isInterrupted() ? describeTimeout() : cause;
    onAttemptEnded();
    failure = Optional.of(reason);
    if (!closed) {
      scheduleRenewal(RETRY_INTERVAL);
    }
    return new CredentialsUnavailableException(reason);
  }

  private void onAttemptEnded() {
    running = false;
    changedNanos = System.nanoTime();
    timer.complete(false);
  }

  private void scheduleRenewal(Duration delay) {
    setTimer(
        delay,
        () -> {
          var _ = renew();
        });
  }

  /** Replaces the timer. Unlike a delayed executor, a future that completes drops its task. */
  private void setTimer(Duration delay, Runnable task) {
    timer.complete(false);
    timer = new CompletableFuture<>();
    var _ =
        timer
            .completeOnTimeout(true, delay.toMillis(), TimeUnit.MILLISECONDS)
            .thenAccept(
                isDue -> {
                  if (isDue) {
                    task.run();
                  }
                });
  }

  private Duration sinceChange() {
    return Duration.ofNanos(System.nanoTime() - changedNanos);
  }

  private static void cleanUp(Credentials credentials) {
    Thread.ofVirtual().name("logout").start(credentials.cleanup());
  }

  @Override
  public synchronized void close() {
    closed = true;
    if (!running) {
      timer.complete(false); // A running attempt keeps its timeout.
    }
    held.ifPresent(RenewingLogin::cleanUp);
    held = Optional.empty();
  }
}
