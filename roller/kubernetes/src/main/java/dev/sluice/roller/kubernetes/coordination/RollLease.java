// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.coordination;

import static java.util.Objects.requireNonNullElse;

import dev.sluice.roller.kubernetes.client.KubernetesApiException;
import dev.sluice.roller.kubernetes.client.NamespacedApi;
import io.fabric8.kubernetes.api.model.coordination.v1.Lease;
import io.fabric8.kubernetes.api.model.coordination.v1.LeaseBuilder;
import java.io.Closeable;
import java.time.Duration;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A held Kubernetes Lease that excludes other rollers in the namespace from a Kafka cluster.
 *
 * <p>A background thread renews the lease until it is closed or lost. {@link #isHeld} may be called
 * from any thread.
 */
public final class RollLease implements LeaseGuard, Closeable {

  /**
   * An unrenewed lease counts as lost after this fraction of its duration, well before another
   * roller may take it.
   */
  private static final double RENEW_DEADLINE_RATIO = 2.0 / 3;

  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);
  private static final Logger LOG = LoggerFactory.getLogger(RollLease.class);

  private final NamespacedApi api;
  private final String uid;
  private final String identity;
  private final Duration duration;
  private final Duration renewInterval;
  private final Consumer<String> onLost;
  private final Thread renewalThread;
  private Lease lease;
  private volatile long renewDeadlineNanos;
  private volatile boolean stopped;

  private RollLease(
      NamespacedApi api,
      Lease lease,
      String identity,
      Duration duration,
      Duration renewInterval,
      long requestTimeNanos,
      Consumer<String> onLost) {
    this.api = api;
    this.lease = lease;
    this.uid = requireNonNullElse(lease.getMetadata().getUid(), "");
    this.identity = identity;
    this.duration = duration;
    this.renewInterval = renewInterval;
    this.onLost = onLost;
    this.renewDeadlineNanos = renewDeadline(requestTimeNanos);
    this.renewalThread = Thread.ofVirtual().name("roll-lease").unstarted(this::runRenewalLoop);
  }

  /**
   * Starts renewing a lease that was just acquired.
   *
   * @param requestTimeNanos the {@link System#nanoTime} at which the acquiring request was sent
   */
  static RollLease start(
      NamespacedApi api,
      Lease lease,
      String identity,
      Duration duration,
      Duration renewInterval,
      long requestTimeNanos,
      Consumer<String> onLost) {
    RollLease rollLease =
        new RollLease(api, lease, identity, duration, renewInterval, requestTimeNanos, onLost);
    rollLease.renewalThread.start();
    return rollLease;
  }

  @Override
  public boolean isHeld() {
    return !stopped && System.nanoTime() - renewDeadlineNanos < 0;
  }

  /** Returns the name under which this roller holds the lease. */
  public String identity() {
    return identity;
  }

  /** Returns the UID of the Lease object, which stays the same when its holder changes. */
  public String uid() {
    return uid;
  }

  private long renewDeadline(long requestTimeNanos) {
    return requestTimeNanos + (long) (duration.toNanos() * RENEW_DEADLINE_RATIO);
  }

  private void runRenewalLoop() {
    try {
      while (!stopped) {
        Thread.sleep(renewInterval);
        if (!stopped) {
          renewOnce();
        }
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt(); // Interrupted by close().
    }
  }

  private void renewOnce() {
    long requestTimeNanos = System.nanoTime();
    try {
      lease = api.update(withHolder(lease, identity));
      renewDeadlineNanos = renewDeadline(requestTimeNanos);
    } catch (KubernetesApiException e) {
      LOG.atWarn().addKeyValue("reason", e.getMessage()).log("Failed to renew the lease");
      if (e.statusCode() == KubernetesApiException.CONFLICT
          || e.statusCode() == KubernetesApiException.NOT_FOUND) {
        refresh();
      } else {
        maybeExpire("renewal failed: " + e.getMessage());
      }
    } catch (RuntimeException e) {
      LOG.atWarn().setCause(e).log("Unexpected error while renewing the lease");
      maybeExpire("renewal failed: " + e.getMessage());
    }
  }

  private void maybeExpire(String reason) {
    if (!isHeld()) {
      markLost(reason);
    }
  }

  /**
   * Rereads the lease after a conflict, which may be a takeover or a harmless edit such as a new
   * label.
   */
  private void refresh() {
    try {
      var current = api.get(Lease.class, lease.getMetadata().getName());
      String holder =
          current.isEmpty() || current.get().getSpec() == null
              ? ""
              : requireNonNullElse(current.get().getSpec().getHolderIdentity(), "");
      if (current.isPresent() && holder.equals(identity)) {
        lease = current.get();
      } else {
        markLost(
            holder.isEmpty() ? "deleted or released by another client" : "taken over by " + holder);
      }
    } catch (KubernetesApiException e) {
      LOG.atWarn().addKeyValue("reason", e.getMessage()).log("Failed to read the lease");
      maybeExpire("cannot read it after a conflicting update: " + e.getMessage());
    }
  }

  private void markLost(String reason) {
    stopped = true;
    onLost.accept("lost the lease: " + reason);
  }

  private static Lease withHolder(Lease lease, String holder) {
    return new LeaseBuilder(lease)
        .editSpec()
        .withHolderIdentity(holder)
        .withRenewTime(ZonedDateTime.now(ZoneOffset.UTC))
        .endSpec()
        .build();
  }

  /** Releases the lease so that other rollers need not wait for it to expire. */
  @Override
  public void close() {
    boolean wasHeld = isHeld();
    stopped = true;
    renewalThread.interrupt();
    try {
      renewalThread.join(CLOSE_TIMEOUT);
      if (wasHeld) {
        api.update(withHolder(lease, ""));
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } catch (KubernetesApiException e) {
      LOG.atInfo()
          .addKeyValue("reason", e.getMessage())
          .log("Failed to release the lease; other rollers must wait for it to expire");
    }
  }
}
