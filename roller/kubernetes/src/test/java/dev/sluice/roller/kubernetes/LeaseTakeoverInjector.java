// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes;

import static org.awaitility.Awaitility.await;

import dev.sluice.roller.kubernetes.PodRollHarness.Step;
import dev.sluice.roller.kubernetes.model.ResourceNames;
import io.fabric8.kubernetes.api.model.coordination.v1.Lease;
import io.fabric8.kubernetes.api.model.coordination.v1.LeaseBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Takes over the lease at a given step and blocks the roll until it has detected the loss. */
public final class LeaseTakeoverInjector implements PodRollHarness.StepListener {

  static final String IDENTITY = "thief";

  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  /** The platform checks the lease, and the evictor checks it again before its request. */
  private static final int LEASE_CHECKS_PER_EVICTION = 2;

  private final KubernetesClient admin;
  private final Step step;
  private final int occurrence;
  private final CountDownLatch lossDetected = new CountDownLatch(1);
  private int stepCount;
  private int leaseChecks;
  private int expectedRestarts = -1;

  LeaseTakeoverInjector(KubernetesClient admin, Step step, int occurrence) {
    this.admin = admin;
    this.step = step;
    this.occurrence = occurrence;
  }

  /** Overwrites the lease holder, retrying on conflicts with a concurrent renewal. */
  public static void takeOver(KubernetesClient admin) {
    await("the lease is taken")
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .until(
            () ->
                admin
                    .leases()
                    .inNamespace(SimKubelet.NAMESPACE)
                    .withName(ResourceNames.forCluster("c"))
                    .edit(LeaseTakeoverInjector::withNewHolder)
                    .getSpec()
                    .getHolderIdentity()
                    .equals(IDENTITY));
  }

  private static Lease withNewHolder(Lease lease) {
    return new LeaseBuilder(lease).editSpec().withHolderIdentity(IDENTITY).endSpec().build();
  }

  /** Returns the number of evictions that had passed both lease checks at the takeover. */
  synchronized int expectedRestarts() {
    return expectedRestarts;
  }

  @Override
  public synchronized void onStep(Step current) {
    stepCount += current == step ? 1 : 0;
    leaseChecks += current == Step.LEASE_CHECKED ? 1 : 0;
    if (expectedRestarts < 0 && stepCount == occurrence) {
      expectedRestarts = leaseChecks / LEASE_CHECKS_PER_EVICTION;
      takeOverAndAwaitLoss();
    }
  }

  private void takeOverAndAwaitLoss() {
    takeOver(admin);
    try {
      if (!lossDetected.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
        throw new AssertionError("The roll did not detect the lease takeover");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError(e);
    }
  }

  @Override
  public void onLeaseLost(String reason) {
    lossDetected.countDown();
  }

  @Override
  public String toString() {
    return "lease takeover at %s, occurrence %d".formatted(step, occurrence);
  }
}
