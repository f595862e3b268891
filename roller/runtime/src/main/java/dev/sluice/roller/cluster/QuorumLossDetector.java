package dev.sluice.roller.cluster;

import dev.sluice.planner.snapshot.Observed;
import dev.sluice.planner.snapshot.Observed.Known;
import dev.sluice.planner.snapshot.Observed.Missing;
import dev.sluice.planner.snapshot.PlatformStatus;
import dev.sluice.planner.snapshot.QuorumStatus;
import dev.sluice.planner.snapshot.QuorumStatus.Replica;
import dev.sluice.planner.snapshot.Role;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Detects that the metadata quorum has no leader.
 *
 * <p>Only the leader can describe the quorum. If that request fails, the quorum counts as
 * leaderless only when every running controller reports no leader. An unresponsive controller might
 * know of one, so it leaves the status unknown.
 *
 * <p>Use only on the roll thread.
 */
final class QuorumLossDetector {

  /** Longer than a normal election, during which there is no leader either. */
  static final Duration COUNTS_AFTER = Duration.ofSeconds(5);

  /** A placeholder: without a leader, no voter is caught up regardless of this value. */
  private static final Duration FETCH_TIMEOUT = Duration.ofSeconds(2);

  private List<Replica> voters = List.of();
  private Optional<Instant> since = Optional.empty();

  /**
   * Returns the described quorum if available, and otherwise infers its status from the
   * controllers.
   *
   * @param now the time at which all probes had completed
   */
  Observed<QuorumStatus> judge(
      Observed<QuorumStatus> described, List<NodeProbeResults> servers, Instant now) {
    List<NodeProbeResults> controllers =
        servers.stream().filter(each -> each.server().roles().contains(Role.CONTROLLER)).toList();
    if (described instanceof Known<QuorumStatus>(QuorumStatus seen, _)) {
      voters = seen.voters();
      since = Optional.empty();
      return described;
    }
    Optional<Instant> told =
        controllers.stream().flatMap(each -> denied(each).stream()).min(Instant::compareTo);
    boolean all = controllers.stream().allMatch(each -> isAway(each) || denied(each).isPresent());
    if (told.isEmpty() || !all) {
      since = Optional.empty();
      return described;
    }
    Instant first = since.orElse(told.get());
    since = Optional.of(first);
    return Duration.between(first, now).compareTo(COUNTS_AFTER) < 0
        ? Observed.missing("no controller knows of an active one, which may be an election")
        : Observed.known(
            new QuorumStatus(OptionalInt.empty(), voters(controllers), List.of(), FETCH_TIMEOUT),
            told.get());
  }

  /**
   * Returns the last known voters, or the configured controllers if the quorum was never described.
   */
  private List<Replica> voters(List<NodeProbeResults> controllers) {
    return voters.isEmpty()
        ? controllers.stream()
            .map(
                each ->
                    new Replica(each.server().id(), QuorumStatus.ANY_DIRECTORY, QuorumStatus.NEVER))
            .toList()
        : voters;
  }

  private static Optional<Instant> denied(NodeProbeResults controller) {
    return switch (controller.port()) {
      case Known<PortProbe.Seen>(PortProbe.Seen seen, Instant at) when seen.knowsOfNoController() ->
          Optional.of(at);
      case Known<PortProbe.Seen> _, Missing<PortProbe.Seen> _ -> Optional.empty();
    };
  }

  private static boolean isAway(NodeProbeResults controller) {
    return controller.platform() instanceof Known<PlatformStatus>(PlatformStatus platform, _)
        && !platform.running();
  }
}
