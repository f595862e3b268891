// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.verify;

import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.snapshot.AccessReport;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.ConnectionFailure;
import dev.sluice.roller.planner.snapshot.ListenerProperty;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.QuorumStatus;
import dev.sluice.roller.planner.snapshot.ReplicaLag;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * Compares the failure of a changed node with its <em>controls</em>: the nodes outside the batch.
 * If a control fails in the same way, the failure is no evidence against the change. That withholds
 * the blame, and with it a rollback, but never lets the node pass.
 *
 * <p>Each method describes what the failures have in common, or returns empty if the node is alone
 * with its failure.
 */
public record Controls(NodeStatus node, ClusterSnapshot snapshot, RollHistory history) {

  /** Compares the connections that Sluice opens with its own settings. */
  Optional<String> compareOwnLogin() {
    if (node.isFenced()) {
      return Optional.empty(); // Kafka cannot use the node either.
    }
    return compareConnections("Sluice's login", "Sluice's connection", AccessReport::sluice);
  }

  /** Compares the connections that Sluice opens with the settings of one canary. */
  public Optional<String> compareCanaryLogin(String canaryName) {
    return compareConnections(
        "the login of the canary " + canaryName,
        "the connection of the canary " + canaryName,
        report -> report.canary(canaryName));
  }

  private Optional<String> compareConnections(
      String login,
      String connection,
      Function<AccessReport, Optional<ConnectionFailure>> failureIn) {
    Optional<ConnectionFailure> own = failureIn.apply(node.checks().access());
    if (own.isEmpty()) {
      return Optional.empty();
    }
    boolean isLogin = own.get().kind() == ConnectionFailure.Kind.LOGIN;
    Set<Integer> controlIds = new TreeSet<>();
    for (NodeStatus control : controls()) {
      Optional<ConnectionFailure> other = failureIn.apply(control.checks().access());
      boolean failsAlike = other.isPresent() && other.get().kind() == own.get().kind();
      // A node that is down fails every connection. A rejected login shows that the node is up.
      if (failsAlike && (isLogin || isSeenByKafka(control))) {
        controlIds.add(control.id());
      }
    }
    if (controlIds.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        "%s fails %s (%s)"
            .formatted(isLogin ? login : connection, atNodeAnd(controlIds), own.get().detail()));
  }

  private boolean isSeenByKafka(NodeStatus control) {
    Optional<QuorumStatus> quorum = snapshot.quorum().toOptional();
    return control.isUnfenced() || (quorum.isPresent() && quorum.get().isCaughtUp(control.id()));
  }

  /**
   * Compares the tests of the listeners, some of which need Sluice's certificate or login.
   *
   * @param lost the first property that each failing listener of the node has lost
   */
  Optional<String> compareListeners(List<ListenerProperty> lost) {
    Set<Integer> controlIds = new TreeSet<>();
    for (NodeStatus control : controls()) {
      if (control.checks().access().listeners().containsAll(lost)) {
        controlIds.add(control.id());
      }
    }
    if (lost.isEmpty() || controlIds.isEmpty()) {
      return Optional.empty();
    }
    List<String> names = lost.stream().map(ListenerProperty::listener).toList();
    return Optional.of(
        "Sluice's login or connection to the listener %s fails %s"
            .formatted(String.join(" and ", names), atNodeAnd(controlIds)));
  }

  /**
   * Compares how the followers fare with the leaders that the node lags behind. If there is one
   * leader that only the node cannot follow, the node has a fault of its own.
   *
   * @param cutoff a follower that has not fetched since this time counts as stopped
   */
  Optional<String> compareReplication(Collection<Integer> leaderIds, Instant cutoff) {
    Set<Integer> suspectIds = new TreeSet<>();
    Set<Integer> controlIds = new TreeSet<>();
    for (int leaderId : leaderIds) {
      Pace pace = paceOf(node.id(), leaderId, cutoff);
      if (pace == Pace.FOLLOWS) {
        continue;
      }
      List<Integer> alikeIds = new ArrayList<>();
      for (NodeStatus control : controls()) {
        boolean isUp = snapshot.servesAllItsLogs(control.id());
        if (isUp && paceOf(control.id(), leaderId, cutoff) == pace) {
          alikeIds.add(control.id());
        }
      }
      if (alikeIds.isEmpty()) {
        return Optional.empty();
      }
      suspectIds.add(leaderId);
      controlIds.addAll(alikeIds);
    }
    if (suspectIds.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        "%s may be at fault: node %d cannot follow %s, and nor can %s outside its batch"
            .formatted(
                PlannerMessageFormat.nodes(suspectIds),
                node.id(),
                suspectIds.size() == 1 ? "that leader" : "those leaders",
                PlannerMessageFormat.nodes(controlIds)));
  }

  private enum Pace {
    /** The follower is in sync or catches up, or nothing is known against it. */
    FOLLOWS,
    FALLS_BEHIND,
    STOPPED
  }

  private Pace paceOf(int followerId, int leaderId, Instant cutoff) {
    NodeStatus leader = snapshot.nodes().get(leaderId);
    ReplicaLag lag = leader == null ? null : leader.checks().followerLag().get(followerId);
    if (lag == null) {
      return Pace.FOLLOWS;
    }
    if (!lag.hasFetchedAfter(cutoff)) {
      return Pace.STOPPED;
    }
    return lag.isShrinking() ? Pace.FOLLOWS : Pace.FALLS_BEHIND;
  }

  private List<NodeStatus> controls() {
    List<NodeStatus> controls = new ArrayList<>();
    for (NodeStatus other : snapshot.nodes().values()) {
      if (other.id() != node.id() && isControl(other, history)) {
        controls.add(other);
      }
    }
    return controls;
  }

  /** Returns whether a node is outside the batch, and not known to be out of service. */
  public static boolean isControl(NodeStatus node, RollHistory history) {
    return history.forNode(node.id()).change().pending().isEmpty() && !node.isFenced();
  }

  private String atNodeAnd(Set<Integer> controlIds) {
    return "at node %d, and also at %s outside its batch"
        .formatted(node.id(), PlannerMessageFormat.nodes(controlIds));
  }
}
