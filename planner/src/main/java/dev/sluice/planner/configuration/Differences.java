package dev.sluice.planner.configuration;

import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * How one node's configuration differs from the desired one. Lists are ordered by key.
 *
 * @param operations the dynamic updates to make
 * @param readOnly keys that require a restart
 * @param unknown keys that cannot be compared; never a reason to act
 * @param changes the effect on each setting that differs, including drift
 * @param managed the configs set by Sluice that the node still has
 * @param desiredClusterDefaults this node's desired value for each cluster-level setting
 */
public record Differences(
    List<Operation> operations,
    List<String> readOnly,
    List<String> unknown,
    List<ConfigChange> changes,
    Set<ManagedConfig> managed,
    Map<String, String> desiredClusterDefaults) {

  public static final Differences NONE = of(List.of(), List.of());

  public Differences {
    operations = List.copyOf(operations);
    readOnly = List.copyOf(readOnly);
    unknown = List.copyOf(unknown);
    changes = List.copyOf(changes);
    managed = Set.copyOf(managed);
    desiredClusterDefaults = Map.copyOf(desiredClusterDefaults);
  }

  public static Differences of(List<Operation> operations, List<String> readOnly) {
    return new Differences(operations, readOnly, List.of(), List.of(), Set.of(), Map.of());
  }

  /** Marks the changes as skipped, for a node that the roll excludes. */
  public Differences skipped() {
    return new Differences(
        operations,
        readOnly,
        unknown,
        changes.stream().map(ConfigChange::skipped).toList(),
        managed,
        desiredClusterDefaults);
  }

  /**
   * Compares a node's configuration with the desired one.
   *
   * @param managed the dynamic configs that Sluice set on this node
   */
  public static Differences between(
      Desired desired,
      Actual actual,
      KeyTable table,
      Set<ManagedConfig> managed,
      ConfigApprovals approvals) {
    return new Comparison(desired, actual, table, managed, approvals).differences();
  }
}
