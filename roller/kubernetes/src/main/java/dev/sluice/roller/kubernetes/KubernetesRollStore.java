// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes;

import dev.sluice.roller.kubernetes.coordination.ConfigMapJournal;
import dev.sluice.roller.kubernetes.coordination.LeaseAcquirer;
import dev.sluice.roller.kubernetes.coordination.RollLease;
import dev.sluice.roller.kubernetes.observe.PodWatcher;
import dev.sluice.roller.planner.journal.JournalEntry;
import dev.sluice.roller.planner.journal.ManagedConfigs;
import dev.sluice.roller.runtime.journal.RollStore;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.UUID;
import java.util.function.Consumer;

/** Uses a Lease as the lock and keeps the journal in a ConfigMap. */
public final class KubernetesRollStore implements RollStore {

  /** Long enough to observe an abandoned lease expire. */
  private static final Duration LEASE_ACQUIRE_TIMEOUT =
      LeaseAcquirer.LEASE_DURATION.plusSeconds(10);

  private final KubernetesRollContext cluster;
  private final String clusterId;

  public KubernetesRollStore(KubernetesRollContext cluster, String clusterId) {
    this.cluster = cluster;
    this.clusterId = clusterId;
  }

  @Override
  public Closeable lock(Consumer<String> onLost) throws IOException, InterruptedException {
    checkRestartsAllowed();
    var lease = acquireLease(onLost);
    cluster.setLease(clusterId, lease);
    // A pod is deleted right after it reports its exit code, which polling would miss.
    var watcher = cluster.watch(() -> {}, PodWatcher.Timing.DEFAULT);
    return () -> {
      try (lease) {
        watcher.close();
      }
    };
  }

  @Override
  public boolean isStillLocked() {
    return cluster.holdsLease();
  }

  @Override
  public String kafkaLockOwner() {
    return cluster.kafkaLockOwner();
  }

  @Override
  public String describeJournal() {
    return cluster.describeJournal(clusterId);
  }

  @Override
  public ConfigMapJournal openJournal() throws IOException {
    return cluster.openJournal(clusterId);
  }

  @Override
  public void readJournal(Consumer<JournalEntry> consumer) throws IOException {
    openJournal().entries().forEach(consumer);
  }

  @Override
  public ManagedConfigs readManagedConfigs() throws IOException {
    return openJournal().managedConfigs();
  }

  private void checkRestartsAllowed() throws IOException, InterruptedException {
    var blockedReason = cluster.restartForbiddenReason();
    if (blockedReason.isPresent()) {
      throw new IOException("Cannot restart any pod: " + blockedReason.get());
    }
  }

  /** Acquires the lease, waiting for it to expire if its holder has stopped renewing it. */
  private RollLease acquireLease(Consumer<String> onLost) throws IOException, InterruptedException {
    var acquirer = cluster.leaseAcquirer(clusterId, newHolderIdentity());
    var deadlineNanos = System.nanoTime() + LEASE_ACQUIRE_TIMEOUT.toNanos();
    while (System.nanoTime() < deadlineNanos) {
      var lease = acquirer.tryAcquire(onLost);
      if (lease.isPresent()) {
        return lease.get();
      }
      Thread.sleep(LeaseAcquirer.RETRY_INTERVAL);
    }
    throw new IOException(
        "Timed out waiting for the lease held by "
            + acquirer.holder()
            + ". Wait for that roller to finish, or stop it.");
  }

  static String newHolderIdentity() {
    var host = System.getenv().getOrDefault("HOSTNAME", "host");
    return "%s/%d/%s".formatted(host, ProcessHandle.current().pid(), UUID.randomUUID());
  }
}
