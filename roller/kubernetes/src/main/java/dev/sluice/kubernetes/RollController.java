package dev.sluice.kubernetes;

import static java.util.Objects.requireNonNull;

import dev.sluice.kubernetes.coordination.ConfigMapJournal;
import dev.sluice.kubernetes.coordination.LeaseAcquirer;
import dev.sluice.kubernetes.coordination.RollLease;
import dev.sluice.planner.journal.HaltSnapshot;
import dev.sluice.planner.journal.JournalEntry;
import dev.sluice.planner.journal.UnfinishedRoll;
import dev.sluice.planner.model.HaltReason;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.model.RollPlan;
import dev.sluice.roller.Observation;
import dev.sluice.roller.RollCancellation;
import dev.sluice.roller.RollListener;
import dev.sluice.roller.RollOptions;
import dev.sluice.roller.RollOutcome;
import dev.sluice.roller.cluster.RollRunner;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reconciles a Kafka cluster on Kubernetes while holding its lease, and stands by otherwise.
 *
 * <p>After a halt, a new roll starts only when the cause is resolved or the desired state changes.
 * Runs on one thread and can be stopped from any thread.
 */
public final class RollController {

  private static final Logger LOG = LoggerFactory.getLogger(RollController.class);

  private final RollRunner runner;
  private final KubernetesRollContext kubernetes;
  private final RollListener listener;
  private final RollControllerHealth health;
  private final Duration pollInterval;
  private final Semaphore wakeups = new Semaphore(0);
  private volatile RollCancellation cancellation = new RollCancellation();
  private volatile String stopReason = "";
  private volatile boolean stopped;

  /**
   * Creates a controller.
   *
   * @param pollInterval the time between reconciliations when no pod changes
   */
  public RollController(
      RollRunner runner,
      KubernetesRollContext kubernetes,
      RollListener listener,
      RollControllerHealth health,
      Duration pollInterval) {
    this.runner = runner;
    this.kubernetes = kubernetes;
    this.listener = listener;
    this.health = health;
    this.pollInterval = pollInterval;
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
          kubernetes.setLease(runner.clusterId(), lease);
          runAsLeader(lease);
        } catch (IOException e) {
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
        kubernetes.leaseAcquirer(runner.clusterId(), KubernetesRollStore.newHolderIdentity());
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
    if (stopped) {
      newCancellation.cancel(stopReason);
    }
  }

  private void runAsLeader(RollLease lease) throws InterruptedException {
    while (!stopped && lease.isHeld()) {
      wakeups.drainPermits();
      try {
        runner.refreshNodes();
        reconcile();
      } catch (IOException | UncheckedIOException e) {
        handleFailure(e);
      }
      if (!stopped) {
        awaitChange();
      }
    }
  }

  private void reconcile() throws IOException, InterruptedException {
    var blockedReason = kubernetes.restartForbiddenReason();
    if (blockedReason.isPresent()) {
      health.reportLeading("waiting: " + blockedReason.get());
      return;
    }
    var journal = kubernetes.openJournal(runner.clusterId());
    reconcile(
        journal,
        new Roller() {
          @Override
          public RollDecision nextDecision(RollListener observer) throws InterruptedException {
            return runner.nextDecision(observer, journal.managedConfigs());
          }

          @Override
          public RollOutcome run(RollOptions options) throws IOException, InterruptedException {
            return runner.runLocked(options, listener, (_, _, _) -> {}, journal, cancellation);
          }
        },
        listener,
        health);
  }

  /** The operations of {@link RollRunner} that need Kafka. */
  interface Roller {
    RollDecision nextDecision(RollListener observer) throws InterruptedException;

    RollOutcome run(RollOptions options) throws IOException, InterruptedException;
  }

