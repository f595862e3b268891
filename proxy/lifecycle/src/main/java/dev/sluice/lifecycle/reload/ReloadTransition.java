package dev.sluice.lifecycle.reload;

import java.util.List;

/**
 * The result of a reload event.
 *
 * @param actions the actions to execute, in order
 */
public record ReloadTransition(ReloadState state, List<ReloadAction> actions) {

  public ReloadTransition {
    actions = List.copyOf(actions);
  }
}
