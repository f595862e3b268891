// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.change;

import java.util.Map;

/**
 * Tells which nodes have the same command for a hook, once its placeholders are expanded. Such a
 * command runs once for the nodes of a host. The commands themselves may hold secrets, so they stay
 * out of the planner.
 *
 * @param commandIds for each hook, by node ID, a number that is equal for equal commands
 */
public record HookCommands(Map<MaintenanceStep, Map<Integer, Integer>> commandIds) {
  public static final HookCommands ALL_DIFFERENT = new HookCommands(Map.of());

  public boolean areSame(MaintenanceStep hook, int nodeId, int otherId) {
    Map<Integer, Integer> ids = commandIds.getOrDefault(hook, Map.of());
    Integer commandId = ids.get(nodeId);
    return commandId != null && commandId.equals(ids.get(otherId));
  }
}
