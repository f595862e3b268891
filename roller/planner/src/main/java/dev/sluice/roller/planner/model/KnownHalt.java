// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.model;

/**
 * A halt that an unattended roller has reported. Resuming a halted roll is always safe, because the
 * planner halts again. This only saves the roller from reporting the same halt at every poll.
 */
public record KnownHalt(HaltReason reason) {

  /**
   * Returns whether a run would only end in this halt again.
   *
   * @param preview the run's first decision, which is made without timers and without the canary
   */
  public boolean wouldRecurAfter(RollDecision preview) {
    HaltReason known = reason.condition();
    if (preview instanceof RollDecision.Halt halt) {
      return hasSameCause(halt.reason().condition(), known);
    }
    if (!(preview instanceof RollDecision.Wait wait)) {
      return false;
    }
    if (wait.reason().isBlocked()) {
      // A resumed roll would be blocked, and would time out with one of these two halts. If the
      // last halt was one of them, nothing has changed.
      return known instanceof HaltReason.BlockedTimeout
          || known instanceof HaltReason.ClusterDegraded;
    }
    // Until an incident is waived, every run verifies the node that caused it, and halts again.
    // Such a run is useful only if it can repair a node.
    boolean verifiesNode = wait.reason() instanceof WaitReason.RestartInProgress;
    boolean nothingToRepair = wait.nodes().stream().noneMatch(KnownHalt::mayNeedRepair);
    return known instanceof HaltReason.Incidents && verifiesNode && nothingToRepair;
  }

  /**
   * Returns whether resuming the roll may restart this node to repair it. A failing check counts,
   * because a preview observes only once, and so never sees that check time out.
   */
  private static boolean mayNeedRepair(NodeAssessment node) {
    return node.needsRepair() || node.isConfirmedDown() || node.failedCheck().isPresent();
  }

  /** Most reasons cannot be compared as a whole, because they include times. */
  private static boolean hasSameCause(HaltReason first, HaltReason second) {
    if (first instanceof HaltReason.ConfigRejected
        || first instanceof HaltReason.MissingAcls
        || first instanceof HaltReason.Incidents) {
      return first.equals(second);
    }
    return first.getClass() == second.getClass()
        && first.nodeIds().equals(second.nodeIds())
        && first.remedies().equals(second.remedies());
  }
}
