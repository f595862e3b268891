// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.change;

import java.util.List;
import java.util.Map;

/**
 * Tells which nodes have the same command for a hook, and whether two runs have the same hooks. A
 * shared command runs once for the nodes of a host. The commands themselves may hold secrets, so
 * they stay out of the planner.
 *
 * @param commandIds for each hook, by node ID, a number that is equal for equal commands, once
 *     their placeholders are expanded
 * @param digests by node ID, a digest for each of the {@link #DIGESTED_STEPS}. Digests are
 *     journaled, and are comparable only within one roll. Empty on a platform without hooks.
 */
public record HookCommands(
    Map<MaintenanceStep, Map<Integer, Integer>> commandIds,
    Map<Integer, Map<MaintenanceStep, String>> digests) {

  /**
   * The steps that the operator adds to a restart. A roll's success says that nodes have had them.
   */
  public static final List<MaintenanceStep> DIGESTED_STEPS =
      List.of(
          MaintenanceStep.BEFORE_STOP,
          MaintenanceStep.WHILE_STOPPED,
          MaintenanceStep.REBOOT,
          MaintenanceStep.AFTER_READY);

  /** The digest of a step that the run does not have. */
  public static final String NO_COMMAND = "none";

  public static final HookCommands ALL_DIFFERENT = new HookCommands(Map.of());

  public HookCommands(Map<MaintenanceStep, Map<Integer, Integer>> commandIds) {
    this(commandIds, Map.of());
  }

  public HookCommands withDigests(Map<Integer, Map<MaintenanceStep, String>> newDigests) {
    return new HookCommands(commandIds, newDigests);
  }

  public Map<MaintenanceStep, String> digestsOf(int nodeId) {
    return digests.getOrDefault(nodeId, Map.of());
  }

  public boolean areSame(MaintenanceStep hook, int nodeId, int otherId) {
    Map<Integer, Integer> ids = commandIds.getOrDefault(hook, Map.of());
    Integer commandId = ids.get(nodeId);
    return commandId != null && commandId.equals(ids.get(otherId));
  }
}
