// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.NodeEvent;
import dev.sluice.roller.planner.change.StepResult;
import dev.sluice.roller.planner.change.Steps;
import dev.sluice.roller.planner.journal.JournalEntry;
import dev.sluice.roller.planner.journal.JournalReplay;
import dev.sluice.roller.planner.journal.Resolution;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.journal.RollRequest;
import dev.sluice.roller.planner.journal.UnfinishedRoll;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.StepDecision;
import dev.sluice.roller.planner.model.WaitReason;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.PlatformStatus.RestartRequest;
import dev.sluice.roller.planner.snapshot.PlatformStatus.RestartTrigger;
import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.Simulation;
import dev.sluice.simulation.Trace;
import dev.sluice.simulation.VirtualTime;
import dev.sluice.simulation.roll.PlannerUnderTest.Input;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Simulates one {@code roll run} on hosts that have several nodes, with or without a whileStopped
 * hook and {@code --reboot}. Other nodes crash, pause and lag meanwhile, and the roller is killed.
 * After a halt, the operator repairs the hosts, waives any outage, and repeats the command, at
 * times with other hooks.
 */
final class HostSimulation implements Simulation {
  private static final Duration FAULT_PHASE = Duration.ofMinutes(30);
  private static final Duration CONVERGENCE_TIMEOUT = Duration.ofHours(6);
  private final Trace trace = new Trace();
  private final VirtualTime time = new VirtualTime();
  private final JournalReplay journal = new JournalReplay();
  private final SeededRandom random;
  private final PlannerUnderTest planner;
  private final SimKafkaCluster cluster;
  private final SimHosts hosts;
  private final RollPolicy policy;
  private final List<RestartRequest> requests;
  private final boolean calm;
  private final Set<String> outcomes = new HashSet<>();
  private boolean injectsFaults;
  private boolean done;
  private String lastTraced = "";

  HostSimulation(long seed, PlannerUnderTest planner) {
    this.random = new SeededRandom(seed);
    this.planner = planner;
    FaultSelection topology;
    do {
      topology = FaultSelection.random(random, /* calm= */ true);
    } while (topology.controllers() + topology.combined() < 3);
    cluster = new SimKafkaCluster(topology, random, time, trace);
    policy = topology.policy();
    calm = random.oneIn(5);
    injectsFaults = !calm;
    hosts = new SimHosts(cluster, calm, new SeededRandom(~seed));
    requests = List.of(new RestartRequest(RestartTrigger.ROLL, "OS patch", time.now()));
    trace.append(hosts.steps + " " + cluster.partitions);
  }

  @Override
  public Trace trace() {
    return trace;
  }

  /**
   * Returns each way in which a step of this run did not succeed, such as "STOP Postponed", and
   * each reason for which the roll was blocked, such as "SharedHost".
   */
  Set<String> outcomes() {
    return outcomes;
  }

  @Override
  public void run() {
    var request = new RollRequest(time.now(), Optional.of("OS patch"), Set.of());
    journal.accept(JournalEntry.Request.of(request, RollHistory.EMPTY));
    scheduleTrouble();
    time.schedule(
        FAULT_PHASE,
        () -> {
          injectsFaults = false;
          hosts.heal();
        });
    time.schedule(random.durationMs(1_000, 60_000), () -> startRun(Resolution.RETRY));
    Instant deadline = time.now().plus(CONVERGENCE_TIMEOUT);
    while (!done) {
      HostInvariant.ROLL_CONVERGES.require(
          time.runNext(deadline), () -> cluster.nodes + " " + cluster.partitions);
    }
  }

  private void scheduleTrouble() {
    time.schedule(
        random.durationMs(1_000, 200_000),
        () -> {
          if (injectsFaults) {
            injectTrouble(random.oneOf(cluster.nodes));
            scheduleTrouble();
          }
        });
  }

  private void injectTrouble(SimNode node) {
    if (!node.isServing() || hosts.isInMaintenance(node)) {
      return;
    }
    hosts.onFault();
    switch (random.between(0, 3)) {
      case 0 -> cluster.pause(node, random.durationMs(5_000, 120_000));
      case 1 -> cluster.throttle(node, random.durationMs(20_000, 300_000));
      case 2 -> cluster.injectVoterLag(node, random.durationMs(5_000, 200_000));
      // A roll does not start a majority of controllers, so only brokers stay down.
      default -> cluster.crash(node, /* staysDown= */ !node.controller && random.oneIn(2));
    }
  }

