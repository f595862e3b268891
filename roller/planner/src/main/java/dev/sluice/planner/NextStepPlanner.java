package dev.sluice.planner;

import dev.sluice.planner.NodeAssessment.Awaited;
import dev.sluice.planner.batching.BatchSolver;
import dev.sluice.planner.snapshot.ClusterSnapshot;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/** Makes one decision from one cluster snapshot. Instances are not reused. */
final class NextStepPlanner {

  private final ClusterSnapshot view;
  private final RollHistory memory;
  private final RollPolicy policy;
  private final List<NodeAssessment> servers;
  private final QuorumSafety quorum;
  private final SafetyChecks safety;
  private final StageAssigner staging;
  private final ConfigChecks configChecks;
  private final List<BlockedNode> blocked = new ArrayList<>();

  NextStepPlanner(ClusterSnapshot seen, RollHistory memory, RollPolicy policy) {
    this.view = fresh(seen, memory, policy);
    this.memory = memory;
    this.policy = policy;
    this.servers = new NodeClassifier(view, memory, policy).assess();
    Map<Integer, NodeAssessment> byId = new HashMap<>();
    servers.forEach(server -> byId.put(server.server(), server));
    this.quorum = new QuorumSafety(view.quorum(), byId);
    this.safety = new SafetyChecks(view, byId, quorum, policy.margin(), Set.of());
    this.staging = new StageAssigner(view.now(), servers, memory, policy, quorum);
    this.configChecks = new ConfigChecks(servers, view.estimatedChanges(), policy);
  }

  /** Discards observations that are too old or that predate the last action. */
  private static ClusterSnapshot fresh(
      ClusterSnapshot seen, RollHistory memory, RollPolicy policy) {
    Instant young = seen.now().minus(policy.patience().readingAgeMax());
    Instant oldest =
        memory
            .lastActed()
            .map(acted -> acted.plusNanos(1))
            .filter(acted -> acted.isAfter(young))
            .orElse(young);
    return seen.withFactsNotBefore(oldest);
  }

  ClusterSnapshot view() {
    return view;
  }

  List<NodeAssessment> servers() {
    return servers;
  }

  StageAssigner staging() {
    return staging;
  }

  SafetyChecks safety() {
    return safety;
  }

  QuorumSafety quorum() {
    return quorum;
  }

  boolean looksAtPartitions() {
    return staging.restartsBrokers() || !awaited().isEmpty();
  }

  RollDecision plan() {
    Optional<HaltReason> halt = new HaltDetector(view.now(), servers, memory, policy).first();
    if (halt.isPresent()) {
      return halt(halt.get());
    }
    List<NodeAssessment> awaited = awaited();
    if (!awaited.isEmpty()) {
      return hold(new WaitReason.AwaitingReturn(awaited));
    }
    Optional<HaltReason> rejected = configChecks.beforeAction();
    if (rejected.isPresent()) {
      return halt(rejected.get());
    }
    if (staging.nothingToDo()) {
      return configChecks
          .beforeCompletion()
          .map(this::halt)
          .orElseGet(() -> new RollDecision.Done(view.now(), servers, staging.frozen()));
    }
    if (view.anotherRoll().isPresent()) {
      return hold(new WaitReason.AnotherRoll(view.anotherRoll().get()));
    }
    // Do not begin a roll that cannot finish, but start stopped nodes first: that is always safe.
    if (staging.in(RollStage.NOT_RUNNING).isEmpty() && !aclsBlockingBrokers().isEmpty()) {
      return haltForMissingAcls();
    }
    return act().map(this::inWindow).orElseGet(this::nothingAllowed);
  }

  private List<String> aclsBlockingBrokers() {
    boolean exempt =
        staging.brokersToStop().stream()
            .allMatch(broker -> policy.exempts(broker.server(), SafetyRule.VISIBILITY));
    return exempt
        ? List.of()
        : safety
            .partitions()
            .map(known -> known.read().visibility().missingAcls())
            .orElse(List.of());
  }

  private RollDecision haltForMissingAcls() {
    Set<String> acls = new TreeSet<>(view.missingAcls());
    acls.addAll(aclsBlockingBrokers());
    return halt(new HaltReason.MissingAcls(List.copyOf(acls)));
  }

