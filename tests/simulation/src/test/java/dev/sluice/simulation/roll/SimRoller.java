package dev.sluice.simulation.roll;

import dev.sluice.planner.Planner;
import dev.sluice.planner.history.RollHistory;
import dev.sluice.planner.model.BlockReason;
import dev.sluice.planner.model.BlockedNode;
import dev.sluice.planner.model.HaltReason;
import dev.sluice.planner.model.RequiredAction;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.model.SafetyRule;
import dev.sluice.planner.policy.Exemption;
import dev.sluice.planner.policy.RollPolicy;
import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.VirtualTime;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Simulates the roll loop, which may crash between any two steps. After a crash, it recovers its
 * history from the journaled actions and halts.
 */
final class SimRoller {

  private final SimKafkaCluster cluster;
  private final PlannerUnderTest planner;
  private final RollInvariantChecker checker;
  private final Consumer<RollDecision> onDecision;
  private final SeededRandom random;
  private final VirtualTime time;
  private RollHistory history = RollHistory.EMPTY;
  private RollHistory journal = RollHistory.EMPTY;
  private RollPolicy policy;
  private boolean crashesEnabled;
  private boolean finalRoll;
  private int epoch;
  private boolean done;
  private int droppedDecisions;
  private String lastTraceMessage = "";

  SimRoller(
      SimKafkaCluster cluster,
      PlannerUnderTest planner,
      RollInvariantChecker checker,
      Consumer<RollDecision> onDecision) {
    this.cluster = cluster;
    this.planner = planner;
    this.checker = checker;
    this.onDecision = onDecision;
    this.random = cluster.random;
    this.time = cluster.time;
    this.policy = cluster.faults.policy();
    this.crashesEnabled = cluster.faults.rollerCrashes();
  }

  void forbidOutages() {
    policy = policy.withOutagesForbidden();
  }

  void start() {
    cluster.configs.ifPresent(model -> policy = model.randomRequest(policy));
    observe(epoch);
  }

  /** Returns whether the last decision completed the roll. */
  boolean isDone() {
    return done;
  }

  /** Returns the number of decisions that failed their recheck. */
  int droppedDecisions() {
    return droppedDecisions;
  }

  /** Starts a new roll with an empty history and disables roller crashes. */
  void startFinalRoll() {
    crashesEnabled = false;
    finalRoll = true;
    cluster.configs.ifPresent(model -> policy = model.finalRequest(policy));
    history = RollHistory.EMPTY.withManagedConfigs(journal.managedConfigs());
    journal = history;
    done = false;
    checker.reset();
    int newEpoch = ++epoch;
    time.schedule(Duration.ofSeconds(1), () -> observe(newEpoch));
  }

  private void observe(int expectedEpoch) {
    if (expectedEpoch != epoch || maybeCrash()) {
      return;
    }
    SimObserver observer = SimObserver.start(cluster);
    time.schedule(random.durationMs(50, 2_000), () -> decide(expectedEpoch, observer));
  }

  private void decide(int expectedEpoch, SimObserver observer) {
    if (expectedEpoch != epoch || maybeCrash()) {
      return;
    }
    RollDecision decision = planner.decide(observer.complete(history, policy), history, policy);
    checker.afterDecision(decision);
    if (cluster.faults.recheckEnabled() && decision instanceof RollDecision.Execute action) {
      time.schedule(random.durationMs(20, 1_500), () -> recheck(expectedEpoch, action));
    } else {
      applyDecision(expectedEpoch, decision);
    }
  }

  /** Drops the decision without recording it if a new observation blocks it. */
  private void recheck(int expectedEpoch, RollDecision.Execute action) {
    if (expectedEpoch != epoch || maybeCrash()) {
      return;
    }
    if (Planner.recheck(
            action, SimObserver.start(cluster).complete(history, policy), history, policy)
        .isEmpty()) {
      applyDecision(expectedEpoch, action);
    } else {
      cluster.trace.append(time.now() + " dropped: " + action.message());
      droppedDecisions++;
      time.schedule(random.durationMs(1_500, 9_000), () -> observe(expectedEpoch));
    }
  }

  private void applyDecision(int expectedEpoch, RollDecision decision) {
    history = history.after(decision);
    if (decision instanceof RollDecision.Execute || decision instanceof RollDecision.Halt) {
      journal = journal.after(decision);
    }
    journal = journal.withManagedConfigs(history.managedConfigs());
    onDecision.accept(decision);
    trace(decision);
    done = decision instanceof RollDecision.Done;
    if (maybeCrash()) {
      return;
    }
    switch (decision) {
      case RollDecision.Execute action ->
          time.schedule(random.durationMs(20, 1_000), () -> execute(expectedEpoch, action));
      case RollDecision.Wait _ ->
          time.schedule(random.durationMs(1_500, 9_000), () -> observe(expectedEpoch));
      case RollDecision.Done _ ->
          time.schedule(random.durationMs(5_000, 30_000), () -> observe(expectedEpoch));
      case RollDecision.Halt halt ->
          time.schedule(
              random.durationMs(30_000, 200_000),
              () -> resumeAfterHalt(expectedEpoch, halt.reason()));
    }
  }