  /** Runs a roll if one is needed and no halt forbids it. */
  static void reconcile(
      ConfigMapJournal journal, Roller roller, RollListener listener, RollControllerHealth health)
      throws IOException, InterruptedException {
    var idleListener = new HaltReporter(journal, listener);
    var decision = roller.nextDecision(idleListener);
    if (journal.isHalted()) {
      var haltSnapshot =
          journal.haltSnapshot().orElseGet(() -> recordHaltSnapshot(journal, decision));
      if (!haltSnapshot.isResolved(decision)) {
        health.reportLeading("halted until the cause is resolved or the desired state changes");
        return;
      }
    }
    var unfinished = journal.unfinishedRoll();
    boolean mustResume =
        unfinished.isPresent() && (!journal.isHalted() || hasUnverifiedChange(unfinished.get()));
    if (decision instanceof RollDecision.Done && !mustResume) {
      // Without fingerprints, the next edit of a dynamic config would restart the nodes.
      var managedConfigs = journal.managedConfigs().after(decision);
      if (!managedConfigs.equals(journal.managedConfigs())) {
        journal.saveManagedConfigs(managedConfigs);
      }
      health.reportLeading("idle: no action required");
      return;
    }
    var options = RollOptions.of(Optional.empty(), Set.of());
    if (unfinished.isPresent() && !journal.isHalted()) {
      var request = unfinished.get().request();
      options =
          RollOptions.of(request.reason(), request.nodeIds()).withResume(RollOptions.Resume.ALWAYS);
    }
    health.reportLeading("rolling");
    var outcome = roller.run(options);
    LOG.atInfo().addKeyValue("outcome", outcome.message()).log("Roll ended");
    health.reportLeading(outcome.message());
    if (outcome instanceof RollOutcome.Halted halted) {
      var after = roller.nextDecision(idleListener);
      journal.append(
          new JournalEntry.Halt(after.time(), HaltSnapshot.of(halted.halt().reason(), after)));
    }
  }

  /**
   * Only a roll runs the client checks, so a node that failed them is not proven by being ready.
   */
  private static boolean hasUnverifiedChange(UnfinishedRoll roll) {
    return roll.history().nodes().values().stream()
        .anyMatch(node -> node.change().pending().isPresent());
  }

  /** Keeps reporting a halt, because without the roll's history a failed node may look ready. */
  private record HaltReporter(ConfigMapJournal journal, RollListener delegate)
      implements RollListener {

    @Override
    public void onPlan(Supplier<RollPlan> planSupplier) {
      delegate.onPlan(planSupplier);
    }

    @Override
    public void onDecision(Observation observation, RollDecision decision) {
      boolean resolved =
          journal.haltSnapshot().filter(halt -> halt.isResolved(decision)).isPresent();
      var message = journal.haltMessage();
      if (message.isEmpty() || resolved || decision instanceof RollDecision.Halt) {
        delegate.onDecision(observation, decision);
        return;
      }
      var reason = new HaltReason.Unresolved(message.get().replaceFirst("^halted: ", ""));
      delegate.onDecision(
          observation, new RollDecision.Halt(decision.time(), decision.nodes(), reason));
    }
  }

  /**
   * Approximates the snapshot from the current state when the previous process exited before
   * recording one.
   */
  private static HaltSnapshot recordHaltSnapshot(ConfigMapJournal journal, RollDecision decision) {
    SortedMap<Integer, String> requiredActions =
        new TreeMap<>(HaltSnapshot.requiredActions(decision));
    var haltSnapshot = new HaltSnapshot(Optional.empty(), Optional.empty(), false, requiredActions);
    journal.append(new JournalEntry.Halt(decision.time(), haltSnapshot));
    return haltSnapshot;
  }

  private void handleFailure(Exception e) {
    var reason = requireNonNull(String.valueOf(e.getMessage()));
    LOG.atWarn().addKeyValue("reason", reason).log("Reconciliation failed and will be retried");
    health.reportFailure(reason);
  }

  private void awaitChange() throws InterruptedException {
    health.resetLivenessTimeout(pollInterval);
    boolean _ = wakeups.tryAcquire(pollInterval.toMillis(), TimeUnit.MILLISECONDS);
    health.resetLivenessTimeout(Duration.ZERO);
  }

  private void backOff(Duration delay) throws InterruptedException {
    if (!stopped) {
      Thread.sleep(delay);
    }
  }
}
