// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.safety;

import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.model.RecoveryEvidence;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.Observed.Known;
import dev.sluice.roller.planner.snapshot.Observed.Missing;
import dev.sluice.roller.planner.snapshot.QuorumStatus;
import dev.sluice.roller.planner.snapshot.QuorumStatus.Replica;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/** Checks that a restart leaves the metadata quorum with a majority of caught-up voters. */
public final class QuorumSafety {

  private final Observed<QuorumStatus> quorum;
  private final Map<Integer, NodeAssessment> nodes;

  public QuorumSafety(Observed<QuorumStatus> quorum, Map<Integer, NodeAssessment> nodes) {
    this.quorum = quorum;
    this.nodes = nodes;
  }

  /**
   * Returns whether the quorum is known to be lost: either every controller reports no leader, or
   * every controller is confirmed down. A failed observation alone is not enough.
   */
  public boolean isLost() {
    return quorum instanceof Known<QuorumStatus>(QuorumStatus status, _)
        ? status.leader().isEmpty()
        : allControllersDown();
  }

  /** Returns whether the quorum could not be described. It may still be healthy. */
  public boolean isUnknown() {
    return quorum instanceof Missing<QuorumStatus>;
  }

  /**
   * Returns whether fewer than a majority of the voters are caught up. The leader of such a quorum
   * cannot commit anything. It resigns after 1.5 fetch timeouts
   * (LeaderState.timeUntilCheckQuorumExpires), but on Kafka 3.6 it stays in office.
   */
  public boolean lacksMajority() {
    return quorum instanceof Known<QuorumStatus>(QuorumStatus status, _)
        && caughtUpVoters(status).size() <= status.voters().size() / 2;
  }

  /** Returns whether every controller responded and reported no leader. */
  public boolean isConfirmedLeaderless() {
    return isLost() && quorum instanceof Known<QuorumStatus>;
  }

  private boolean allControllersDown() {
    List<NodeAssessment> controllers =
        nodes.values().stream().filter(NodeAssessment::isController).toList();
    return !controllers.isEmpty() && controllers.stream().allMatch(NodeAssessment::isConfirmedDown);
  }

  /** Returns the active controller, if known. */
  public OptionalInt leader() {
    return quorum instanceof Known<QuorumStatus>(QuorumStatus status, _)
        ? status.leader()
        : OptionalInt.empty();
  }

  /** Returns true if the controller is a voter or the quorum is unknown. */
  public boolean mayBeVoter(int nodeId) {
    return !(quorum instanceof Known<QuorumStatus>(QuorumStatus status, _))
        || findVoter(status, nodeId).isPresent();
  }

  /** Returns the reason why a running node cannot stop now as part of the batch, if any. */
  Optional<BlockReason> checkRestart(NodeAssessment node, Set<Integer> batch) {
    if (isLost() && node.isController() && node.isConfirmedDown()) {
      return Optional.empty(); // There is no quorum to lose, and the restart may restore it.
    }
    if (quorum instanceof Missing<QuorumStatus>(String reason)) {
      return Optional.of(new BlockReason.QuorumUnknown(reason));
    }
    QuorumStatus status = quorum.toOptional().orElseThrow();
    if (status.leader().isEmpty()) {
      return Optional.of(new BlockReason.QuorumLost());
    }
    return node.isController() ? checkMajority(status, node, batch) : Optional.empty();
  }

  /**
   * Checks the static voter set that a controller loads when it restarts. The old and the new set
   * are in use side by side during the roll, so their majorities must overlap, as they do if they
   * differ by one voter (Ongaro, "Consensus: Bridging Theory and Practice", section 4.1).
   */
  Optional<BlockReason> checkVoterChange(Set<Integer> desired, Set<Integer> batch) {
    if (leader().isEmpty()) {
      return Optional.empty(); // checkRestart handles a quorum that is lost or unknown.
    }
    QuorumStatus status = quorum.toOptional().orElseThrow();
    if (status.voters().stream().anyMatch(QuorumSafety::hasDirectoryId)) {
      return Optional.empty(); // A dynamic quorum (KIP-853) ignores the setting.
    }
    List<Integer> current = status.voters().stream().map(Replica::id).sorted().toList();
    List<Integer> added = desired.stream().filter(id -> !current.contains(id)).toList();
    List<Integer> removed = current.stream().filter(id -> !desired.contains(id)).toList();
    int changedVoters = added.size() + removed.size();
    if (changedVoters == 0) {
      return Optional.empty();
    }
    long remaining =
        desired.stream().filter(id -> !batch.contains(id) && status.isCaughtUp(id)).count();
    boolean keepsNewMajority = remaining > desired.size() / 2;
    boolean addedVoterIsCaughtUp = added.stream().allMatch(status::isCaughtUp);
    if (changedVoters == 1 && addedVoterIsCaughtUp && keepsNewMajority) {
      return Optional.empty();
    }
    List<Integer> sortedDesired = desired.stream().sorted().toList();
    return Optional.of(new BlockReason.UnsafeVoterChange(current, sortedDesired));
  }

  /** Returns whether the node is a voter in a quorum too small to stay available without it. */
  boolean losesQuorumOnRestart(NodeAssessment node) {
    return node.isController()
        && quorum instanceof Known<QuorumStatus>(QuorumStatus status, _)
        && status.voters().size() <= 2
        && findVoter(status, node.nodeId()).isPresent();
  }