  private void execute(int expectedEpoch, RollDecision.Execute action) {
    if (expectedEpoch != epoch) {
      return;
    }
    checker.beforeAction(action, policy.forbidOutages());
    cluster.configs.ifPresent(model -> model.onAction(action, policy));
    action
        .targets()
        .forEach((id, requiredAction) -> executeOnNode(cluster.nodes.get(id), requiredAction));
    if (!maybeCrash()) {
      time.schedule(random.durationMs(500, 3_000), () -> observe(expectedEpoch));
    }
  }

  private void executeOnNode(SimNode node, RequiredAction requiredAction) {
    switch (requiredAction) {
      case RequiredAction.Restart _ -> {
        node.pendingConfigUpdate &= node.rejectsConfigUpdates;
        cluster.restart(node);
      }
      case RequiredAction.Reconfigure _ -> node.pendingConfigUpdate &= node.rejectsConfigUpdates;
      case RequiredAction.None _, RequiredAction.Undetermined _ ->
          throw new IllegalStateException("Action is not executable: " + requiredAction);
    }
  }

  /**
   * Simulates an operator who starts a new roll. The operator exempts unhealthy nodes that are
   * blocked as eligible leaders or because no broker is serving, accepts forbidden outages, removes
   * an unmanaged node and corrects rejected credentials.
   */
  private void resumeAfterHalt(int expectedEpoch, HaltReason reason) {
    if (expectedEpoch != epoch) {
      return;
    }
    if (reason instanceof HaltReason.BlockedTimeout(_, List<BlockedNode> blocked)) {
      Set<Exemption> exemptions = new HashSet<>(policy.exemptions());
      blocked.stream()
          .filter(blockedNode -> requiresExemption(blockedNode.reason()))
          .filter(blockedNode -> cluster.nodes.get(blockedNode.nodeId()).state != SimNode.State.UP)
          .forEach(
              blockedNode ->
                  exemptions.add(new Exemption(blockedNode.nodeId(), blockedNode.reason().rule())));
      policy = withExemptions(policy, exemptions);
    }
    if (reason instanceof HaltReason.OutageForbidden(List<BlockedNode> blocked)) {
      Set<Exemption> exemptions = new HashSet<>(policy.exemptions());
      blocked.forEach(node -> exemptions.add(new Exemption(node.nodeId(), SafetyRule.OUTAGE)));
      policy = withExemptions(policy, exemptions);
    }
    cluster.hasUnmanagedNode &= !(reason instanceof HaltReason.UnmanagedNodes);
    cluster.rejectsCredentials &= !(reason instanceof HaltReason.PermanentErrors);
    if (!finalRoll) {
      cluster.configs.ifPresent(model -> policy = model.randomRequest(policy));
    }
    history = RollHistory.EMPTY.withManagedConfigs(journal.managedConfigs());
    journal = history;
    checker.reset();
    observe(expectedEpoch);
  }

  private boolean requiresExemption(BlockReason reason) {
    return reason instanceof BlockReason.EligibleLeaderReplica
        || (cluster.servingMask() == 0
            && (reason instanceof BlockReason.PartitionsUnknown
                || reason instanceof BlockReason.ReassignmentInProgress));
  }

  private boolean maybeCrash() {
    if (!crashesEnabled || !random.oneIn(40)) {
      return false;
    }
    cluster.trace.append(time.now() + " roller crashed");
    int newEpoch = ++epoch;
    time.schedule(
        random.durationMs(2_000, 40_000),
        () -> {
          history = journal;
          observe(newEpoch);
        });
    return true;
  }

  private void trace(RollDecision decision) {
    String message =
        decision instanceof RollDecision.Wait wait
            ? wait.reason().getClass().getSimpleName()
            : decision.message();
    if (!message.equals(lastTraceMessage)) {
      lastTraceMessage = message;
      cluster.trace.append(time.now() + " " + message);
    }
  }

  private static RollPolicy withExemptions(RollPolicy policy, Set<Exemption> exemptions) {
    return new RollPolicy(
        policy.timeouts(),
        policy.maxParallel(),
        policy.minIsrMargin(),
        policy.maxRestarts(),
        policy.maxReconfigurations(),
        policy.continueWithNodesDown(),
        policy.forbidOutages(),
        policy.skippedNodes(),
        exemptions,
        policy.maintenanceWindows(),
        policy.estimates(),
        policy.configApprovals());
  }
}