  List<BlockedNode> recheck(RollDecision.Act act) {
    List<NodeAssessment> candidates =
        staging.in(act.stage()).stream()
            .filter(server -> act.targets().containsKey(server.server()))
            .filter(server -> hasPlannedOperations(server, act))
            .toList();
    List<BlockedNode> objections = new ArrayList<>();
    boolean rejected = configChecks.beforeAction().isPresent();
    for (int id : act.targets().keySet()) {
      if (rejected || candidates.stream().noneMatch(server -> server.server() == id)) {
        objections.add(new BlockedNode(id, new BlockReason.SomethingElseNow(act.stage())));
      }
    }
    if (!objections.isEmpty() || act.stage() == RollStage.RECONFIGURE) {
      return objections;
    }
    List<NodeAssessment> allowed = allowed(act.stage(), candidates, new ArrayList<>());
    boolean together =
        act.stage() != RollStage.BROKER || brokers(allowed).size() == act.targets().size();
    if (allowed.size() == candidates.size() && !together) {
      blocked.add(new BlockedNode(act.targets().firstKey(), new BlockReason.NotTogether()));
    }
    return List.copyOf(blocked);
  }

  private static boolean hasPlannedOperations(NodeAssessment node, RollDecision.Act act) {
    return !(act.need(node.server()) instanceof RequiredAction.Reconfigure(var planned))
        || node.operations().equals(Optional.of(planned));
  }

  private List<NodeAssessment> awaited() {
    return servers.stream().filter(server -> server.awaited() == Awaited.YES).toList();
  }

  /**
   * Returns the action of the first stage that has a safe one. A blocked stage does not delay later
   * stages.
   */
  private Optional<RollDecision> act() {
    blocked.addAll(staging.blocked());
    for (RollStage stage : RollStage.values()) {
      Optional<RollDecision> act = act(stage, staging.in(stage));
      if (act.isPresent()) {
        return act;
      }
    }
    return Optional.empty();
  }

  private Optional<RollDecision> act(RollStage stage, List<NodeAssessment> candidates) {
    if (candidates.isEmpty()) {
      return Optional.empty();
    }
    if (stage == RollStage.RECONFIGURE) {
      NodeAssessment first = candidates.getFirst();
      RequiredAction change = new RequiredAction.Reconfigure(first.operations().orElseThrow());
      return Optional.of(act(stage, new TreeMap<>(Map.of(first.server(), change)), List.of()));
    }
    List<BlockedNode> exempted = new ArrayList<>();
    List<NodeAssessment> allowed = allowed(stage, candidates, exempted);
    if (allowed.isEmpty()) {
      return Optional.empty();
    }
    SortedMap<Integer, RequiredAction> targets = new TreeMap<>();
    batch(stage, allowed).forEach(server -> targets.put(server.server(), server.need()));
    exempted.removeIf(skipped -> !targets.containsKey(skipped.server()));
    return Optional.of(act(stage, targets, exempted));
  }

  private List<NodeAssessment> allowed(
      RollStage stage, List<NodeAssessment> candidates, List<BlockedNode> exempted) {
    SortedMap<Integer, List<BlockReason>> blocks = safety.blocks(candidates);
    List<NodeAssessment> allowed = new ArrayList<>();
    for (NodeAssessment server : candidates) {
      List<BlockReason> own = new ArrayList<>(blocks.getOrDefault(server.server(), List.of()));
      if (stage == RollStage.ACTIVE_CONTROLLER) {
        otherControllers().ifPresent(own::add);
      }
      if (stage == RollStage.NOT_READY && !(server.condition() instanceof NodeState.NotReady)) {
        // Only an exemption puts the node in this stage, so record its use.
        own.add(StageAssigner.blockOf(server));
      }
      boolean free = true;
      for (BlockReason block : own) {
        boolean exempt = policy.exempts(server.server(), block.rule());
        (exempt ? exempted : blocked).add(new BlockedNode(server.server(), block));
        free &= exempt;
      }
      if (free) {
        allowed.add(server);
      }
    }
    return allowed;
  }

  private Optional<BlockReason> otherControllers() {
    List<Integer> others = new ArrayList<>();
    staging.in(RollStage.CONTROLLER).forEach(server -> others.add(server.server()));
    staging.in(RollStage.COMBINED).forEach(server -> others.add(server.server()));
    return others.isEmpty()
        ? Optional.empty()
        : Optional.of(new BlockReason.ActiveGoesLast(others));
  }

