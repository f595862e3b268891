package dev.sluice.lifecycle.quiesce;

import java.util.List;

/**
 * The answer of {@link QuiesceStateMachine#on} to an event.
 *
 * @param actions what the shell has to do, in order
 * @param because the last thing that was decided in it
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
