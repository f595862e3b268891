package dev.sluice.roller;

import dev.sluice.planner.BlockedNode;
import dev.sluice.planner.HaltReason;
import dev.sluice.planner.MaintenanceWindow;
import dev.sluice.planner.NodeAssessment;
import dev.sluice.planner.NodeAssessment.Awaited;
import dev.sluice.planner.Planner;
import dev.sluice.planner.RollDecision;
import dev.sluice.planner.RollHistory;
import dev.sluice.planner.RollPolicy;
import dev.sluice.planner.WaitReason;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Runs a roll by repeatedly observing the cluster, planning, journaling and executing one batch.
 *
 * <p>Call {@link #run} only once. {@link #stopAfterBatch} may be called from any thread.
 */
public final class RollLoop {

  private final Observer observer;
  private final Actuator actuator;
  private final Journal journal;
  private final RollListener listener;
  private final LoopSettings settings;
  private final ExternalRestartDetector otherHands;
  private final Set<Integer> electedSinceRestart = new HashSet<>();
  private final CountDownLatch stop = new CountDownLatch(1);
  private volatile String whyStop = "";

  public RollLoop(
      Observer observer,
      Actuator actuator,
      Journal journal,
      RollListener listener,
      LoopSettings settings) {
    this.observer = observer;
    this.actuator = actuator;
    this.journal = journal;
    this.listener = listener;
    this.settings = settings;
    this.otherHands = new ExternalRestartDetector(settings.quiet());
  }

  /** Stops the roll once the current batch has completed. */
  public void stopAfterBatch(String why) {
    whyStop = why;
    stop.countDown();
  }

  /**
   * Runs until the roll finishes, halts or is stopped.
   *
   * @param remembered the history recovered from the journal
   * @throws java.io.UncheckedIOException if the journal cannot be written; no further action is
   *     executed
   */
  public RollOutcome run(RollHistory remembered, RollPolicy policy) throws InterruptedException {
    RollHistory memory = remembered.withManagedConfigs(journal.managedConfigs());
    while (true) {
      long began = System.nanoTime();
      Observation look = look(memory, policy);
      RollDecision plan = Planner.next(look.view(), memory, policy);
      foretell(look, memory, policy);
      listener.decided(look, plan);
      giveBackLeadership(look, plan);
      if (!(plan instanceof RollDecision.Act)) {
        maybeSaveManagedConfigs(memory.after(plan));
      }
      switch (plan) {
        case RollDecision.Done done -> {
          return ended(new RollOutcome.Finished(done), plan.at());
        }
        case RollDecision.Halt halt -> {
          return ended(new RollOutcome.Halted(halt, lastWords(halt.why())), plan.at());
        }
        case RollDecision.Hold hold when mayStop(hold) && stops(plan.at()) -> {
          return ended(new RollOutcome.Stopped(whyStop), plan.at());
        }
        case RollDecision.Hold hold -> {
          memory = memory.after(hold);
          pause(began);
        }
        case RollDecision.Act _ when stops(plan.at()) -> {
          return ended(new RollOutcome.Stopped(whyStop), plan.at());
        }
        case RollDecision.Act act -> {
          if (mayStillAct(act, memory, policy)) {
            memory = act(act, memory);
          } else {
            pause(began);
          }
        }
      }
    }
  }

  private void foretell(Observation look, RollHistory memory, RollPolicy policy) {
    listener.foresaw(() -> Planner.forecast(look.view(), memory, policy));
  }

  private Observation look(RollHistory memory, RollPolicy policy) throws InterruptedException {
    long began = System.nanoTime();
    Observation look = observer.look(memory, policy);
    listener.looked(Duration.ofNanos(System.nanoTime() - began));
    return look.with(otherHands.look(look.view(), memory));
  }

  /**
   * Returns whether a fresh observation still allows the batch. A dropped batch is not added to the
   * history.
   */
  private boolean mayStillAct(RollDecision.Act act, RollHistory memory, RollPolicy policy)
      throws InterruptedException {
    Observation fresh = look(memory, policy);
    // The observation can take long enough for a stop request or a deadline to intervene.
    Instant now = fresh.view().now();
    if (fresh.view().anotherRoll().isPresent()
        || !MaintenanceWindow.permits(policy.windows(), now)) {
      return false;
    }
    List<BlockedNode> objections = Planner.recheck(act, fresh.view(), memory, policy);
    if (!objections.isEmpty()) {
      listener.dropped(act, objections);
    }
    return objections.isEmpty() && !stops(now);
  }

  private RollHistory act(RollDecision.Act act, RollHistory before) throws InterruptedException {
    RollHistory after = before.after(act);
    maybeSaveManagedConfigs(after);
    journal.intends(act, before, after);
    electedSinceRestart.removeAll(act.targets().keySet());
    listener.acting(act);
    listener.acted(act, actuator.perform(act));
    return after;
  }

  private void maybeSaveManagedConfigs(RollHistory memory) {
    if (!memory.managedConfigs().equals(journal.managedConfigs())) {
      journal.saveManagedConfigs(memory.managedConfigs());
    }
  }

  /** Moves leadership back to brokers that have just returned from a restart. */
  private void giveBackLeadership(Observation look, RollDecision plan) throws InterruptedException {
    Set<Integer> back =
        plan.servers().stream()
            .filter(server -> server.awaited() == Awaited.RETURNED && server.broker())
            .map(NodeAssessment::server)
            .filter(id -> !electedSinceRestart.contains(id))
            .collect(Collectors.toSet());
    // A node is reported as returned again whenever the next plan is dropped.
    electedSinceRestart.addAll(back);
    List<Observation.Astray> theirs =
        look.astray().stream().filter(each -> back.contains(each.preferred())).toList();
    if (!theirs.isEmpty()) {
      actuator.electPreferred(theirs);
    }
  }

  /** Defers a stop until restarted nodes have returned. */
  private static boolean mayStop(RollDecision.Hold hold) {
    return !(hold.why() instanceof WaitReason.AwaitingReturn);
  }

  private boolean stops(Instant now) {
    if (stop.getCount() == 0) {
      return true;
    }
    if (settings.until().isPresent() && !now.isBefore(settings.until().get())) {
      whyStop = "it is " + settings.until().get() + ", until when it was to act";
      return true;
    }
    return false;
  }

  private void pause(long began) throws InterruptedException {
    Duration took = Duration.ofNanos(System.nanoTime() - began);
    Duration pause = took.compareTo(settings.pause()) > 0 ? took : settings.pause();
    if (stop.getCount() == 0) {
      Thread.sleep(pause);
    } else {
      boolean _ = stop.await(pause.toMillis(), TimeUnit.MILLISECONDS);
    }
  }

  private SortedMap<Integer, List<String>> lastWords(HaltReason why) {
    SortedMap<Integer, List<String>> words = new TreeMap<>();
    switch (why) {
      case HaltReason.DidNotComeBack(int server, _, _) ->
          words.put(server, actuator.lastWords(server));
      case HaltReason.DownAndCurrent(int server, _) ->
          words.put(server, actuator.lastWords(server));
      case HaltReason.MissingAcls _,
          HaltReason.Loop _,
          HaltReason.TooManyRestarts _,
          HaltReason.TooManyReconfigurations _,
          HaltReason.ConfigRejected _,
          HaltReason.NothingMoved _ -> {}
    }
    return words;
  }

  private RollOutcome ended(RollOutcome outcome, Instant at) {
    journal.ended(outcome, at);
    listener.ended(outcome);
    return outcome;
  }
}