  private List<NodeAssessment> batch(RollStage stage, List<NodeAssessment> allowed) {
    return switch (stage) {
      case NOT_RUNNING -> startBatch(allowed);
      case NOT_READY ->
          quorum.lostByAllAccounts() ? votersOfNoQuorum(allowed) : List.of(allowed.getFirst());
      case BROKER -> brokers(allowed);
      case RECONFIGURE, CONTROLLER, COMBINED, ACTIVE_CONTROLLER -> List.of(allowed.getFirst());
    };
  }

  private List<NodeAssessment> startBatch(List<NodeAssessment> allowed) {
    if (!allowed.getFirst().controller()) {
      return allowed.subList(0, Math.min(policy.maxParallel(), allowed.size()));
    }
    return quorum.lost() || quorum.unseen()
        ? votersOfNoQuorum(allowed)
        : List.of(allowed.getFirst());
  }

  /**
   * Selects all voters, because one alone may not restore the quorum and there is no quorum to
   * lose.
   */
  private List<NodeAssessment> votersOfNoQuorum(List<NodeAssessment> allowed) {
    List<NodeAssessment> voters =
        allowed.stream()
            .filter(server -> server.controller() && quorum.votes(server.server()))
            .toList();
    return voters.isEmpty() ? List.of(allowed.getFirst()) : voters;
  }

  private List<NodeAssessment> brokers(List<NodeAssessment> allowed) {
    Optional<PartitionSafety> partitions = safety.partitions();
    if (allowed.isEmpty()) {
      return allowed;
    }
    if (partitions.isEmpty()) {
      return List.of(allowed.getFirst()); // Each of these brokers has an exemption.
    }
    List<Integer> ids = allowed.stream().map(NodeAssessment::server).toList();
    int[] first = BatchSolver.of(partitions.get().puzzle(ids, policy.maxParallel())).getFirst();
    List<NodeAssessment> batch = new ArrayList<>();
    for (int node : first) {
      batch.add(allowed.get(node));
    }
    return batch;
  }

  private RollDecision act(
      RollStage stage, SortedMap<Integer, RequiredAction> targets, List<BlockedNode> exempted) {
    List<AvailabilityWarning> notices =
        stage == RollStage.RECONFIGURE ? List.of() : notices(targets.keySet());
    return new RollDecision.Act(view.now(), servers, stage, targets, notices, exempted, blocked);
  }

  private List<AvailabilityWarning> notices(Set<Integer> targets) {
    List<AvailabilityWarning> notices = new ArrayList<>();
    List<NodeAssessment> acted =
        servers.stream().filter(server -> targets.contains(server.server())).toList();
    Duration about = RollPlanBuilder.estimate(acted, memory, policy);
    if (acted.stream().anyMatch(quorum::interrupts)) {
      notices.add(new AvailabilityWarning.NoQuorum(about));
    }
    safety
        .partitions()
        .ifPresent(
            known -> {
              var none = known.withNoneToSpare(targets);
              if (none.count() > 0) {
                notices.add(new AvailabilityWarning.Unavailable(none.named(), none.count(), about));
              }
              if (known.marginReduced() > 0) {
                notices.add(
                    new AvailabilityWarning.MarginReduced(known.marginReduced(), policy.margin()));
              }
            });
    return notices;
  }

  private RollDecision inWindow(RollDecision act) {
    List<MaintenanceWindow> windows = policy.windows();
    if (MaintenanceWindow.permits(windows, view.now())) {
      return act;
    }
    Instant opening =
        windows.stream()
            .map(window -> window.nextOpening(view.now()))
            .min(Instant::compareTo)
            .orElseThrow();
    return hold(new WaitReason.OutOfWindow(opening));
  }

  private RollDecision nothingAllowed() {
    if (!view.missingAcls().isEmpty() || !aclsBlockingBrokers().isEmpty()) {
      return haltForMissingAcls();
    }
    Optional<Instant> since = memory.blockedSince();
    Duration waited = Duration.between(since.orElse(view.now()), view.now());
    return waited.compareTo(policy.patience().holdMax()) >= 0
        ? halt(new HaltReason.NothingMoved(waited, blocked))
        : hold(new WaitReason.EverythingBlocked(blocked));
  }

  private RollDecision hold(WaitReason why) {
    return new RollDecision.Hold(view.now(), servers, why);
  }

  private RollDecision halt(HaltReason why) {
    return new RollDecision.Halt(view.now(), servers, why);
  }
}
