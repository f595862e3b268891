package dev.sluice.lifecycle.quiesce;

import java.util.List;

/**
 * The result of {@link QuiesceStateMachine#on}.
 *
 * @param actions the actions to execute, in order
 * @param because the reason for the last decision
 */
public record QuiesceResult(
    QuiesceState state, List<QuiesceAction> actions, QuiesceReason because) {
  public QuiesceResult {
    actions = List.copyOf(actions);
  }

  static QuiesceResult of(QuiesceState state, QuiesceReason because, QuiesceAction... actions) {
    return new QuiesceResult(state, List.of(actions), because);
  }
}
