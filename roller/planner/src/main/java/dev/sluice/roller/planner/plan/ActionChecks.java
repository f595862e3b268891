// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.plan;

import dev.sluice.roller.planner.classify.ClusterAssessment;
import dev.sluice.roller.planner.host.HostChecks;
import dev.sluice.roller.planner.host.HostRefusals;
import dev.sluice.roller.planner.host.NeighborSafety;
import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.PartitionSet;
import dev.sluice.roller.planner.model.RequiredAction;
import dev.sluice.roller.planner.model.RollStage;
import dev.sluice.roller.planner.pod.PodChecks;
import dev.sluice.roller.planner.pod.UncheckedPods;
import dev.sluice.roller.planner.safety.QuorumSafety;
import dev.sluice.roller.planner.safety.SafetyChecks;
import dev.sluice.roller.planner.safety.StartOrder;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.PodStatus;
import dev.sluice.roller.planner.verify.ClientChecks;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;

/**
 * Decides whether the roller may restart or update nodes now. It applies {@link SafetyChecks},
 * which bind everyone who stops a node, and adds the rules that bind only the roller.
 *
 * @param assumedReadyIds the nodes that a plan expects to have restarted or recovered by the step
 *     that it checks; empty in a roll
 */
record ActionChecks(
    ClusterAssessment cluster,
    QuorumSafety quorum,
    SafetyChecks safety,
    StageAssigner stages,
    HostChecks hostChecks,
    StartOrder startOrder,
    Set<Integer> assumedReadyIds) {

  /** Returns the checks for a later step of a plan. */
  ActionChecks assuming(SafetyChecks projectedSafety, Set<Integer> readyIds) {
    return new ActionChecks(
        cluster, quorum, projectedSafety, stages, hostChecks, startOrder, Set.copyOf(readyIds));
  }

  /** Returns why the node must not start yet, before exemptions. */
  Optional<BlockReason> checkStart(NodeAssessment node) {
    return startOrder.check(node, assumedReadyIds);
  }

  /**
   * Returns the rules that acting on each node alone, or with its host, would violate, before
   * exemptions.
   */
  List<BlockedNode> checkEach(RollStage stage, List<NodeAssessment> candidates) {
    return check(stage, hostChecks.smallestBatches(stage, candidates));
  }

  /** Returns the rules that acting on all the nodes at once would violate, before exemptions. */
  List<BlockedNode> checkBatch(RollStage stage, List<NodeAssessment> batch) {
    return check(stage, List.of(batch));
  }

  private List<BlockedNode> check(RollStage stage, List<List<NodeAssessment>> batches) {
    List<BlockedNode> violations = new ArrayList<>();
    if (stage != RollStage.RECONFIGURE) {
      violations.addAll(safety.checkStop(batches));
      batches.forEach(batch -> violations.addAll(checkHosts(stage, batch)));
    }
    if (stopsHealthyNodes(stage)) {
      violations.addAll(neighborSafety().check(batches));
      violations.addAll(checkUncheckedPods(batches));
    }

    List<NodeAssessment> candidates = new ArrayList<>();
    for (List<NodeAssessment> batch : batches) {
      for (NodeAssessment node : batch) {
        candidates.add(node);
        List<BlockReason> reasons = checkRollerRules(stage, node, batch);

        reasons.forEach(reason -> violations.add(new BlockedNode(node.nodeId(), reason)));
      }
    }
    violations.addAll(hostChecks.blockWholeHosts(stage, candidates, violations));
    return violations;
  }

  /** The unchecked pod itself may restart, for example to load a corrected Secret. */
  private List<BlockedNode> checkUncheckedPods(List<List<NodeAssessment>> batches) {
    List<BlockedNode> blocked = new ArrayList<>();
    SortedMap<Integer, BlockReason> doubts =
        new UncheckedPods(cluster.nodes(), cluster.history()).findDoubts(cluster.policy());
    if (!doubts.isEmpty()) {
      BlockReason reason = doubts.firstEntry().getValue();
      batches.stream()
          .flatMap(List::stream)
          .filter(node -> !doubts.containsKey(node.nodeId()))
          .forEach(node -> blocked.add(new BlockedNode(node.nodeId(), reason)));
    }
    return blocked;
  }

  NeighborSafety neighborSafety() {
    return new NeighborSafety(cluster.groups(), cluster.nodesById(), safety);
  }

  private boolean stopsHealthyNodes(RollStage stage) {
    return stage.stopsHealthyNodes() && cluster.history().direction().isForward();
  }

  /** Returns what the hosts of a batch show against its restart, before exemptions. */
  List<BlockedNode> checkHosts(RollStage stage, List<NodeAssessment> batch) {
    if (batch.stream().allMatch(node -> node.checks().host().isEmpty())) {
      return List.of();
    }
    var refusals = new HostRefusals(cluster.groups(), cluster.nodes());
    SortedMap<Integer, RequiredAction> restarts = hostChecks.restarts(stage, batch);
    List<BlockedNode> blocked = new ArrayList<>();
    for (NodeAssessment node : batch) {
      // The steps of a restart that has begun are checked one by one.
      if (!node.isChanging()) {
        refusals
            .checkRestart(
                node, Objects.requireNonNull(restarts.get(node.nodeId())), stopsHealthyNodes(stage))
            .ifPresent(reason -> blocked.add(new BlockedNode(node.nodeId(), reason)));
      }
    }
    return blocked;
  }

  private List<BlockReason> checkRollerRules(
      RollStage stage, NodeAssessment node, List<NodeAssessment> batch) {
    List<BlockReason> reasons = new ArrayList<>();
    checkLockHeld(node).ifPresent(reasons::add);
    if (stage == RollStage.ACTIVE_CONTROLLER && node.isController()) {
      checkOtherControllersDone(batch).ifPresent(reasons::add);
    }
    if (stage != RollStage.RECONFIGURE) {
      checkPlatform(node).ifPresent(reasons::add);
      checkMetadataLog(node).ifPresent(reasons::add);
      checkStart(node).ifPresent(reasons::add);
    }
    if (stage.stopsHealthyNodes() && !cluster.policy().continueWithNodesDown()) {
      PodChecks.checkMissingPods(node, cluster.nodes(), assumedReadyIds).ifPresent(reasons::add);
    }
    // A broken node makes these checks fail, and they must not block a node that joins its repair.
    if (hostChecks.isCandidate(stage, node.nodeId())) {
      checkVerifiable(node).ifPresent(reasons::add);
      checkPassedLeaders(node).ifPresent(reasons::add);
    }
    return reasons;
  }

  /**
   * Keeps a change from spreading while a leader that has passed it lacks followers that are up.
   */
  private Optional<BlockReason> checkPassedLeaders(NodeAssessment node) {
    if (!node.isReady()
        || CandidateFilter.isBroken(node)
        || !cluster.history().direction().isForward()) {
      return Optional.empty();
    }
    for (NodeAssessment leader : cluster.nodes()) {
      boolean lacksFollowers =
          leader.hasLostFollowersSincePassing()
              && !assumedReadyIds.containsAll(leader.followers().awaitedIds());
      if (leader.nodeId() != node.nodeId() && lacksFollowers) {
        return Optional.of(
            new BlockReason.LeaderLostFollowers(leader.nodeId(), leader.followers()));
      }
    }
    return Optional.empty();
  }

  private Optional<BlockReason> checkLockHeld(NodeAssessment node) {
    // The lock is stored in Kafka, so it may be unavailable until the nodes that are down start.
    if (node.isConfirmedDown()) {
      return Optional.empty();
    }
    return cluster.snapshot().obstacles().lockFailure().map(BlockReason.LockNotHeld::new);
  }

  /** The active controller restarts after the other controllers, so that one election is enough. */
  private Optional<BlockReason> checkOtherControllersDone(List<NodeAssessment> batch) {
    // The controller became active after the steps of its batch began. Let that restart finish,
    // because the other nodes are waiting for it.
    if (batch.stream().anyMatch(node -> node.change().steps().awaitsBatch())) {
      return Optional.empty();
    }
    List<NodeAssessment> pending = new ArrayList<>(stages.candidatesFor(RollStage.CONTROLLER));
    pending.addAll(stages.candidatesFor(RollStage.COMBINED));
    pending.removeIf(
        node -> !node.isController()); // A broker can be in those stages with its host.
    pending.removeIf(node -> assumedReadyIds.contains(node.nodeId()));
    // A cordon can last for hours, and its drain may be waiting for the roll to prove a revision.
    pending.removeIf(node -> node.pod().flatMap(PodStatus::noAvailableNode).isPresent());
    // A controller that must follow a lower pod cannot go first if that pod is the active one.
    pending.removeIf(node -> PodChecks.checkClaimOrder(node, assumedReadyIds).isPresent());
    // Nor can a controller that waits for an unchecked pod, which may be the active one.
    for (BlockedNode waiting : checkUncheckedPods(List.of(pending))) {
      pending.removeIf(node -> node.nodeId() == waiting.nodeId());
    }
    if (pending.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(new BlockReason.OtherControllersPending(NodeAssessment.ids(pending)));
  }

  /**
   * Blocks a restart that the platform would reject, or that would erase the only copy of a log.
   */
  private Optional<BlockReason> checkPlatform(NodeAssessment node) {
    if (cluster.policy().verify().ephemeralStorage()
        && node.isActive()
        && holdsOnlyCopy(node.nodeId())) {
      return Optional.of(new BlockReason.OnlyCopy());
    }
    Optional<String> forbiddenReason = node.platform().flatMap(PlatformStatus::forbiddenReason);
    return PodChecks.checkRestart(node)
        .or(() -> PodChecks.checkClaimOrder(node, assumedReadyIds))
        .or(() -> forbiddenReason.map(BlockReason.ForbiddenByPlatform::new));
  }

  /** Returns whether the node is the only voter, or the only in-sync replica of a partition. */
  private boolean holdsOnlyCopy(int nodeId) {
    if (quorum.isOnlyVoter(nodeId)) {
      return true;
    }
    PartitionTable table = cluster.snapshot().knownPartitions();
    PartitionSet unreplicated =
        PartitionSet.of(table, partition -> partition.isLedBy(nodeId) && partition.isrSize() == 1);
    return !unreplicated.isEmpty();
  }

  /**
   * Blocks the start of a controller while a majority of the controllers is down. If they have lost
   * their logs, they can elect a leader with an empty log, which erases the cluster's metadata.
   */
  private Optional<BlockReason> checkMetadataLog(NodeAssessment node) {
    // If this roll has stopped the controller, the roll has recorded its storage, and the storage
    // check detects a lost log.
    if (node.change().pending().isPresent()) {
      return Optional.empty();
    }
    if (node.isController() && node.isConfirmedDown() && quorum.hasMajorityDown()) {
      return Optional.of(new BlockReason.MetadataLogUnknown());
    }
    return Optional.empty();
  }

  /**
   * Blocks the change of a healthy node while its checks do not work. If a check fails before the
   * change, its failure afterward would say nothing about the change.
   */
  private Optional<BlockReason> checkVerifiable(NodeAssessment node) {
    boolean alreadyChanged =
        node.needsRepair()
            || node.change().startedDuringHook()
            || cluster.history().forNode(node.nodeId()).hasPendingUpdate();
    if (alreadyChanged || !node.state().isServing() || !cluster.history().direction().isForward()) {
      return Optional.empty();
    }
    if (node.checks().listeners() instanceof Observed.Missing<?>(String reason)) {
      return Optional.of(new BlockReason.Unverifiable("its listeners cannot be listed: " + reason));
    }
    if (node.checks().storage() instanceof Observed.Missing<?>(String reason)) {
      return Optional.of(new BlockReason.Unverifiable("its storage cannot be read: " + reason));
    }
    if (node.checks().remoteReads() instanceof Observed.Missing<?>(String reason)) {
      return Optional.of(
          new BlockReason.Unverifiable("its remote storage cannot be read: " + reason));
    }
    if (assumesRecovery()) {
      return Optional.empty(); // The canary and the hook may fail only until that node is back.
    }
    Optional<String> canaryFailure =
        ClientChecks.findCanaryFailure(cluster.snapshot())
            .or(() -> ClientChecks.findNoisyCanary(node.checks()));
    if (canaryFailure.isPresent()) {
      return Optional.of(new BlockReason.Unverifiable(canaryFailure.get()));
    }
    return findHookFailure().map(BlockReason.Unverifiable::new);
  }

  private boolean assumesRecovery() {
    return cluster.nodes().stream()
        .anyMatch(node -> !node.isReady() && assumedReadyIds.contains(node.nodeId()));
  }

  /** Describes a failure of the verify hook on any node that has no pending change. */
  private Optional<String> findHookFailure() {
    for (NodeAssessment node : cluster.nodes()) {
      Optional<String> failure = node.checks().hookFailure();
      if (failure.isPresent() && node.change().pending().isEmpty()) {
        return Optional.of(
            "the verify hook already fails for node " + node.nodeId() + ": " + failure.get());
      }
    }
    return Optional.empty();
  }
}
