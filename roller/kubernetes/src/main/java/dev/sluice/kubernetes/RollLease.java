package dev.sluice.kubernetes;

import static java.util.Objects.requireNonNullElse;

import dev.sluice.kubernetes.NamespacedApi.Kind;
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
 * <p>A background thread renews the lease until it is closed or lost. {@link #held} may be called
 * from any thread.
 */
public final class RollLease implements LeaseGuard, Closeable {

  private static final int RENEWALS = 5;

  /**
   * An unrenewed lease counts as lost after this fraction of its duration, well before another
   * roller may take it.
   */
  private static final double TRUSTED = 2.0 / 3;

  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(10);
  private static final Logger LOG = LoggerFactory.getLogger(RollLease.class);

  private final NamespacedApi api;
  private final String me;
  private final Duration duration;
  private final Consumer<String> onLost;
  private final Thread thread;
  private Lease lease;
  private volatile long trustedUntil;
  private volatile boolean over;

  private RollLease(
      NamespacedApi api,
      Lease lease,
      String me,
      Duration duration,
      long asked,
      Consumer<String> onLost) {
    this.api = api;
    this.lease = lease;
    this.me = me;
    this.duration = duration;
    this.onLost = onLost;
    this.trustedUntil = trusted(asked);
    this.thread = Thread.ofVirtual().name("roll-lease").unstarted(this::renew);
  }

  /**
   * Starts renewing a lease that was just acquired.
   *
   * @param asked the {@link System#nanoTime} at which the acquiring request was sent
   */
  static RollLease hold(
      NamespacedApi api,
      Lease lease,
      String me,
      Duration duration,
      long asked,
      Consumer<String> lost) {
    RollLease held = new RollLease(api, lease, me, duration, asked, lost);
    held.thread.start();
    return held;
  }

  @Override
  public boolean held() {
    return !over && System.nanoTime() - trustedUntil < 0;
  }

  private long trusted(long asked) {
    return asked + (long) (duration.toNanos() * TRUSTED);
  }

  private void renew() {
    try {
      while (!over) {
        Thread.sleep(duration.dividedBy(RENEWALS));
        if (!over) {
          renewOnce();
        }
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt(); // Interrupted by close().
    }
  }

  private void renewOnce() {
    long asked = System.nanoTime();
    try {
      lease = api.replace(Kind.LEASES, renewed(lease, me), Lease.class);
      trustedUntil = trusted(asked);
    } catch (ApiException e) {
      LOG.atWarn().addKeyValue("why", e.getMessage()).log("Lease not renewed");
      if (e.code() == ApiException.CONFLICT || e.code() == ApiException.NOT_FOUND) {
        lookAgain();
      } else {
        lostWhenOver("it could not be renewed: " + e.getMessage());
      }
    } catch (RuntimeException e) {
      LOG.atWarn()
          .setCause(e)
          .log("Lease not renewed after a defect of the roller, or of its client");
      lostWhenOver("it could not be renewed: " + e.getMessage());
    }
  }

  private void lostWhenOver(String why) {
    if (!held()) {
      lost(why);
    }
  }

  /**
   * Rereads the lease after a conflict, which may be a takeover or a harmless edit such as a new
   * label.
   */
  private void lookAgain() {
    try {
      var found = api.get(Kind.LEASES, lease.getMetadata().getName(), Lease.class);
      String holder =
          found.isEmpty() || found.get().getSpec() == null
              ? ""
              : requireNonNullElse(found.get().getSpec().getHolderIdentity(), "");
      if (found.isPresent() && holder.equals(me)) {
        lease = found.get();
      } else {
        lost(holder.isEmpty() ? "somebody took it away" : holder + " took it");
      }
    } catch (ApiException e) {
      LOG.atWarn().addKeyValue("why", e.getMessage()).log("Lease not read");
      lostWhenOver("it was written by somebody, and could not be read: " + e.getMessage());
    }
  }

  private void lost(String why) {
    over = true;
    onLost.accept("the lease of this cluster was lost: " + why);
  }

  private static Lease renewed(Lease lease, String holder) {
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
    boolean ours = held();
    over = true;
    thread.interrupt();
    try {
      thread.join(CLOSE_LIMIT);
      if (ours) {
        api.replace(Kind.LEASES, renewed(lease, ""), Lease.class);
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } catch (ApiException e) {
      LOG.atInfo()
          .addKeyValue("why", e.getMessage())
          .log("Lease not given back; it ends by itself");
    }
  }
}
