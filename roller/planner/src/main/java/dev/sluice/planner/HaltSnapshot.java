package dev.sluice.planner;

import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The state of the cluster after a halt. An unattended roller starts a new roll only when the cause
 * is resolved or the required actions change.
 *
 * @param culprit the node that caused the halt; empty if no node's recovery would resolve it
 * @param blocked whether the roll halted because all actions were blocked
 * @param needs the required actions by node ID, omitting nodes that require none
 */
public record HaltSnapshot(
    Optional<Integer> culprit, boolean blocked, SortedMap<Integer, String> needs) {

  public HaltSnapshot {
    needs = Collections.unmodifiableSortedMap(new TreeMap<>(needs));
  }

  /**
   * Captures the state after a halt.
   *
   * @param since a decision made after the halt, with an empty history
   */
  public static HaltSnapshot of(HaltReason why, RollDecision since) {
    Optional<Integer> culprit =
        switch (why) {
          case HaltReason.DidNotComeBack(int server, _, _) -> Optional.of(server);
          case HaltReason.DownAndCurrent(int server, _) -> Optional.of(server);
          default -> Optional.empty();
        };
    boolean blocked =
        why instanceof HaltReason.NothingMoved || why instanceof HaltReason.MissingAcls;
    return new HaltSnapshot(culprit, blocked, needs(since));
  }

  /**
   * Returns whether a new roll may start.
   *
   * @param now a decision made from a new snapshot, with an empty history
   */
  public boolean isOver(RollDecision now) {
    boolean cured =
        culprit.isPresent()
            && now.servers().stream()
                .anyMatch(server -> server.server() == culprit.get() && server.steady());
    boolean free =
        blocked
            && !(now instanceof RollDecision.Hold)
            && !(now instanceof RollDecision.Halt(_, _, HaltReason.MissingAcls _));

    return cured || free || needsChanged(now);
  }

  /** A failed observation is not a change; otherwise every timeout would reset the retry limits. */
  private boolean needsChanged(RollDecision now) {
    var before = new TreeMap<>(needs);
    var after = new TreeMap<>(needs(now));
    for (NodeAssessment node : now.servers()) {
      if (node.need() instanceof RequiredAction.Undetermined
          || (node.steady() && node.configuration().isEmpty())) {
        before.remove(node.server());
        after.remove(node.server());
      }
    }
    return !before.equals(after);
  }

  /** Describes the required actions by node ID, omitting nodes that require none. */
  public static SortedMap<Integer, String> needs(RollDecision plan) {
    SortedMap<Integer, String> needs = new TreeMap<>();
    for (NodeAssessment server : plan.servers()) {
      if (server.need() instanceof RequiredAction.Restart
          || server.need() instanceof RequiredAction.Reconfigure) {
        needs.put(server.server(), server.need().sentence());
      }
    }
    if (plan instanceof RollDecision.Halt(_, _, HaltReason.ConfigRejected _)) {
      // An approval or a corrected value ends this halt without changing what any node needs.
      for (NodeAssessment node : plan.servers()) {
        if (!node.configChanges().isEmpty()) {
          needs.merge(node.server(), "config rejected", (need, suffix) -> need + "; " + suffix);
        }
      }
    }
    return needs;
  }
}
