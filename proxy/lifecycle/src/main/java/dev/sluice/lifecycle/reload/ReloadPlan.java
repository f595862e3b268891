package dev.sluice.lifecycle.reload;

import java.util.List;
import java.util.Optional;

/**
 * The changes required to apply a configuration.
 *
 * @param changes one per virtual cluster, sorted by name
 * @param warnings messages for the operator
 * @param rejectionReason why the changes cannot be applied in one reload, or empty if they can
 */
public record ReloadPlan(
    List<ClusterChange> changes, List<String> warnings, Optional<String> rejectionReason) {

  public ReloadPlan {
    changes = List.copyOf(changes);
    warnings = List.copyOf(warnings);
  }

  /** Returns the changes that require action. */
  public List<ClusterChange> affected() {
    return changes.stream().filter(change -> !(change instanceof ClusterChange.Unchanged)).toList();
  }
}
