// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes;

import dev.sluice.roller.kubernetes.coordination.ConfigMapJournal;
import dev.sluice.roller.kubernetes.coordination.LeaseAcquirer;
import dev.sluice.roller.kubernetes.coordination.RollLease;
import dev.sluice.roller.kubernetes.model.PodOwnerInfo;
import dev.sluice.roller.kubernetes.status.StatusRecorder;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.runtime.RemedyFormat;
import dev.sluice.roller.runtime.RollListener;
import dev.sluice.roller.runtime.lock.ForeignMarkException;
import dev.sluice.roller.runtime.lock.LockHeldException;
import dev.sluice.roller.runtime.model.RollOutcome;
import dev.sluice.roller.runtime.session.CompositeRollListener;
import dev.sluice.roller.runtime.session.RollCancellation;
import dev.sluice.roller.runtime.session.RollOptions;
import dev.sluice.roller.runtime.session.RollRunner;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reconciles a Kafka cluster on Kubernetes while holding its lease, and stands by otherwise.
 *
 * <p>Runs on one thread and can be stopped from any thread.
 */
public final class RollController {

  private static final Logger LOG = LoggerFactory.getLogger(RollController.class);

  /** Asking Kubernetes is much cheaper than a reconciliation, which observes Kafka. */
  private static final Duration OWNER_CHECK_INTERVAL = Duration.ofSeconds(5);

  private final RollRunner runner;
  private final KubernetesRollContext kubernetes;
  private final RollListener listener;
  private final RollControllerHealth health;
  private final Duration pollInterval;
  private final boolean noLock;
  private final Reconciler reconciler;
  private final Semaphore wakeups = new Semaphore(0);
  private Optional<StatusRecorder> lastRecorder = Optional.empty();
  private volatile RollCancellation cancellation = new RollCancellation();
  private volatile String stopReason = "";
  private volatile boolean stopped;

  /**
   * Creates a controller.
   *
   * @param pollInterval the time between reconciliations when no pod or owner changes
   * @param noLock whether to roll without the lock in Kafka
   */
  public RollController(
      RollRunner runner,
      KubernetesRollContext kubernetes,
      RollListener listener,
      RollControllerHealth health,
      Duration pollInterval,
      boolean noLock) {
    this.runner = runner;
    this.kubernetes = kubernetes;
    this.listener = listener;
    this.health = health;
    this.pollInterval = pollInterval;
    this.noLock = noLock;
    // A roll notifies the event publisher by itself, but a preview does not.
    var previewListener = new CompositeRollListener(List.of(kubernetes.eventPublisher(), listener));
    this.reconciler = new Reconciler(previewListener, health);
  }

  /** Stops the controller after the current batch. */
  public void stop(String reason) {
    stopReason = reason;
    stopped = true;
    cancellation.cancel(reason);
    wakeups.release();
  }

  /** Runs until the controller is stopped. */
  public void run() throws InterruptedException {
    try (var _ = kubernetes.watch(wakeups::release)) {
      while (!stopped) {
        try (var lease = acquireLease()) {
          kubernetes.setLease(runner.cluster().clusterId(), lease);
          runAsLeader(lease);
        } catch (IOException e) {
          if (stopped) {
            return; // Stopping a standby ends its wait for the lease, which is no failure.
          }
          handleFailure(e);
          backOff(LeaseAcquirer.RETRY_INTERVAL);
        }
      }
    } catch (InterruptedException e) {
      throw e;
    } catch (Exception e) {
      throw new IllegalStateException("Roll controller failed unexpectedly", e);
    }
  }

  /** Blocks until the lease is acquired, without preempting a live holder. */
  private RollLease acquireLease() throws IOException, InterruptedException {
    var acquirer =
        kubernetes.leaseAcquirer(
            runner.cluster().clusterId(), KubernetesRollStore.newHolderIdentity());
    while (!stopped) {
      try {
        var newCancellation = new RollCancellation();
        var lease = acquirer.tryAcquire(newCancellation::cancel);
        if (lease.isPresent()) {
          resetCancellation(newCancellation);
          return lease.get();
        }
      } catch (LeaseAcquirer.LeaseHeldException _) {
        // The holder is still renewing the lease; keep waiting.
      }
      health.reportStandby("standby: the lease is held by " + acquirer.holder());
      backOff(LeaseAcquirer.RETRY_INTERVAL);
    }
    throw new IOException("stopped");
  }

  /**
   * Uses a new cancellation per lease, so that losing an earlier lease cannot stop a later roll.
   */
  private void resetCancellation(RollCancellation newCancellation) {
    cancellation = newCancellation;
    // A concurrent stop() may have cancelled only the previous instance.
    if (stopped) {
      newCancellation.cancel(stopReason);
    }
  }

