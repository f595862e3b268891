// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.safety;

import dev.sluice.roller.planner.change.Change;
import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.BlockReason.BestCopyFirst;
import dev.sluice.roller.planner.model.BlockReason.BestCopyFirst.Obstacle;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.model.PartitionSet;
import dev.sluice.roller.planner.model.SafetyRule;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.Observed.Missing;
import dev.sluice.roller.planner.snapshot.PartitionCursor;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Decides whether a broker may start. If a partition without a leader allows unclean elections,
 * Kafka elects the first replica that comes back (PartitionChangeBuilder.electAnyLeader), and the
 * other replicas then delete the records that the new leader lacks. So the broker with the
 * {@linkplain PartitionCursor#bestCopyIds best copy} starts first, and the other brokers start only
 * once the partition has a leader again.
 *
 * <p>The rule spares pods, which Kubernetes starts whether or not the roll agrees. It also spares a
 * controller that the quorum needs, because no partition gets a leader without a quorum.
 *
 * <p>The methods that take {@code startedIds} assume that those brokers have started, and lead what
 * they can. Only a plan makes such an assumption.
 */
public final class StartOrder {

  private final ClusterSnapshot snapshot;
  private final Map<Integer, NodeAssessment> nodes;
  private final QuorumSafety quorum;
  private final RollPolicy policy;
  private final boolean replacesPods;

  /** The partitions at risk. Those with the same placement impose the same order. */
  private final Map<Placement, Tally> leaderless = new LinkedHashMap<>();

  /**
   * Where the copies of a partition are.
   *
   * @param bestCopyIds empty if Kafka does not tell
   */
  private record Placement(Set<Integer> replicaIds, Set<Integer> bestCopyIds) {}

  private static final class Tally {
    final List<String> names = new ArrayList<>();
    int count;
  }

  public StartOrder(
      ClusterSnapshot snapshot,
      List<MaintenanceStep> steps,
      Map<Integer, NodeAssessment> nodes,
      QuorumSafety quorum,
      RollPolicy policy) {
    this.snapshot = snapshot;
    this.nodes = nodes;
    this.quorum = quorum;
    this.policy = policy;
    this.replacesPods = steps.contains(MaintenanceStep.REPLACE_POD);
    if (snapshot.knownPartitions().allowsUncleanElections()) {
      snapshot.knownPartitions().forEach(this::addIfLeaderless);
    }
  }

  private void addIfLeaderless(PartitionCursor partition) {
    if (!partition.allowsUncleanElection() || partition.replicaCount() == 1) {
      return;
    }
    // A broker that has crashed stays the leader until its session times out
    // (ReplicationControlManager.maybeFenceOneStaleBroker), and the election follows then.
    if (!partition.isOffline() && partition.isr().stream().anyMatch(this::mayServe)) {
      return;
    }
    var placement =
        new Placement(Set.copyOf(partition.replicas()), Set.copyOf(partition.bestCopyIds()));
    Tally tally = leaderless.computeIfAbsent(placement, _ -> new Tally());
    if (++tally.count <= PartitionSet.MAX_NAMES) {
      tally.names.add(partition.name());
    }
  }

  /** Of a broker that the roll cannot observe, Kafka's metadata is all that is known. */
  private boolean mayServe(int brokerId) {
    NodeAssessment node = nodes.get(brokerId);
    return node == null || node.servesRequests();
  }

  /** Returns the rule that a start or restart of the node would violate, before exemptions. */
  public Optional<BlockReason> check(NodeAssessment node, Set<Integer> startedIds) {
    if (!node.isBroker() || replacesPods || node.pod().isPresent() || quorum.needs(node)) {
      return Optional.empty();
    }
    return checkKnownPartitions(node, startedIds).or(() -> checkUnknownPartitions(node));
  }

  private Optional<BlockReason> checkKnownPartitions(NodeAssessment node, Set<Integer> startedIds) {
    int brokerId = node.nodeId();
    List<Placement> hosted = findLeaderlessOn(brokerId, startedIds);
    List<Placement> unknown = filter(hosted, placement -> placement.bestCopyIds().isEmpty());
    if (!unknown.isEmpty()) {
      return block(Obstacle.UNKNOWN, unknown);
    }
    List<Placement> doubtful =
        filter(hosted, placement -> placement.bestCopyIds().stream().allMatch(this::mayBeEmpty));
    if (!doubtful.isEmpty()) {
      return block(Obstacle.MAY_BE_EMPTY, doubtful);
    }
    List<Placement> awaited = filter(hosted, placement -> !hasIntactBestCopy(brokerId, placement));
    if (awaited.isEmpty()) {
      return Optional.empty();
    }
    return block(findObstacle(node, awaited, startedIds), awaited);
  }

  private Obstacle findObstacle(
      NodeAssessment node, List<Placement> awaited, Set<Integer> startedIds) {
    if (waitsForItself(node.nodeId(), startedIds)) {
      return Obstacle.OPPOSITE_ORDERS;
    }
    for (Placement placement : awaited) {
      if (placement.bestCopyIds().stream().noneMatch(id -> isExpectedToStart(id, node))) {
        return Obstacle.CANNOT_BE_STARTED;
      }
    }
    return Obstacle.NOT_BACK_YET;
  }

  /** Returns whether the brokers that must start first must in turn wait for this broker. */
  private boolean waitsForItself(int brokerId, Set<Integer> startedIds) {
    Set<Integer> awaitedIds = new HashSet<>();
    List<Integer> toVisit = new ArrayList<>(List.of(brokerId));
    while (!toVisit.isEmpty()) {
      int id = toVisit.removeLast();
      for (Placement placement : findLeaderlessOn(id, startedIds)) {
        if (!hasIntactBestCopy(id, placement)) {
          placement.bestCopyIds().stream().filter(awaitedIds::add).forEach(toVisit::add);
        }
      }
    }
    return awaitedIds.contains(brokerId);
  }

  /**
   * Blocks a stopped broker that may have a leaderless partition which the observation lacks.
   * {@link SafetyChecks} does the same for a running broker.
   */
  private Optional<BlockReason> checkUnknownPartitions(NodeAssessment node) {
    if (!(node.state() instanceof NodeState.NotRunning) || !anotherBrokerMayBeAhead(node)) {
      return Optional.empty();
    }
    if (node.change().expectsDowntime() && onlySluiceIsLockedOut(node)) {
      return Optional.empty();
    }
    if (snapshot.partitions() instanceof Missing<PartitionTable>(String reason)) {
      return Optional.of(new BlockReason.StartOrderUnknown(reason));
    }
    List<String> missingAcls = snapshot.knownPartitions().visibility().missingAcls();
    if (missingAcls.isEmpty() || policy.isExempt(node.nodeId(), SafetyRule.VISIBILITY)) {
      return Optional.empty();
    }
    return Optional.of(
        new BlockReason.IncompleteVisibility("missing ACLs: " + String.join("; ", missingAcls)));
  }

  /**
   * Returns whether Kafka rejects Sluice, as when its login has expired, while every broker runs
   * that the roll has not stopped. The node may then start although the partitions cannot be
   * described: they could spare the node when the roll stopped it, and their other brokers still
   * run.
   */
  private boolean onlySluiceIsLockedOut(NodeAssessment stopped) {
    for (NodeAssessment other : nodes.values()) {
      boolean runs =
          other.platform().filter(PlatformStatus::isRunning).isPresent() && !other.fenced();
      boolean stoppedTogether =
          other.nodeId() == stopped.nodeId() || other.change().expectsDowntime();
      if (other.isBroker() && !runs && !stoppedTogether) {
        return false;
      }
    }
    return !snapshot.obstacles().permanentErrors().isEmpty();
  }

  /**
   * Returns false if the cluster has no other broker, or if the roll has stopped all brokers
   * together. No broker is then left that could take writes, or describe the partitions.
   */
  private boolean anotherBrokerMayBeAhead(NodeAssessment node) {
    for (NodeAssessment other : nodes.values()) {
      boolean stoppedTogether = node.change().expectsDowntime() && other.change().expectsDowntime();
      if (other.isBroker() && other.nodeId() != node.nodeId() && !stoppedTogether) {
        return true;
      }
    }
    return !snapshot.obstacles().unmanagedNodes().isEmpty();
  }

  private List<Placement> findLeaderlessOn(int brokerId, Set<Integer> startedIds) {
    List<Placement> found = new ArrayList<>();
    for (Placement placement : leaderless.keySet()) {
      if (placement.replicaIds().contains(brokerId)
          && Collections.disjoint(placement.replicaIds(), startedIds)) {
        found.add(placement);
      }
    }
    return found;
  }

  private boolean hasIntactBestCopy(int brokerId, Placement placement) {
    return placement.bestCopyIds().contains(brokerId) && !mayBeEmpty(brokerId);
  }

  private boolean mayBeEmpty(int brokerId) {
    NodeAssessment node = nodes.get(brokerId);
    boolean lostStorage =
        node != null && node.change().pending().filter(Change::hasLostStorage).isPresent();
    return lostStorage || policy.verify().ephemeralStorage();
  }

  /** Returns whether the broker is on its way back, or the roll is going to start it. */
  private boolean isExpectedToStart(int brokerId, NodeAssessment waiting) {
    NodeAssessment node = nodes.get(brokerId);
    if (node == null || node.state() instanceof NodeState.Unknown) {
      return false;
    }
    // The roll begins no other batch until the restart that it has begun is over.
    boolean rollWillStartIt = node.selected() && node.needsRestart() && !waiting.isChanging();
    return isStarting(node) || node.isChanging() || rollWillStartIt;
  }

  /** Returns whether the node has been started, and has yet to become ready. */
  public static boolean isStarting(NodeAssessment node) {
    return node.state() instanceof NodeState.Starting
        || node.state() instanceof NodeState.Recovering
        || node.state() instanceof NodeState.CatchingUp;
  }

  private Optional<BlockReason> block(Obstacle obstacle, List<Placement> placements) {
    SortedSet<Integer> bestCopyIds = new TreeSet<>();
    Set<String> names = new HashSet<>();
    int count = 0;
    for (Placement placement : placements) {
      Tally tally = Objects.requireNonNull(leaderless.get(placement));
      bestCopyIds.addAll(placement.bestCopyIds());
      tally.names.stream().limit(PartitionSet.MAX_NAMES - names.size()).forEach(names::add);
      count += tally.count;
    }
    var partitions = new PartitionSet(names, count);
    return Optional.of(new BestCopyFirst(obstacle, List.copyOf(bestCopyIds), partitions));
  }

  private static List<Placement> filter(List<Placement> placements, Predicate<Placement> filter) {
    return placements.stream().filter(filter).toList();
  }
}
