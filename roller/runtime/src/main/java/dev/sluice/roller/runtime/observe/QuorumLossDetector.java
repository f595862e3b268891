// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe;

import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.Observed.Known;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.QuorumStatus;
import dev.sluice.roller.planner.snapshot.QuorumStatus.Replica;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Detects that the metadata quorum has no leader.
 *
 * <p>Only the leader can describe the quorum (KafkaRaftClient.handleDescribeQuorumRequest). If that
 * request fails, the quorum counts as leaderless only when every running controller reports no
 * leader. An unresponsive controller might know of one, so it leaves the status unknown.
 *
 * <p>Since Kafka 4.0, a follower goes on naming a leader that it has lost, unless it wins a
 * pre-vote (KafkaRaftClient.prospectiveTransitionAfterElectionLoss). That too leaves the status
 * unknown.
 *
 * <p>Use only on the roll thread.
 */
final class QuorumLossDetector {

  /** Longer than a normal election, during which there is no leader either. */
  static final Duration ELECTION_GRACE_PERIOD = Duration.ofSeconds(5);

  /** A placeholder: without a leader, no voter is caught up regardless of this value. */
  private static final Duration FETCH_TIMEOUT = Duration.ofSeconds(2);

  private List<Replica> lastKnownVoters = List.of();
  private Optional<Instant> leaderlessSince = Optional.empty();

  /**
   * Returns the described quorum if available, and otherwise infers its status from the
   * controllers.
   *
   * @param now the time at which all probes had completed
   */
  Observed<QuorumStatus> evaluate(
      Observed<QuorumStatus> quorum, List<NodeProbeResults> nodes, Instant now) {
    List<NodeProbeResults> controllers =
        nodes.stream().filter(node -> node.node().roles().contains(NodeRole.CONTROLLER)).toList();
    if (quorum instanceof Known<QuorumStatus>(QuorumStatus result, _)) {
      lastKnownVoters = result.voters();
      leaderlessSince = Optional.empty();
      return quorum;
    }
    Optional<Instant> earliestReport =
        controllers.stream()
            .flatMap(node -> noLeaderReportedAt(node).stream())
            .min(Instant::compareTo);
    boolean unanimous =
        controllers.stream().allMatch(node -> isDown(node) || noLeaderReportedAt(node).isPresent());
    if (earliestReport.isEmpty() || !unanimous) {
      leaderlessSince = Optional.empty();
      return quorum;
    }
    Instant since = leaderlessSince.orElse(earliestReport.get());
    leaderlessSince = Optional.of(since);
    if (Duration.between(since, now).compareTo(ELECTION_GRACE_PERIOD) < 0) {
      return Observed.missing("no controller reports a leader; an election may be in progress");
    }
    var leaderless =
        new QuorumStatus(OptionalInt.empty(), voters(controllers), List.of(), FETCH_TIMEOUT);
    return Observed.known(leaderless, earliestReport.get());
  }

  /**
   * Returns the last known voters, or the configured controllers if the quorum was never described.
   */
  private List<Replica> voters(List<NodeProbeResults> controllers) {
    if (!lastKnownVoters.isEmpty()) {
      return lastKnownVoters;
    }
    List<Replica> voters = new ArrayList<>();
    for (NodeProbeResults controller : controllers) {
      int id = controller.node().id();
      voters.add(new Replica(id, QuorumStatus.NO_DIRECTORY_ID, QuorumStatus.UNKNOWN_TIMESTAMP));
    }
    return voters;
  }

  private static Optional<Instant> noLeaderReportedAt(NodeProbeResults controller) {
    if (controller.listener() instanceof Known<NodeListenerProbe.Result>(var result, var observedAt)
        && result.reportsNoActiveController()) {
      return Optional.of(observedAt);
    }
    return Optional.empty();
  }

  private static boolean isDown(NodeProbeResults controller) {
    return controller.platform() instanceof Known<PlatformStatus>(PlatformStatus platform, _)
        && !platform.isRunning();
  }
}
