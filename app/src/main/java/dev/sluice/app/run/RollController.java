package dev.sluice.app.run;

import static java.util.Objects.requireNonNull;

import dev.sluice.app.management.ControllerHealth;
import dev.sluice.kubernetes.ConfigMapJournal;
import dev.sluice.kubernetes.KubernetesCluster;
import dev.sluice.kubernetes.LeaseAcquirer;
import dev.sluice.kubernetes.RollLease;
import dev.sluice.planner.HaltSnapshot;
import dev.sluice.planner.RollDecision;
import dev.sluice.roller.RollListener;
import dev.sluice.roller.RollOutcome;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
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

  private final RollRunner running;
  private final KubernetesCluster pods;
  private final RollListener listener;
  private final ControllerHealth health;
  private final Duration between;
  private final Semaphore woken = new Semaphore(0);
  private volatile RollCancellation loop = new RollCancellation();
  private volatile String whyStopped = "";
  private volatile boolean stopped;

  /**
   * Creates a controller.
   *
   * @param between the time between reconciliations when no pod changes
   * @throws IOException if the platform is not Kubernetes
   */
  public RollController(
      RollRunner running, RollListener listener, ControllerHealth health, Duration between)
      throws IOException {
    this.running = running;
    this.pods = running.pods().orElseThrow(() -> noPods(running.platform()));
    this.listener = listener;
    this.health = health;
    this.between = between;
  }

  static IOException noPods(String found) {
    return new IOException(
        "Expected platform.kubernetes, whose lease says who acts, found "
            + found
            + "; use 'roll run'.");
  }

  /** Stops the controller after the current batch. */
  public void stop(String why) {
    whyStopped = why;
    stopped = true;
    loop.stop(why);
    woken.release();
  }

  /** Makes the first signal stop the controller and the second exit immediately. */
  public void obeySignals() {
    Signals.onFirst(name -> stop("the process received " + name));
  }

  /** Runs until the controller is stopped. */
  public void run() throws InterruptedException {
    try (var _ = pods.watch(woken::release)) {
      while (!stopped) {
        try (var lease = lease()) {
          pods.actUnder(lease);
          whileHeld(lease);
        } catch (IOException e) {
          failed(e);
          pause(LeaseAcquirer.BETWEEN_ATTEMPTS);
        }
      }
    } catch (InterruptedException e) {
      throw e;
    } catch (Exception e) {
      throw new IllegalStateException("expected the watch to end, found that it failed", e);
    }
  }

  /** Blocks until the lease is acquired, without preempting a live holder. */
  private RollLease lease() throws IOException, InterruptedException {
    var watch = pods.lease(running.clusterId(), RollRunner.identity());
    while (!stopped) {
      try {
        var mine = new RollCancellation();
        var lease = watch.attempt(mine::stop);
        if (lease.isPresent()) {
          under(mine);
          return lease.get();
        }
      } catch (LeaseAcquirer.HeldException _) {
        // The holder is still renewing the lease; keep waiting.
      }
      health.standsBy("waits for the lease that " + watch.holder() + " holds");
      pause(LeaseAcquirer.BETWEEN_ATTEMPTS);
    }
    throw new IOException("stopped");
  }

  /**
   * Uses a new cancellation per lease, so that losing an earlier lease cannot stop a later roll.
   */
  private void under(RollCancellation mine) {
    loop = mine;
    if (stopped) {
      mine.stop(whyStopped);
    }
  }

  private void whileHeld(RollLease lease) throws InterruptedException {
    while (!stopped && lease.held()) {
      woken.drainPermits();
      try {
        running.refresh();
        cycle();
      } catch (IOException | UncheckedIOException e) {
        failed(e);
      }
      if (!stopped) {
        awaitChange();
      }
    }
  }

  private void cycle() throws IOException, InterruptedException {
    var refusal = pods.refusal();
    if (refusal.isPresent()) {
      health.acts("waits: " + refusal.get());
      return;
    }
    var journal = pods.journal(running.clusterId());
    var plan = running.next(listener, journal.managedConfigs());
    if (journal.halted()) {
      var mark = journal.mark().orElseGet(() -> markedNow(journal, plan));
      if (!mark.isOver(plan)) {
        health.acts("halted; waits until that is over, or something else is wanted");
        return;
      }
    }
    var unfinished = journal.unfinished();
    if (plan instanceof RollDecision.Done && (unfinished.isEmpty() || journal.halted())) {
      health.acts("nothing is to be done");
      return;
    }
    var wish =
        unfinished
            .filter(_ -> !journal.halted())
            .map(found -> wish(found.request().reason(), found.request().servers()))
            .orElseGet(() -> wish(Optional.empty(), Set.of()));
    health.acts("rolls");
    var outcome = running.roll(wish, listener, (_, _, _) -> {}, journal, loop);
    LOG.atInfo().addKeyValue("outcome", outcome.sentence()).log("A roll ended");
    health.acts(outcome.sentence());
    if (outcome instanceof RollOutcome.Halted halted) {
      journal.marked(
          HaltSnapshot.of(halted.halt().why(), running.next(listener, journal.managedConfigs())));
    }
  }

  /**
   * Approximates the snapshot from the current state when the previous process exited before
   * recording one.
   */
  private static HaltSnapshot markedNow(ConfigMapJournal journal, RollDecision now) {
    SortedMap<Integer, String> needs = new TreeMap<>(HaltSnapshot.needs(now));
    var mark = new HaltSnapshot(Optional.empty(), false, needs);
    journal.marked(mark);
    return mark;
  }

  private static RollRunner.Wish wish(Optional<String> reason, Set<Integer> servers) {
    return new RollRunner.Wish(reason, servers, Optional.empty(), Optional.empty(), false);
  }

  private void failed(Exception e) {
    var why = requireNonNull(String.valueOf(e.getMessage()));
    LOG.atWarn().addKeyValue("why", why).log("A look or a roll failed; it is tried again");
    health.failed(why);
  }

  private void awaitChange() throws InterruptedException {
    boolean _ = woken.tryAcquire(between.toMillis(), TimeUnit.MILLISECONDS);
  }

  private void pause(Duration time) throws InterruptedException {
    if (!stopped) {
      Thread.sleep(time);
    }
  }
}
