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
 * Notices that a quorum has no leader. Only its leader describes it; when that cannot be had, every
 * controller counts with its own word, given at its own port. One whose process is known not to run
 * has nothing to say; one that is silent may know of a leader, and then nobody knows anything. Used
 * by the thread of the loop.
 */
final class QuorumLossDetector {

  /** More than an election takes, during which nobody knows of a leader either. */
  static final Duration COUNTS_AFTER = Duration.ofSeconds(5);

  /** Not told by anybody, and not needed where nobody is caught up. */
  private static final Duration FETCH_TIMEOUT = Duration.ofSeconds(2);

  private List<Replica> voters = List.of();
  private Optional<Instant> since = Optional.empty();

  /**
   * What the leader said, or else what all controllers say.
   *
   * @param now when all of it was known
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

  /** Those that were described last; before that, whoever is meant to be one. */
  private List<Replica> voters(List<NodeProbeResults> controllers) {
    return voters.isEmpty()
        ? controllers.stream()
            .map(
                each ->
                    new Replica(each.server().id(), QuorumStatus.ANY_DIRECTORY, QuorumStatus.NEVER))
            .toList()
        : voters;
  }

  /** When it said that it knows of no active controller. */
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