  /** Returns the unfinished roll as a run with the current hooks sees it. */
  private UnfinishedRoll rollWithHooks() {
    UnfinishedRoll roll = journal.unfinishedRoll().orElseThrow();
    RollHistory history =
        planner.recover(
            roll.history().withSteps(hosts.steps).withHookCommands(hosts.hookCommands()));
    return new UnfinishedRoll(roll.request(), history, roll.updatedAt(), roll.halt());
  }

  private void startRun(Resolution resolution) {
    if (injectsFaults && journaled().direction().isForward()) {
      hosts.hookEdits.maybeEdit(this::rollWithHooks, hosts.layout());
    }
    RollHistory history = journal.historyFor(/* resumes= */ true, resolution, Set.of());
    new Run(planner.recover(history.withSteps(hosts.steps).withHookCommands(hosts.hookCommands())))
        .poll();
  }

  private RollHistory journaled() {
    return journal.unfinishedRoll().orElseThrow().history();
  }

  /** One roller process, which works like {@code RollLoop}. */
  private final class Run {
    private final SimObserver observer = new SimObserver(cluster, requests);
    private final Map<Integer, Instant> startTimes = new HashMap<>();
    private RollHistory history;

    Run(RollHistory history) {
      this.history = history;
    }

    void poll() {
      Map<Integer, StepResult> results = new TreeMap<>();
      for (SimNode node : cluster.nodes) {
        Steps steps = history.forNode(node.id).change().steps();
        if (steps.isRunning()) {
          hosts.poll(node, steps).ifPresent(result -> results.put(node.id, result));
        }
      }
      observe(snapshot -> advance(results, snapshot));
    }

    private void observe(Consumer<ClusterSnapshot> next) {
      if (maybeCrash()) {
        return;
      }
      SimObserver.Observation observation = observer.start(history, policy, /* mayTear= */ false);
      time.schedule(
          random.durationMs(50, 1_000),
          () -> {
            ClusterSnapshot snapshot = observation.complete();
            checkRestartsAreExplained(snapshot);
            history = planner.track(input(snapshot));
            next.accept(snapshot);
          });
    }

    /** Looks for what {@code ExternalRestartDetector} would report as another tool's roll. */
    private void checkRestartsAreExplained(ClusterSnapshot snapshot) {
      for (NodeStatus node : snapshot.nodes().values()) {
        Optional<PlatformStatus> process = node.platform().toOptional();
        if (calm && process.isPresent() && process.get().isRunning()) {
          Instant previous = startTimes.put(node.id(), process.get().since());
          boolean restarted = previous != null && !previous.equals(process.get().since());
          HostInvariant.HEALTHY_ROLL_RUNS_THROUGH.require(
              !restarted || history.forNode(node.id()).hasPendingRestart(),
              () -> "node " + node.id() + " seems restarted outside the roll");
        }
      }
    }

    private void advance(Map<Integer, StepResult> results, ClusterSnapshot snapshot) {
      results.forEach((id, result) -> apply(id, new NodeEvent.StepEnded(time.now(), result)));
      Optional<StepDecision> next = planner.nextStep(input(snapshot));
      while (next.isPresent()) {
        history = history.afterObservation(next.get().observed(), time.now());
        apply(next.get().node().nodeId(), next.get().event());
        if (maybeCrash()) {
          return;
        }
        startStep(next.get().node().nodeId());
        next = planner.nextStep(input(snapshot));
      }
      decide(snapshot);
    }

    private void apply(int nodeId, NodeEvent event) {
      if (event instanceof NodeEvent.StepEnded(_, StepResult result)
          && !(result instanceof StepResult.Succeeded)) {
        MaintenanceStep step = history.forNode(nodeId).change().steps().current();
        trace.append(time.now() + " " + step + " of node " + nodeId + " " + result.message());
        outcomes.add(step + " " + result.getClass().getSimpleName());
      }
      outcomes.add(event.getClass().getSimpleName());
      history = history.after(nodeId, event);
      save();
    }

