package dev.sluice.planner;

import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * How things stood when a roll had halted, for a roller that nobody commands: it begins again only
 * when what stopped it is over, or something else is wanted.
 *
 * @param culprit the server whose state stopped it; empty when it was none, or when its being well
 *     would not change the reason
 * @param blocked whether nothing was allowed
 * @param needs what each server needed then, by id; those that needed nothing are not there
 */
public record HaltSnapshot(
    Optional<Integer> culprit, boolean blocked, SortedMap<Integer, String> needs) {

  public HaltSnapshot {
    needs = Collections.unmodifiableSortedMap(new TreeMap<>(needs));
  }

  /**
   * After a halt.
   *
   * @param since a plan made of a look after it, with nothing remembered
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
   * Whether a roll may begin again.
   *
   * @param now a plan made of a look, with nothing remembered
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

  /** What each server needs, by id; those that need nothing are not there. */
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
