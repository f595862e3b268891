package dev.sluice.planner.safety;

import dev.sluice.planner.model.BlockReason;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.NodeState;
import dev.sluice.planner.model.RecoveryEvidence;
import dev.sluice.planner.observe.Observed;
import dev.sluice.planner.observe.Observed.Known;
import dev.sluice.planner.observe.Observed.Missing;
import dev.sluice.planner.observe.QuorumStatus;
import dev.sluice.planner.observe.QuorumStatus.Replica;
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
   * stays in office for a few more seconds, but cannot commit anything.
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
      return Optional.empty();
    }
    return switch (quorum) {
      case Missing<QuorumStatus>(String reason) ->
          Optional.of(new BlockReason.QuorumUnknown(reason));
      case Known<QuorumStatus>(QuorumStatus status, _) when status.leader().isEmpty() ->
          Optional.of(new BlockReason.QuorumLost());
      case Known<QuorumStatus>(QuorumStatus status, _) ->
          node.isController() ? checkMajority(status, node, batch) : Optional.empty();
    };
  }

  /**
   * Checks the static voter set that a controller loads when it restarts. The old and the new set
   * are in use side by side during the roll, so their majorities must overlap, as they do if they
   * differ by one voter (Ongaro, "Consensus: Bridging Theory and Practice", section 4.1).
   */
  Optional<BlockReason> checkVoterChange(Set<Integer> desired, Set<Integer> batch) {
    if (!(quorum instanceof Known<QuorumStatus>(QuorumStatus status, _))
        || status.leader().isEmpty()
        || status.voters().stream()
            .anyMatch(voter -> !voter.directoryId().equals(QuorumStatus.NO_DIRECTORY_ID))) {
      return Optional.empty(); // A dynamic quorum (KIP-853) ignores the setting.
    }
    List<Integer> current = status.voters().stream().map(Replica::id).sorted().toList();
    List<Integer> added = desired.stream().filter(id -> !current.contains(id)).toList();
    long changes = added.size() + current.stream().filter(id -> !desired.contains(id)).count();
    long remaining =
        desired.stream().filter(id -> !batch.contains(id) && status.isCaughtUp(id)).count();
    boolean safe =
        changes == 0
            || (changes == 1
                && added.stream().allMatch(status::isCaughtUp)
                && remaining > desired.size() / 2);
    return safe
        ? Optional.empty()
        : Optional.of(
            new BlockReason.UnsafeVoterChange(current, desired.stream().sorted().toList()));
  }

  /** Returns whether the node is a voter in a quorum too small to stay available without it. */
  boolean losesQuorumOnRestart(NodeAssessment node) {
    return node.isController()
        && quorum instanceof Known<QuorumStatus>(QuorumStatus status, _)
        && status.voters().size() <= 2
        && findVoter(status, node.nodeId()).isPresent();
  }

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
          && !hasReplacedDirectory(status, voter)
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

  private static long leaderTimeMs(QuorumStatus status) {
    return status.voters().stream()
        .filter(voter -> status.leader().isPresent() && voter.id() == status.leader().getAsInt())
        .mapToLong(Replica::lastCaughtUpTimeMs)
        .findFirst()
        .orElse(QuorumStatus.UNKNOWN_TIMESTAMP);
  }

  /**
   * A combined node can vote while its broker is in log recovery. Only its metrics show that it is
   * alive, because a frozen process has recovery threads too.
   */
  private boolean canVote(int nodeId) {
    NodeAssessment node = nodes.get(nodeId);
    return node != null
        && (node.state().isServing()
            || node.state() instanceof NodeState.Recovering(RecoveryEvidence.Metrics _, _));
  }

  private static Optional<Replica> findVoter(QuorumStatus status, int nodeId) {
    return status.voters().stream()
        .filter(voter -> voter.id() == nodeId && !hasReplacedDirectory(status, voter))
        .findFirst();
  }

  /**
   * A node that fetches with a different directory ID has lost the voter's log and is only an
   * observer.
   */
  private static boolean hasReplacedDirectory(QuorumStatus status, Replica voter) {
    return !voter.directoryId().equals(QuorumStatus.NO_DIRECTORY_ID)
        && status.observers().stream()
            .anyMatch(
                observer ->
                    observer.id() == voter.id()
                        && !observer.directoryId().equals(QuorumStatus.NO_DIRECTORY_ID)
                        && !observer.directoryId().equals(voter.directoryId()));
  }

  /** Returns whether the node holds the only copy of the cluster's metadata that counts. */
  public boolean isOnlyVoter(int nodeId) {
    return quorum instanceof Known<QuorumStatus>(QuorumStatus status, _)
        && status.voters().stream().allMatch(voter -> voter.id() == nodeId);
  }

  /**
   * Returns whether no leader is known, and the controllers that do not serve could elect one by
   * themselves.
   */
  public boolean hasMajorityDown() {
    List<NodeAssessment> voters =
        nodes.values().stream()
            .filter(node -> node.isController() && mayBeVoter(node.nodeId()))
            .toList();
    return (leader().isEmpty() || lacksMajority())
        && voters.stream().filter(node -> !canVote(node.nodeId())).count() > voters.size() / 2;
  }
}
