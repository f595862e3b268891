package dev.sluice.planner;

import dev.sluice.planner.config.ConfigOperation;
import dev.sluice.planner.config.ConfigUpdateMode;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Assigns the nodes that require an action to the stages of a roll. */
final class StageAssigner {

  private final Instant now;
  private final RollHistory memory;
  private final RollPolicy policy;
  private final QuorumSafety quorum;
  private final Optional<NodeAssessment> uncheckedBroker;
  private final Map<RollStage, List<NodeAssessment>> candidates = new EnumMap<>(RollStage.class);
  private final List<BlockedNode> blocked = new ArrayList<>();
  private final List<BlockedNode> frozen = new ArrayList<>();

  StageAssigner(
      Instant now,
      List<NodeAssessment> servers,
      RollHistory memory,
      RollPolicy policy,
      QuorumSafety quorum) {
    this.now = now;
    this.memory = memory;
    this.policy = policy;
    this.quorum = quorum;
    this.uncheckedBroker =
        servers.stream()
            .filter(node -> node.broker() && node.configuration().isEmpty())
            .findFirst();
    servers.forEach(this::stage);
    candidates
        .values()
        .forEach(
            list ->
                list.sort(
                    Comparator.comparingInt(StageAssigner::weight)
                        .thenComparingInt(NodeAssessment::server)));
  }

  /** Returns the nodes of a stage whose own state allows the action. */
  List<NodeAssessment> in(RollStage stage) {
    return candidates.getOrDefault(stage, List.of());
  }

  /** Returns the nodes whose own state blocks their required action. */
  List<BlockedNode> blocked() {
    return blocked;
  }

  List<BlockedNode> frozen() {
    return frozen;
  }

  boolean nothingToDo() {
    return candidates.isEmpty() && blocked.isEmpty();
  }

  /**
   * Returns whether a running broker is a candidate for a restart, regardless of the safety checks.
   */
  boolean restartsBrokers() {
    return !brokersToStop().isEmpty();
  }

  /** Returns the running brokers that are candidates for a restart. */
  List<NodeAssessment> brokersToStop() {
    return candidates.entrySet().stream()
        .filter(
            each ->
                each.getKey() != RollStage.RECONFIGURE && each.getKey() != RollStage.NOT_RUNNING)
        .flatMap(each -> each.getValue().stream())
        .filter(NodeAssessment::broker)
        .toList();
  }

  private void stage(NodeAssessment server) {
    boolean changes = changesWhileRunning(server);
    if (server.need() instanceof RequiredAction.Nothing && !changes) {
      return;
    }
    if (policy.frozen().contains(server.server())) {
      frozen.add(new BlockedNode(server.server(), new BlockReason.Frozen()));
      return;
    }
    if (changes) {
      stageChange(server);
    }
    switch (server.need()) {
      case RequiredAction.Restart _ -> stageRestart(server);
      case RequiredAction.Undetermined(String why) ->
          block(server, new BlockReason.NeedUnknown(why));
      case RequiredAction.Reconfigure _ when !changes -> stageChange(server);
      case RequiredAction.Reconfigure _, RequiredAction.Nothing _ -> {}
    }
  }

  private boolean changesWhileRunning(NodeAssessment server) {
    List<ConfigOperation> operations = server.operations().orElse(List.of());
    return !operations.isEmpty()
        && server.condition().counts()
        && memory.of(server.server()).reconfigurations() < policy.maxReconfigurations();
  }

  private void stageChange(NodeAssessment server) {
    Optional<Instant> changed = memory.of(server.server()).reconfiguredAt();
    Duration settles = policy.patience().changeSettles();
    if (!server.condition().counts()) {
      block(server, blockOf(server));
    } else if (changed.isPresent() && now.isBefore(changed.get().plus(settles))) {
      block(server, new BlockReason.ChangeUnderWay());
    } else if (uncheckedBroker.isPresent()
        && server.operations().orElseThrow().stream()
            .anyMatch(operation -> operation.scope() == ConfigUpdateMode.CLUSTER_WIDE)) {
      block(
          server,
          new BlockReason.ConfigUnknown(
              uncheckedBroker.get().server(), "a cluster-wide change affects every broker"));
    } else {
      add(RollStage.RECONFIGURE, server);
    }
  }

  private void stageRestart(NodeAssessment server) {
    switch (server.condition()) {
      case NodeState.NotRunning _ -> add(RollStage.NOT_RUNNING, server);
      case NodeState.NotReady _ -> add(RollStage.NOT_READY, server);
      case NodeState.Steady _ -> add(steadyStage(server), server);
      case NodeState.Unknown _,
          NodeState.Starting _,
          NodeState.Recovering _,
          NodeState.CatchingUp _ -> {
        BlockReason block = blockOf(server);
        if (policy.exempts(server.server(), block.rule())) {
          add(RollStage.NOT_READY, server);
        } else {
          block(server, block);
        }
      }
    }
  }

  static BlockReason blockOf(NodeAssessment server) {
    return new BlockReason.InCondition(server.condition());
  }

  private RollStage steadyStage(NodeAssessment server) {
    if (!server.controller()) {
      return RollStage.BROKER;
    }
    if (quorum.leader().isPresent() && quorum.leader().getAsInt() == server.server()) {
      return RollStage.ACTIVE_CONTROLLER;
    }
    return server.broker() ? RollStage.COMBINED : RollStage.CONTROLLER;
  }

  private void add(RollStage stage, NodeAssessment server) {
    candidates.computeIfAbsent(stage, _ -> new ArrayList<>()).add(server);
  }

  private void block(NodeAssessment server, BlockReason why) {
    blocked.add(new BlockedNode(server.server(), why));
  }

  /** Orders the nodes of a stage: dedicated controllers, combined nodes, then brokers. */
  private static int weight(NodeAssessment server) {
    if (!server.controller()) {
      return 2;
    }
    return server.broker() ? 1 : 0;
  }
}
