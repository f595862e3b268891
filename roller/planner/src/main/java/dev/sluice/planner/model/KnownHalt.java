package dev.sluice.planner.model;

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
  public boolean follows(RollDecision preview) {
    HaltReason known = reason.condition();
    return switch (preview) {
      case RollDecision.Halt(_, _, HaltReason next) -> key(next.condition()).equals(key(known));
      case RollDecision.Wait(_, _, WaitReason wait) when wait.isBlocked() ->
          known instanceof HaltReason.BlockedTimeout || known instanceof HaltReason.ClusterDegraded;
      // A node whose restart did harm is verified again by every run, until the harm is waived.
      case RollDecision.Wait(_, var nodes, WaitReason.RestartInProgress _) ->
          known instanceof HaltReason.Incidents
              && nodes.stream().noneMatch(node -> node.needsRepair() || node.isConfirmedDown());
      default -> false;
    };
  }

  private static String key(HaltReason reason) {
    return reason instanceof HaltReason.ConfigRejected || reason instanceof HaltReason.MissingAcls
        ? reason.message()
        : reason.getClass().getSimpleName() + reason.nodeIds() + reason.remedies();
  }
}
