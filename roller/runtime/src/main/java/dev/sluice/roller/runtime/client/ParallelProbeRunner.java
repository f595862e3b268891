// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.client;

import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.sasl.SecretFilter;
import java.io.UncheckedIOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.security.sasl.SaslException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.IllegalSaslStateException;
import org.apache.kafka.common.errors.SslAuthenticationException;
import org.ietf.jgss.GSSException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs probes concurrently on virtual threads with a shared deadline.
 *
 * <p>A probe that fails or times out yields a missing value. A probe is skipped while one with the
 * same key is pending.
 */
public final class ParallelProbeRunner implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(ParallelProbeRunner.class);

  private static final int MAX_MESSAGE_CHARS = 300;

  private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();
  private final Map<String, Future<?>> inFlight = new ConcurrentHashMap<>();
  private final Clock clock;
  private final Duration timeout;
  private final PermanentErrorDetector permanentErrors;

  /** Creates a runner for probes that are not repeated. */
  public ParallelProbeRunner(Clock clock, Duration timeout) {
    this(clock, timeout, new PermanentErrorDetector());
  }

  /**
   * Creates a runner.
   *
   * @param timeout the timeout of one observation
   */
  public ParallelProbeRunner(
      Clock clock, Duration timeout, PermanentErrorDetector permanentErrors) {
    this.permanentErrors = permanentErrors;
    this.clock = clock;
    this.timeout = timeout;
  }

  /** A submitted probe. Call {@link #await} only once. */
  @FunctionalInterface
  public interface PendingProbe<T> {
    Observed<T> await() throws InterruptedException;
  }

  /** Returns the {@link System#nanoTime} deadline of an observation that starts now. */
  public long newDeadlineNanos() {
    return System.nanoTime() + timeout.toNanos();
  }

  /**
   * Submits a probe.
   *
   * @param key identifies the probe and its target
   */
  public <T> PendingProbe<T> submit(String key, long deadlineNanos, Callable<T> probe) {
    FutureTask<T> future = new FutureTask<>(probe);
    if (inFlight.putIfAbsent(key, future) != null) {
      return () -> Observed.missing("the previous probe is still running");
    }
    Instant startedAt = clock.instant();
    // A cancelled future is done even if its probe ignores the interrupt, so the key stays in
    // flight until the probe returns.
    executor.execute(
        () -> {
          future.run();
          inFlight.remove(key, future);
        });
    return () -> await(key, deadlineNanos, future, startedAt);
  }

  private <T> Observed<T> await(String key, long deadlineNanos, Future<T> future, Instant startedAt)
      throws InterruptedException {
    try {
      T value = future.get(Math.max(0, deadlineNanos - System.nanoTime()), TimeUnit.NANOSECONDS);
      inFlight.remove(key, future);
      permanentErrors.onSuccess(key);
      return Observed.known(value, startedAt);
    } catch (TimeoutException _) {
      future.cancel(true);
      return Observed.missing("timed out after " + PlannerMessageFormat.duration(timeout));
    } catch (ExecutionException e) {
      inFlight.remove(key, future);
      var cause = e.getCause();
      boolean unchecked = cause instanceof RuntimeException || cause instanceof Error;
      boolean expected = cause instanceof KafkaException || cause instanceof UncheckedIOException;
      if (unchecked && !expected) {
        // Only at debug level, because every observation repeats it and reports its message.
        LOG.debug("Unexpected error in probe {}", key, cause);
      }
      String message = errorMessage(e);
      permanentErrors.onFailure(key, e, message, clock.instant());
      return Observed.missing(message);
    }
  }

  /** Returns the message of the unwrapped failure as one line of bounded length. */
  public static String errorMessage(Throwable failure) {
    Throwable cause = failure;
    while ((cause instanceof ExecutionException || cause instanceof CompletionException)
        && cause.getCause() != null) {
      cause = cause.getCause();
    }
    String message = String.valueOf(cause.getMessage()).strip().replace('\n', ' ');
    String description =
        message.isBlank() || message.equals("null") ? cause.getClass().getSimpleName() : message;
    Optional<CertificateExpiry> expiry = CertificateExpiry.findIn(cause);
    if (expiry.isPresent()) {
      description = expiry.get().describe();
    } else if (cause instanceof SslAuthenticationException && cause.getCause() != null) {
      description += ": " + errorMessage(cause.getCause());
    } else if (cause.getCause() instanceof SaslException sasl
        && sasl.getCause() instanceof GSSException) {
      // Kafka buries the reason in a long text (SaslClientAuthenticator.createSaslToken).
      description =
          "Kerberos has failed: %s. Check sasl.kerberos.service.name, and that the host name is the one in the node's principal"
              .formatted(SecretFilter.rootCause(cause).getMessage());
    } else if (cause instanceof IllegalSaslStateException) {
      description += ". Check security.protocol: the listener may not use SASL";
    } else if (cause instanceof ClusterAuthorizationException && message.startsWith("Request ")) {
      // Kafka's message is a dump of the request.
      description = "the principal lacks an ACL on the Cluster resource";
    }
    return abbreviate(description);
  }

  /** Cuts out the middle of a long message, because a failed command prints the cause last. */
  private static String abbreviate(String message) {
    if (message.length() <= MAX_MESSAGE_CHARS) {
      return message;
    }
    String head = message.substring(0, MAX_MESSAGE_CHARS / 3 - "...".length());
    String tail = message.substring(message.length() - MAX_MESSAGE_CHARS * 2 / 3);
    return head + "..." + tail;
  }

  @Override
  public void close() {
    executor.shutdownNow();
  }
}
