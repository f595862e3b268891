package dev.sluice.planner.history;

import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.NodeState;
import dev.sluice.planner.snapshot.ListenerProperty;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * What clients must see of a changed node before the roll accepts it.
 *
 * @param expected the listener properties that held before the node was first changed. A repair
 *     keeps them, so that a broken process does not become the standard.
 * @param since results from before this time describe the node without the change
 * @param update whether the change is a dynamic config update instead of a restart
 * @param failingSince since when a check has failed without interruption
 */
public record Verification(
    List<ListenerProperty> expected,
    Instant since,
    boolean update,
    Optional<Instant> failingSince,
    Optional<Soak> soak) {

  public Verification {
    expected = List.copyOf(expected);
  }

  /**
   * A soak in progress.
   *
   * @param processStartedAt identifies the process that is being watched
   */
  public record Soak(Instant since, Optional<Instant> processStartedAt) {}

  static Verification of(List<ListenerProperty> expected, Instant since, boolean update) {
    return new Verification(expected, since, update, Optional.empty(), Optional.empty());
  }

  /** Drops the timers, which mean nothing while no roller watches the node. */
  Verification withoutProgress() {
    return of(expected, since, update);
  }

  Verification after(NodeAssessment node, Instant time) {
    // A failed observation says nothing about whether the check still fails.
    Optional<Instant> failing =
        node.failedCheck().isPresent()
            ? failingSince.or(() -> Optional.of(time))
            : failingSince.filter(_ -> node.state() instanceof NodeState.Unknown);

    return new Verification(
        expected,
        since,
        update,
        failing,
        soak.or(
            () ->
                Optional.of(new Soak(time, node.processStartedAt()))
                    .filter(_ -> node.isSoaking())));
  }
}
