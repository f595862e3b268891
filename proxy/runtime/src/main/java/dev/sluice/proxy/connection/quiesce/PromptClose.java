package dev.sluice.proxy.connection.quiesce;

import dev.sluice.lifecycle.quiesce.DrainDeadline;
import dev.sluice.lifecycle.quiesce.QuiesceLimits;
import dev.sluice.proxy.connection.forward.ForwardingPath;
import java.time.Duration;
import java.util.Optional;

/**
 * The deadlines that make a {@link GracefulClose} as short as is safe, for a pause in which all
 * clients wait for the last connection. Only producers get time: the other cluster cannot recognize
 * a retry of records that were written. Use only on the connection's event loop.
 */
public final class PromptClose {

  /** Some clients give up if a new connection closes before its first regular response. */
  private static final Duration NEW_CONNECTION_GRACE = Duration.ofMillis(250);

  /** A consumer that is busy with its records does not read the next ones. */
  private static final Duration CONSUMER_TIMEOUT = Duration.ofMillis(500);

  /** Lets the EOF precede the close. */
  private static final Duration LINGER = Duration.ofMillis(25);

  private PromptClose() {}

  /** Returns a deadline that forwards no further request, and answers long polls at once. */
  public static DrainDeadline deadline(ForwardingPath path, Duration age, Duration timeout) {
    long now = System.nanoTime();
    boolean consumer = path.clientInfo().hasFetched() && !path.clientInfo().hasProduced();
    return new DrainDeadline(
        now + Math.max(0, NEW_CONNECTION_GRACE.minus(age).toNanos()),
        now + (consumer ? CONSUMER_TIMEOUT : timeout).toNanos());
  }

  /**
   * Returns when to close a connection that has just been half-closed. Empty for a producer that
   * may not have read its last response, which a reset would make it retry.
   */
  public static Optional<DrainDeadline> afterHalfClose(ForwardingPath path) {
    long now = System.nanoTime();
    return path.clientInfo().hasProduced()
            && !path.timeouts().isInactiveFor(now, QuiesceLimits.HALF_CLOSE_TIMEOUT)
        ? Optional.empty()
        : Optional.of(DrainDeadline.after(now, LINGER));
  }
}