  /** Returns the voters among the nodes if even a healthy quorum could not spare them together. */
  public List<Integer> findVotersNeverSpared(List<Integer> nodeIds) {
    if (!(quorum instanceof Known<QuorumStatus>(QuorumStatus status, _))) {
      return List.of();
    }
    List<Integer> voterIds =
        nodeIds.stream().filter(id -> findVoter(status, id).isPresent()).toList();
    int voterCount = status.voters().size();
    boolean keepsMajority = voterCount - voterIds.size() > voterCount / 2;
    // One voter may always stop. If that costs a small quorum its majority, the roll announces it.
    return voterIds.size() <= 1 || keepsMajority ? List.of() : voterIds;
  }

  /** Blocks a voter unless a majority of the voters stays caught up without its batch. */
  private Optional<BlockReason> checkMajority(
      QuorumStatus status, NodeAssessment node, Set<Integer> batch) {
    Optional<Replica> voter = findVoter(status, node.nodeId());
    if (voter.isEmpty() || (node.isConfirmedDown() && !isWithinFetchTimeout(status, voter.get()))) {
      return Optional.empty(); // The node does not contribute to the majority.
    }
    SortedSet<Integer> remaining = caughtUpVoters(status);
    List<Integer> caughtUp = List.copyOf(remaining);
    remaining.removeAll(batch);
    int voterCount = status.voters().size();
    boolean safe =
        switch (voterCount) {
          case 1 -> true; // The outage is unavoidable and is reported as a warning.
          case 2 -> remaining.size() == 1; // The other voter has all committed records.
          default -> remaining.size() >= voterCount / 2 + 1;
        };
    return safe
        ? Optional.empty()
        : Optional.of(new BlockReason.InsufficientVoters(caughtUp, voterCount));
  }

  /** Returns the healthy voters that are within the fetch timeout of the leader. */
  private SortedSet<Integer> caughtUpVoters(QuorumStatus status) {
    SortedSet<Integer> caughtUp = new TreeSet<>();
    for (Replica voter : status.voters()) {
      if (isWithinFetchTimeout(status, voter)
          && !status.hasReplacedDirectory(voter)
          && canVote(voter.id())) {
        caughtUp.add(voter.id());
      }
    }
    return caughtUp;
  }

  private static boolean isWithinFetchTimeout(QuorumStatus status, Replica voter) {
    long leaderTimeMs = leaderTimeMs(status);
    return leaderTimeMs != QuorumStatus.UNKNOWN_TIMESTAMP
        && voter.lastCaughtUpTimeMs() != QuorumStatus.UNKNOWN_TIMESTAMP
        && leaderTimeMs - voter.lastCaughtUpTimeMs() <= status.fetchTimeout().toMillis();
  }

  /**
   * Returns the current time by the leader's clock: a leader is always caught up with itself
   * (RaftUtil.toReplicaState).
   */
  private static long leaderTimeMs(QuorumStatus status) {
    if (status.leader().isEmpty()) {
      return QuorumStatus.UNKNOWN_TIMESTAMP;
    }
    Optional<Replica> leader = status.voter(status.leader().getAsInt());
    return leader.map(Replica::lastCaughtUpTimeMs).orElse(QuorumStatus.UNKNOWN_TIMESTAMP);
  }

  /**
   * Returns whether a controller is healthy enough to count toward the majority. A combined node
   * votes during its broker's log recovery (KafkaRaftServer.startup), but counts only if its
   * metrics show the recovery. Recovery threads are not enough, because a frozen process has them
   * too.
   */
  private boolean canVote(int nodeId) {
    NodeAssessment node = nodes.get(nodeId);
    return node != null
        && (node.state().isServing()
            || node.state() instanceof NodeState.Recovering(RecoveryEvidence.Metrics _, _));
  }

  /** Returns the node's entry among the voters, unless the node has lost that voter's directory. */
  private static Optional<Replica> findVoter(QuorumStatus status, int nodeId) {
    return status.voters().stream()
        .filter(voter -> voter.id() == nodeId && !status.hasReplacedDirectory(voter))
        .findFirst();
  }

  private static boolean hasDirectoryId(Replica replica) {
    return !replica.directoryId().equals(QuorumStatus.NO_DIRECTORY_ID);
  }

  /** Returns whether the quorum is known to have no voter other than this node. */
  public boolean isOnlyVoter(int nodeId) {
    return quorum instanceof Known<QuorumStatus>(QuorumStatus status, _)
        && status.voters().stream().allMatch(voter -> voter.id() == nodeId);
  }

  /**
   * Returns whether the quorum is not known to work, and most voters do not serve. Once started,
   * those voters could elect a leader without any voter that has stayed up.
   */
  public boolean hasMajorityDown() {
    if (leader().isPresent() && !lacksMajority()) {
      return false;
    }
    List<Integer> voterIds = possibleVoterIds();
    return voterIds.stream().filter(id -> !canVote(id)).count() > voterIds.size() / 2;
  }

  /** Returns whether the node may be a voter without which the quorum has no majority. */
  boolean needs(NodeAssessment node) {
    if (!node.isController() || !mayBeVoter(node.nodeId())) {
      return false;
    }
    if (leader().isPresent()) {
      return lacksMajority();
    }
    if (isLost()) {
      return true;
    }
    // If a majority serves, the quorum has probably only missed this observation.
    List<Integer> voterIds = possibleVoterIds();
    return voterIds.stream().filter(this::canVote).count() <= voterIds.size() / 2;
  }

  private List<Integer> possibleVoterIds() {
    return nodes.values().stream()
        .filter(node -> node.isController() && mayBeVoter(node.nodeId()))
        .map(NodeAssessment::nodeId)
        .toList();
  }
}