    private void startStep(int nodeId) {
      NodeChange change = history.forNode(nodeId).change();
      if (change.steps().isRunning()) {
        hosts.start(cluster.nodes.get(nodeId), change);
      }
    }

    private void decide(ClusterSnapshot snapshot) {
      RollDecision decision = planner.decide(input(snapshot));
      traceDecision(decision);
      if (decision instanceof RollDecision.Wait wait
          && wait.reason() instanceof WaitReason.AllBlocked(List<BlockedNode> blocked)) {
        blocked.forEach(node -> outcomes.add(node.reason().getClass().getSimpleName()));
      }
      SimRoller.electPreferredLeaders(cluster, decision);
      if (decision instanceof RollDecision.Execute batch) {
        history = history.afterObservation(batch.nodes(), batch.time());
        save();
        observe(fresh -> recheckAndExecute(batch, fresh));
        return;
      }
      history = history.after(decision);
      save();
      if (decision instanceof RollDecision.Halt halt) {
        onHalt(halt);
      } else if (decision instanceof RollDecision.Done) {
        hosts.checkComplete();
        hosts.hookEdits.checkComplete(decision);
        if (!decision.otherHooks().isEmpty()) {
          outcomes.add("OtherHooks");
        }
        done = true;
      } else {
        time.schedule(random.durationMs(1_500, 9_000), this::poll);
      }
    }

    private void recheckAndExecute(RollDecision.Execute batch, ClusterSnapshot fresh) {
      if (planner.recheck(batch, input(fresh))) {
        SortedMap<Integer, NodeEvent> hooks = history.hooksBefore(batch);
        if (hooks.isEmpty()) {
          history = history.after(batch.withChecksFrom(fresh));
          save();
          journal.accept(JournalEntry.Batch.of(batch));
        }
        hooks.forEach(this::apply);
        if (maybeCrash()) {
          return;
        }
        batch.targets().keySet().forEach(this::startStep);
      }
      time.schedule(random.durationMs(500, 3_000), this::poll);
    }

    private void onHalt(RollDecision.Halt halt) {
      if (halt.reason() instanceof HaltReason.RolledBack) {
        outcomes.add("RolledBack");
        hosts.checkRolledBack();
        done = true;
        return;
      }
      HostInvariant.HEALTHY_ROLL_RUNS_THROUGH.require(!calm, halt::message);
      journal.accept(
          new JournalEntry.Outcome(time.now(), JournalEntry.Outcome.HALTED, halt.message()));
      time.schedule(
          random.durationMs(5_000, 300_000),
          () -> {
            if (!random.oneIn(3)) {
              hosts.repair();
              if (cluster.servingMask() == 0) {
                hosts.startCrashedNodes(); // Without a broker, the order of starts is unknown.
              }
              if (halt.reason() instanceof HaltReason.RollbackIncomplete) {
                hosts.startCrashedNodes();
                if (halt.reason().condition() instanceof HaltReason.ClusterDegraded) {
                  hosts.restoreNodesByHand();
                }
              }
            }
            startRun(new Resolution(true, journaled().waivable().keySet()));
          });
    }

    private boolean maybeCrash() {
      if (!injectsFaults || !random.oneIn(40)) {
        return false;
      }
      trace.append(time.now() + " roller crashed");
      hosts.onRollerCrashed();
      time.schedule(random.durationMs(2_000, 300_000), () -> startRun(Resolution.RETRY));
      return true;
    }

    private void save() {
      JournalEntry.Checkpoint.between(journaled(), history, time.now()).ifPresent(journal);
    }

    private Input input(ClusterSnapshot snapshot) {
      return new Input(snapshot, history, policy);
    }
  }

  private void traceDecision(RollDecision decision) {
    String kind =
        decision instanceof RollDecision.Wait wait
            ? wait.reason().getClass().getSimpleName()
            : decision.message();
    if (!kind.equals(lastTraced)) {
      lastTraced = kind;
      trace.append(time.now() + " " + decision.message());
    }
  }
}
