// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes;

import dev.sluice.roller.kubernetes.client.NamespacedApi;
import dev.sluice.roller.kubernetes.coordination.ConfigMapJournal;
import dev.sluice.roller.kubernetes.coordination.LeaseAcquirer;
import dev.sluice.roller.kubernetes.coordination.LeaseGuard;
import dev.sluice.roller.kubernetes.model.PodRollSettings;
import dev.sluice.roller.kubernetes.observe.PodSnapshotReader;
import dev.sluice.roller.kubernetes.restart.RollEventPublisher;
import dev.sluice.roller.planner.journal.JournalEntry;
import dev.sluice.roller.planner.journal.Resolution;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.policy.RollTimeouts;
import dev.sluice.roller.runtime.RollListener;
import dev.sluice.roller.runtime.RollLoop;
import dev.sluice.roller.runtime.RollLoopConfig;
import dev.sluice.roller.runtime.model.Observation;
import dev.sluice.roller.runtime.model.RollOutcome;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Runs complete rolls with the real loop, platform, journal and event publisher against simulated
 * Kafka nodes.
 */
final class PodRollHarness {

  private static final Duration LEASE_DURATION = Duration.ofHours(1);
  private static final Duration RENEW_INTERVAL = Duration.ofMillis(500);

  private static final String CLUSTER_ID = "c";

  private static final RollLoopConfig FAST_POLLING =
      new RollLoopConfig(Duration.ofMillis(50), Optional.empty());

  /** Waits only for readiness, with no minimum ready time. */
  private static final RollPolicy POLICY =
      withTimeouts(
          RollPolicy.DEFAULT,
          new RollTimeouts(
              Duration.ofSeconds(10),
              Duration.ofMinutes(1),
              Duration.ZERO,
              Duration.ofMinutes(3),
              Duration.ofMinutes(30)));

  private PodRollHarness() {}

  /** The steps of one iteration of the roll loop. */
  enum Step {
    OBSERVED,
    DECIDED,
    BATCH_STARTED,
    /** The lease has been checked, but the pod has not been terminated yet. */
    LEASE_CHECKED,
    BATCH_EXECUTED
  }

  /** Receives every step synchronously, on the thread that takes it. */
  interface StepListener {
    void onStep(Step step);

    /** Called on the lease renewal thread. */
    default void onLeaseLost(String reason) {}
  }

  /** Runs a roll without a lease until it finishes or halts. */
  static RollOutcome run(NamespacedApi api, PodRollSettings settings) throws Exception {
    return roll(api, settings, () -> true, _ -> {}, new AtomicReference<>());
  }

  /** Acquires the lease and runs a roll, resuming an unfinished one if present. */
  static RollOutcome runWithLease(
      String identity, NamespacedApi api, PodRollSettings settings, StepListener stepListener)
      throws Exception {
    var loop = new AtomicReference<RollLoop>();
    try (var lease =
        new LeaseAcquirer(api, CLUSTER_ID, identity, LEASE_DURATION, RENEW_INTERVAL)
            .tryAcquire(
                reason -> {
                  loop.get().stopAfterBatch(reason);
                  stepListener.onLeaseLost(reason);
                })
            .orElseThrow()) {
      LeaseGuard leaseGuard =
          () -> {
            // Evictions run beside the roll loop. The lock keeps a takeover on the loop's thread
            // from falling between this check and its report.
            synchronized (stepListener) {
              boolean held = lease.isHeld();
              stepListener.onStep(Step.LEASE_CHECKED);
              return held;
            }
          };
      return roll(api, settings, leaseGuard, stepListener, loop);
    }
  }

  private static RollOutcome roll(
      NamespacedApi api,
      PodRollSettings settings,
      LeaseGuard leaseGuard,
      StepListener stepListener,
      AtomicReference<RollLoop> loopRef)
      throws Exception {
    var reader = new PodSnapshotReader(api, settings);
    var platform = new KubernetesPlatform(api, reader, settings, leaseGuard, Clock.systemUTC());
    var kafka = new PodBackedKafka(platform, reader.read().nodes());
    try (var journal = ConfigMapJournal.open(api, CLUSTER_ID);
        var eventPublisher = new RollEventPublisher(api, reader, Clock.systemUTC())) {
      var listener = new StepNotifier(eventPublisher, stepListener);
      var loop = new RollLoop(kafka, kafka, journal, listener, FAST_POLLING);
      loopRef.set(loop);
      var unfinished = journal.unfinishedRoll();
      if (unfinished.isEmpty()) {
        journal.append(
            new JournalEntry.Request(
                Instant.now(), Optional.empty(), Set.of(), Optional.empty(), Optional.empty()));
      }
      return loop.run(journal.replay().historyFor(true, Resolution.RETRY, Set.of()), POLICY);
    }
  }

  private record StepNotifier(RollEventPublisher eventPublisher, StepListener stepListener)
      implements RollListener {

    @Override
    public void onObservation(Duration duration) {
      stepListener.onStep(Step.OBSERVED);
    }

    @Override
    public void onDecision(Observation observation, RollDecision decision) {
      eventPublisher.onDecision(observation, decision);
      stepListener.onStep(Step.DECIDED);
    }

    @Override
    public void onBatchStarted(RollDecision.Execute batch) {
      eventPublisher.onBatchStarted(batch);
      stepListener.onStep(Step.BATCH_STARTED);
    }

    @Override
    public void onNodeEvent(Instant time, String message) {
      if (message.endsWith("succeeded")) {
        stepListener.onStep(Step.BATCH_EXECUTED);
      }
    }

    @Override
    public void onRollEnded(RollOutcome outcome) {
      eventPublisher.onRollEnded(outcome);
    }
  }

  private static RollPolicy withTimeouts(RollPolicy policy, RollTimeouts timeouts) {
    return new RollPolicy(
        timeouts,
        policy.maxParallel(),
        policy.minIsrMargin(),
        policy.continueWithNodesDown(),
        policy.forbidOutages(),
        policy.skippedNodes(),
        policy.exemptions(),
        policy.maintenanceWindows(),
        policy.configApprovals(),
        policy.expectedVersion(),
        policy.verify());
  }
}
