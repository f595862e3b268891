package dev.sluice.lifecycle.quiesce;

import java.util.List;

/**
 * The result of {@link QuiesceStateMachine#handle}.
 *
 * @param actions the actions to execute, in order
 * @param reason the reason for the last decision
 */
public record QuiesceResult(QuiesceState state, List<QuiesceAction> actions, QuiesceReason reason) {
  public QuiesceResult {
    actions = List.copyOf(actions);
  }

  static QuiesceResult of(QuiesceState state, QuiesceReason reason, QuiesceAction... actions) {
    return new QuiesceResult(state, List.of(actions), reason);
  }
}
