// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.coordination;

import static java.util.Objects.requireNonNullElse;

import dev.sluice.roller.kubernetes.client.KubernetesApiException;
import dev.sluice.roller.kubernetes.client.NamespacedApi;
import dev.sluice.roller.kubernetes.coordination.LeaseTakeoverRule.LeaseState;
import dev.sluice.roller.kubernetes.model.ResourceNames;
import io.fabric8.kubernetes.api.model.coordination.v1.Lease;
import io.fabric8.kubernetes.api.model.coordination.v1.LeaseBuilder;
import java.io.IOException;
import java.time.Duration;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Optional;
import java.util.function.Consumer;

/** Acquires the Kubernetes Lease for one Kafka cluster. Not thread-safe. */
public final class LeaseAcquirer {

  /** The time after which a lease expires unless it is renewed. */
  public static final Duration LEASE_DURATION = Duration.ofSeconds(30);

  /** The interval at which the holder renews the lease. */
  public static final Duration RENEW_INTERVAL = Duration.ofSeconds(6);

  /** The interval between attempts to acquire the lease. */
  public static final Duration RETRY_INTERVAL = Duration.ofSeconds(2);

  private final NamespacedApi api;
  private final String name;
  private final String identity;
  private final Duration duration;
  private final Duration renewInterval;
  private String firstVersion = "";
  private String lastVersion = "";
  private long lastChangeNanos;
  private String holder = "";

  public LeaseAcquirer(
      NamespacedApi api,
      String clusterId,
      String identity,
      Duration duration,
      Duration renewInterval) {
    this.api = api;
    this.name = ResourceNames.forCluster(clusterId);
    this.identity = identity;
    this.duration = duration;
    this.renewInterval = renewInterval;
  }

  /** Returns the last observed holder, or an empty string if there was none. */
  public String holder() {
    return holder;
  }

  /**
   * Acquires the lease if it is free.
   *
   * @param onLost called once with the reason, on the renewal thread, if the lease is later lost
   * @return the lease, or empty if it is not yet known to be free
   * @throws LeaseHeldException if the holder has renewed the lease since the first attempt
   */
  public Optional<RollLease> tryAcquire(Consumer<String> onLost) throws IOException {
    Optional<Lease> existing = api.get(Lease.class, name);
    if (existing.isEmpty()) {
      return tryWrite(() -> api.create(claim(new LeaseBuilder().build())), onLost);
    }
    LeaseTakeoverRule rule = takeoverRule(existing.get());
    holder = rule.holder();
    if (firstVersion.isEmpty()) {
      firstVersion = rule.resourceVersion();
    }
    if (!rule.resourceVersion().equals(lastVersion)) {
      lastVersion = rule.resourceVersion();
      lastChangeNanos = System.nanoTime();
    }
    LeaseState state =
        rule.evaluate(
            identity, firstVersion, Duration.ofNanos(System.nanoTime() - lastChangeNanos));
    return switch (state) {
      case UNDECIDED -> Optional.empty();
      case HELD -> {
        firstVersion = "";
        throw new LeaseHeldException(
            "Another roller (%s) holds the lease %s. Wait for it to finish, or stop it."
                .formatted(rule.holder(), name));
      }
      case FREE -> tryWrite(() -> api.update(claim(existing.get())), onLost);
    };
  }

  @FunctionalInterface
  private interface LeaseWriter {
    Lease write() throws KubernetesApiException;
  }

  private Optional<RollLease> tryWrite(LeaseWriter writer, Consumer<String> onLost)
      throws IOException {
    long requestTimeNanos = System.nanoTime();
    try {
      Lease lease = writer.write();
      holder = identity;
      return Optional.of(
          RollLease.start(api, lease, identity, duration, renewInterval, requestTimeNanos, onLost));
    } catch (KubernetesApiException e) {
      if (e.statusCode() == KubernetesApiException.CONFLICT) {
        return Optional.empty(); // Another roller won the race.
      }
      throw e;
    }
  }

  private Lease claim(Lease current) {
    ZonedDateTime now = ZonedDateTime.now(ZoneOffset.UTC);
    var spec = current.getSpec();
    int transitions = spec == null ? 0 : requireNonNullElse(spec.getLeaseTransitions(), 0);
    return new LeaseBuilder(current)
        .editOrNewMetadata()
        .withName(name)
        .withNamespace(api.namespace())
        .endMetadata()
        .editOrNewSpec()
        .withHolderIdentity(identity)
        .withAcquireTime(now)
        .withRenewTime(now)
        .withLeaseDurationSeconds((int) Math.max(1, duration.toSeconds()))
        .withLeaseTransitions(transitions + 1)
        .endSpec()
        .build();
  }

  private static LeaseTakeoverRule takeoverRule(Lease lease) {
    var spec = lease.getSpec();
    String holder = spec == null ? "" : requireNonNullElse(spec.getHolderIdentity(), "");
    int seconds = spec == null ? 0 : requireNonNullElse(spec.getLeaseDurationSeconds(), 0);
    return new LeaseTakeoverRule(
        holder, lease.getMetadata().getResourceVersion(), Duration.ofSeconds(seconds));
  }

  /** Thrown when another roller holds the lease. */
  public static final class LeaseHeldException extends IOException {
    private static final long serialVersionUID = 1L;

    LeaseHeldException(String message) {
      super(message);
    }
  }
}