  private void runAsLeader(RollLease lease) throws InterruptedException {
    boolean isFollowUp = false;
    while (!stopped && lease.isHeld()) {
      wakeups.drainPermits(); // This reconciliation covers all pod changes so far.
      Map<String, PodOwnerInfo> owners = Map.of();
      boolean needsFollowUp = false;
      try {
        owners = kubernetes.readOwners();
        needsFollowUp = reconcile(lease);
      } catch (IOException | UncheckedIOException e) {
        handleFailure(e);
      }
      // Skip the wait after a roll, but never twice in a row, or rolls that change nothing would
      // spin.
      isFollowUp = needsFollowUp && !isFollowUp;
      if (!stopped && !isFollowUp) {
        awaitChange(owners);
      }
    }
    // Withdraw the last outcome. A pipeline that may not read the Lease could not otherwise tell
    // that the roller which reported that outcome has stopped.
    if (lease.isHeld()) {
      lastRecorder.ifPresent(recorder -> recorder.recordPending("waiting: the roller has stopped"));
    }
    lastRecorder = Optional.empty();
  }

  /** Returns whether a roll has ended whose outcome the next reconciliation must record. */
  private boolean reconcile(RollLease lease) throws IOException, InterruptedException {
    String clusterId = runner.cluster().clusterId();
    ConfigMapJournal journal = kubernetes.openJournal(clusterId);
    journal.createIfAbsent();
    StatusRecorder recorder = kubernetes.newStatusRecorder(journal, clusterId, lease);
    lastRecorder = Optional.of(recorder);
    try {
      runner.cluster().refreshNodes();
      Optional<String> blockedReason = kubernetes.restartForbiddenReason();
      if (blockedReason.isEmpty()) {
        return reconciler.reconcile(journal, new LeaseHoldingRoller(journal, recorder), recorder);
      }
      reportWait(blockedReason.get(), recorder);
    } catch (LockHeldException | ForeignMarkException e) {
      LOG.info(e.getMessage());
      reportWait(String.valueOf(e.getMessage()), recorder);
    } catch (IOException | UncheckedIOException e) {
      handleFailure(e);
      recorder.recordPending("waiting: the roller has failed, and will retry: " + e.getMessage());
    }
    return false;
  }

  private void reportWait(String reason, StatusRecorder recorder) {
    health.reportLeading("waiting: " + reason);
    recorder.recordPending("waiting: " + reason);
  }

  /** Lets the reconciler use the runner under the lease that this controller already holds. */
  private final class LeaseHoldingRoller implements Reconciler.Roller {
    private final ConfigMapJournal journal;
    private final StatusRecorder recorder;

    LeaseHoldingRoller(ConfigMapJournal journal, StatusRecorder recorder) {
      this.journal = journal;
      this.recorder = recorder;
    }

    @Override
    public RollDecision nextDecision(RollOptions options, RollListener observer)
        throws IOException, InterruptedException {
      return runner.preview().nextDecision(options, journal, observer);
    }

    @Override
    public RollOutcome run(RollOptions options) throws IOException, InterruptedException {
      RemedyFormat remedies = kubernetes.remedies(runner.cluster().clusterId());
      RollRunner.StartCallback onStart = (_, _, _) -> {};
      return runner.runLocked(
          options.withNoLock(noLock),
          new CompositeRollListener(List.of(listener, recorder)),
          LOG::info,
          onStart,
          journal,
          cancellation,
          remedies);
    }
  }

  private void handleFailure(Exception e) {
    String reason = String.valueOf(e.getMessage());
    LOG.atWarn().addKeyValue("reason", reason).log("Reconciliation failed and will be retried");
    health.reportFailure(reason);
  }

  /**
   * Waits until a pod or an owner of pods changes, or the next poll is due. A restart request or a
   * new revision changes only the owner, which is not watched. The wait does not count against the
   * liveness probe.
   */
  private void awaitChange(Map<String, PodOwnerInfo> reconciledOwners) throws InterruptedException {
    health.resetLivenessTimeout(pollInterval);
    long remainingNanos = pollInterval.toNanos();
    long deadlineNanos = System.nanoTime() + remainingNanos;
    while (remainingNanos > 0) {
      long waitNanos = Math.min(remainingNanos, OWNER_CHECK_INTERVAL.toNanos());
      if (wakeups.tryAcquire(waitNanos, TimeUnit.NANOSECONDS)
          || ownersDifferFrom(reconciledOwners)) {
        break;
      }
      remainingNanos = deadlineNanos - System.nanoTime();
    }
    health.resetLivenessTimeout(Duration.ZERO);
  }

  private boolean ownersDifferFrom(Map<String, PodOwnerInfo> earlier) throws InterruptedException {
    try {
      return !kubernetes.readOwners().equals(earlier);
    } catch (IOException _) {
      return false; // The next reconciliation reports the error.
    }
  }

  private void backOff(Duration delay) throws InterruptedException {
    if (!stopped) {
      Thread.sleep(delay);
    }
  }
}
