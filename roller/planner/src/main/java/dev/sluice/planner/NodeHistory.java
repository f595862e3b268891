package dev.sluice.planner;

import dev.sluice.planner.snapshot.PlatformStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The history of one node in a roll.
 *
 * @param outstanding the restart that has not completed yet
 * @param restarts the number of restarts by kind of reason
 * @param cured the reasons for the last restart, once it has completed
 * @param reconfigurations the number of dynamic updates attempted in this roll
 * @param reconfiguredAt the time of the last update; empty once it has taken effect
 * @param progress the furthest progress since the node was restarted or last ready
 * @param settledSince when the node became healthy, while the minimum ready time is running
 * @param returns the number of completed restarts
 * @param returning the total duration of the completed restarts
 */
public record NodeHistory(
    Optional<Outstanding> outstanding,
    SortedMap<String, Integer> restarts,
    List<RestartReason> cured,
    int reconfigurations,
    Optional<Instant> reconfiguredAt,
    Optional<RestartProgress> progress,
    Optional<Instant> settledSince,
    int returns,
    Duration returning) {

  static final NodeHistory EMPTY =
      new NodeHistory(
          Optional.empty(),
          new TreeMap<>(),
          List.of(),
          0,
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          0,
          Duration.ZERO);

  public NodeHistory {
    restarts = Collections.unmodifiableSortedMap(new TreeMap<>(restarts));
    cured = List.copyOf(cured);
  }

  /**
   * A restart that has not completed.
   *
   * @param process identifies the process before the restart
   * @param lacking the number of replicas that were already out of sync before the restart
   */
  public record Outstanding(
      Instant at, Optional<Instant> process, List<RestartReason> reasons, int lacking) {
    public Outstanding {
      reasons = List.copyOf(reasons);
    }
  }

  NodeHistory after(NodeAssessment now, Instant at) {
    NodeHistory next =
        switch (now.awaited()) {
          case RETURNED -> returned(at);
          case NOT_BEGUN -> with(Optional.empty(), progress, settledSince);
          case NO, YES, OVERDUE -> this;
        };
    Optional<RestartProgress> seen = RestartProgress.after(next.progress, now.condition(), at);
    if (now.condition() instanceof NodeState.Steady && next.outstanding.isEmpty()) {
      seen = Optional.empty();
    }
    Optional<Instant> settled =
        now.condition() instanceof NodeState.CatchingUp catchingUp
            ? catchingUp.settledSince()
            : Optional.empty();
    next = next.with(next.outstanding, seen, settled);
    boolean tookEffect = now.operations().map(List::isEmpty).orElse(false);
    return tookEffect && reconfiguredAt.isPresent()
        ? next.reconfigured(reconfigurations, Optional.empty())
        : next;
  }

  NodeHistory actedOn(NodeAssessment server, RequiredAction need, Instant at) {
    return switch (need) {
      case RequiredAction.Restart(List<RestartReason> reasons) -> restarted(server, reasons, at);
      case RequiredAction.Reconfigure _ -> reconfigured(reconfigurations + 1, Optional.of(at));
      case RequiredAction.Nothing _, RequiredAction.Undetermined _ -> this;
    };
  }

  /** Returns whether the node made progress, which resets the blocked timeout. */
  boolean movedFrom(NodeHistory before) {
    return !progress.map(RestartProgress::at).equals(before.progress.map(RestartProgress::at))
        && progress.isPresent();
  }

  /**
   * Returns whether the roller restarted the node for this request. Compares process identity, so
   * it is not affected by clock skew.
   */
  boolean restartedFor(RestartReason.Asked reason, PlatformStatus platform) {
    return outstanding
        .map(
            out ->
                out.reasons().contains(reason)
                    && !out.process().equals(Optional.of(platform.since())))
        .orElseGet(() -> cured.contains(reason));
  }

  Optional<Duration> averageReturn() {
    return returns == 0 ? Optional.empty() : Optional.of(returning.dividedBy(returns));
  }

  private NodeHistory restarted(NodeAssessment server, List<RestartReason> reasons, Instant at) {
    SortedMap<String, Integer> counted = new TreeMap<>(restarts);
    reasons.stream()
        .map(RestartReason::kind)
        .distinct()
        .forEach(kind -> counted.merge(kind, 1, Integer::sum));
    return new NodeHistory(
        Optional.of(new Outstanding(at, server.process(), reasons, server.lacking())),
        counted,
        List.of(),
        reconfigurations,
        reconfiguredAt,
        Optional.of(RestartProgress.none(at)),
        Optional.empty(),
        returns,
        returning);
  }

  private NodeHistory returned(Instant at) {
    Outstanding over = outstanding.orElseThrow();
    return new NodeHistory(
        Optional.empty(),
        restarts,
        over.reasons(),
        reconfigurations,
        reconfiguredAt,
        Optional.empty(),
        Optional.empty(),
        returns + 1,
        returning.plus(Duration.between(over.at(), at)));
  }

  private NodeHistory reconfigured(int attempts, Optional<Instant> at) {
    return new NodeHistory(
        outstanding, restarts, cured, attempts, at, progress, settledSince, returns, returning);
  }

  private NodeHistory with(
      Optional<Outstanding> waitedFor, Optional<RestartProgress> seen, Optional<Instant> settled) {
    return new NodeHistory(
        waitedFor,
        restarts,
        cured,
        reconfigurations,
        reconfiguredAt,
        seen,
        settled,
        returns,
        returning);
  }
}
