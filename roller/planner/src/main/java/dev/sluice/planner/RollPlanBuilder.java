package dev.sluice.planner;

import dev.sluice.planner.RollPlan.Limiting;
import dev.sluice.planner.RollPlan.Step;
import dev.sluice.planner.batching.BatchSolver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Builds a {@link RollPlan}, assuming that each restarted node rejoins the ISR before the next
 * step.
 */
final class RollPlanBuilder {

  private final NextStepPlanner now;
  private final RollHistory memory;
  private final RollPolicy policy;
  private final List<Step> steps = new ArrayList<>();
  private final List<BlockedNode> blocked = new ArrayList<>();

  RollPlanBuilder(NextStepPlanner now, RollHistory memory, RollPolicy policy) {
    this.now = now;
    this.memory = memory;
    this.policy = policy;
  }

  RollPlan forecast() {
    RollDecision next = now.plan();
    StageAssigner staging = now.staging();
    blocked.addAll(staging.frozen());
    blocked.addAll(staging.blocked());
    SafetyChecks safety = ahead();
    together(RollStage.NOT_RUNNING);
    alone(RollStage.NOT_READY, safety);
    staging
        .in(RollStage.RECONFIGURE)
        .forEach(server -> step(RollStage.RECONFIGURE, List.of(server)));
    alone(RollStage.CONTROLLER, safety);
    alone(RollStage.COMBINED, safety);
    alone(RollStage.ACTIVE_CONTROLLER, safety);
    brokers(safety);
    Duration estimate = steps.stream().map(Step::estimate).reduce(Duration.ZERO, Duration::plus);
    return new RollPlan(next, steps, estimate, blocked);
  }

  /** Estimates the time until the slowest of the nodes is ready. */
  static Duration estimate(List<NodeAssessment> servers, RollHistory memory, RollPolicy policy) {
    return servers.stream()
        .map(
            server ->
                memory
                    .seen(server.server())
                    .orElseGet(
                        () -> policy.durations().of(server).plus(policy.patience().steadyHold())))
        .max(Duration::compareTo)
        .orElse(Duration.ZERO);
  }

  private SafetyChecks ahead() {
    Set<Integer> back = new TreeSet<>();
    Map<Integer, NodeAssessment> servers = new HashMap<>();
    for (NodeAssessment server : now.servers()) {
      servers.put(server.server(), server);
      boolean returns =
          switch (server.condition()) {
            case NodeState.NotRunning _, NodeState.NotReady _ ->
                server.need() instanceof RequiredAction.Restart;
            case NodeState.Starting _, NodeState.CatchingUp _ -> true;
            case NodeState.Recovering(_, _, Optional<Duration> stalled) -> stalled.isEmpty();
            case NodeState.Unknown _, NodeState.Steady _ -> false;
          };
      if (returns) {
        back.add(server.server());
      }
    }
    if (back.isEmpty()) {
      return now.safety();
    }
    return new SafetyChecks(now.view(), servers, now.quorum(), policy.margin(), back);
  }

  private void together(RollStage stage) {
    List<NodeAssessment> down = now.staging().in(stage);
    List<NodeAssessment> controllers = down.stream().filter(NodeAssessment::controller).toList();
    List<NodeAssessment> brokers = down.stream().filter(server -> !server.controller()).toList();
    if (now.quorum().lost() && !controllers.isEmpty()) {
      step(stage, controllers);
    } else {
      controllers.forEach(server -> step(stage, List.of(server)));
    }
    for (int from = 0; from < brokers.size(); from += policy.maxParallel()) {
      step(stage, brokers.subList(from, Math.min(from + policy.maxParallel(), brokers.size())));
    }
  }

  private void alone(RollStage stage, SafetyChecks safety) {
    allowed(stage, safety).forEach(server -> step(stage, List.of(server)));
  }

  private void brokers(SafetyChecks safety) {
    List<NodeAssessment> allowed = allowed(RollStage.BROKER, safety);
    if (allowed.isEmpty() || safety.partitions().isEmpty()) {
      return;
    }
    PartitionSafety partitions = safety.partitions().get();
    List<Integer> ids = allowed.stream().map(NodeAssessment::server).toList();
    List<int[]> batches = BatchSolver.of(partitions.puzzle(ids, policy.maxParallel()));
    List<List<Limiting>> limiting =
        new BatchLimitAnalyzer(partitions, ids, batches, policy.maxParallel()).find();
    for (int i = 0; i < batches.size(); i++) {
      List<NodeAssessment> batch = new ArrayList<>();
      for (int node : batches.get(i)) {
        batch.add(allowed.get(node));
      }
      step(RollStage.BROKER, batch, limiting.get(i));
    }
  }

  private List<NodeAssessment> allowed(RollStage stage, SafetyChecks safety) {
    List<NodeAssessment> candidates = now.staging().in(stage);
    SortedMap<Integer, List<BlockReason>> blocks = safety.blocks(candidates);
    List<NodeAssessment> allowed = new ArrayList<>();
    for (NodeAssessment server : candidates) {
      List<BlockReason> own =
          blocks.getOrDefault(server.server(), List.of()).stream()
              .filter(block -> !policy.exempts(server.server(), block.rule()))
              .toList();
      own.forEach(block -> blocked.add(new BlockedNode(server.server(), block)));
      if (own.isEmpty()) {
        allowed.add(server);
      }
    }
    return allowed;
  }

  private void step(RollStage stage, List<NodeAssessment> servers) {
    step(stage, servers, List.of());
  }

  private void step(RollStage stage, List<NodeAssessment> servers, List<Limiting> limiting) {
    SortedMap<Integer, RequiredAction> targets = new TreeMap<>();
    for (NodeAssessment server : servers) {
      targets.put(
          server.server(),
          stage == RollStage.RECONFIGURE
              ? new RequiredAction.Reconfigure(server.operations().orElseThrow())
              : server.need());
    }
    Duration estimate =
        stage == RollStage.RECONFIGURE
            ? policy.durations().reconfiguration()
            : estimate(servers, memory, policy);
    steps.add(new Step(stage, targets, estimate, limiting));
  }
}
