package dev.sluice.planner;

import dev.sluice.planner.snapshot.Observed;
import dev.sluice.planner.snapshot.Observed.Known;
import dev.sluice.planner.snapshot.Observed.Missing;
import dev.sluice.planner.snapshot.QuorumStatus;
import dev.sluice.planner.snapshot.QuorumStatus.Replica;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedSet;
import java.util.TreeSet;

/** Checks that a restart leaves the metadata quorum with a majority of caught-up voters. */
final class QuorumSafety {

  private final Observed<QuorumStatus> quorum;
  private final Map<Integer, NodeAssessment> servers;

  QuorumSafety(Observed<QuorumStatus> quorum, Map<Integer, NodeAssessment> servers) {
    this.quorum = quorum;
    this.servers = servers;
  }

  /**
   * Returns whether the quorum is known to be lost: either every controller reports no leader, or
   * every controller is confirmed down. A failed observation alone is not enough.
   */
  boolean lost() {
    return quorum instanceof Known<QuorumStatus>(QuorumStatus seen, _)
        ? seen.leader().isEmpty()
        : noneServes();
  }

  /** Returns whether the quorum could not be described. It may still be healthy. */
  boolean unseen() {
    return quorum instanceof Missing<QuorumStatus>;
  }

  /** Returns whether every controller responded and reported no leader. */
  boolean lostByAllAccounts() {
    return lost() && quorum instanceof Known<QuorumStatus>;
  }

  private boolean noneServes() {
    List<NodeAssessment> controllers =
        servers.values().stream().filter(NodeAssessment::controller).toList();
    return !controllers.isEmpty() && controllers.stream().allMatch(NodeAssessment::positivelyAway);
  }

  /** Returns the active controller, if known. */
  OptionalInt leader() {
    return quorum instanceof Known<QuorumStatus>(QuorumStatus seen, _)
        ? seen.leader()
        : OptionalInt.empty();
  }

  /** Returns true if the controller is a voter or the quorum is unknown. */
  boolean votes(int server) {
    return !(quorum instanceof Known<QuorumStatus>(QuorumStatus seen, _))
        || voter(seen, server).isPresent();
  }

  /** Returns the reason why a running node cannot be restarted now, if any. */
  Optional<BlockReason> block(NodeAssessment server) {
    if (lost() && server.controller() && server.positivelyAway()) {
      return Optional.empty();
    }
    return switch (quorum) {
      case Missing<QuorumStatus>(String why) -> Optional.of(new BlockReason.QuorumUnknown(why));
      case Known<QuorumStatus>(QuorumStatus seen, _) when seen.leader().isEmpty() ->
          Optional.of(new BlockReason.QuorumLost());
      case Known<QuorumStatus>(QuorumStatus seen, _) ->
          server.controller() ? majority(seen, server) : Optional.empty();
    };
  }

  /** Returns whether the node is a voter in a quorum too small to stay available without it. */
  boolean interrupts(NodeAssessment server) {
    return server.controller()
        && quorum instanceof Known<QuorumStatus>(QuorumStatus seen, _)
        && seen.voters().size() <= 2
        && voter(seen, server.server()).isPresent();
  }

  private Optional<BlockReason> majority(QuorumStatus seen, NodeAssessment server) {
    Optional<Replica> voter = voter(seen, server.server());
    if (voter.isEmpty() || (server.positivelyAway() && !recent(seen, voter.get()))) {
      return Optional.empty(); // The node does not contribute to the majority.
    }
    SortedSet<Integer> left = caughtUp(seen);
    List<Integer> before = List.copyOf(left);
    left.remove(server.server());
    int voters = seen.voters().size();
    boolean enough =
        switch (voters) {
          case 1 -> true; // The outage is unavoidable and is reported as a warning.
          case 2 -> left.size() == 1; // The other voter has all committed records.
          default -> left.size() >= voters / 2 + 1;
        };
    return enough ? Optional.empty() : Optional.of(new BlockReason.QuorumTooThin(before, voters));
  }

  /** Returns the healthy voters that are within the fetch timeout of the leader. */
  private SortedSet<Integer> caughtUp(QuorumStatus seen) {
    SortedSet<Integer> caughtUp = new TreeSet<>();
    for (Replica voter : seen.voters()) {
      if (recent(seen, voter) && !elsewhere(seen, voter) && isWell(voter.id())) {
        caughtUp.add(voter.id());
      }
    }
    return caughtUp;
  }

  private static boolean recent(QuorumStatus seen, Replica voter) {
    long leading = leaderTime(seen);
    return leading != QuorumStatus.NEVER
        && voter.caughtUpAt() != QuorumStatus.NEVER
        && leading - voter.caughtUpAt() <= seen.fetchTimeout().toMillis();
  }

  private static long leaderTime(QuorumStatus seen) {
    return seen.voters().stream()
        .filter(voter -> seen.leader().isPresent() && voter.id() == seen.leader().getAsInt())
        .mapToLong(Replica::caughtUpAt)
        .findFirst()
        .orElse(QuorumStatus.NEVER);
  }

  /** A combined node can vote while its broker is in log recovery. */
  private boolean isWell(int server) {
    NodeAssessment known = servers.get(server);
    return known != null
        && (known.condition().counts() || known.condition() instanceof NodeState.Recovering);
  }

  private static Optional<Replica> voter(QuorumStatus seen, int server) {
    return seen.voters().stream()
        .filter(voter -> voter.id() == server && !elsewhere(seen, voter))
        .findFirst();
  }

  /**
   * A node that fetches with a different directory ID has lost the voter's log and is only an
   * observer.
   */
  private static boolean elsewhere(QuorumStatus seen, Replica voter) {
    return !voter.directory().equals(QuorumStatus.ANY_DIRECTORY)
        && seen.observers().stream()
            .anyMatch(
                observer ->
                    observer.id() == voter.id()
                        && !observer.directory().equals(QuorumStatus.ANY_DIRECTORY)
                        && !observer.directory().equals(voter.directory()));
  }
}
