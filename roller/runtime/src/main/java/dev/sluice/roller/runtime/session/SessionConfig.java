// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.session;

import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.platform.CommandPlatform;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The settings that a session needs.
 *
 * @param stateDir holds one directory per cluster
 * @param nodes the configured nodes that have roles; all others are discovered
 * @param variables the values of placeholders, by node ID
 * @param commands present if the nodes are managed with commands
 * @param hasPlatform false if the nodes can only be observed
 */
public record SessionConfig(
    String bootstrapServers,
    Path stateDir,
    RollPolicy policy,
    List<RollNode> nodes,
    Map<Integer, Map<String, String>> variables,
    Optional<CommandPlatform.Commands> commands,
    boolean hasPlatform) {
  Duration observationTimeout() {
    return policy.timeouts().observationTimeout();
  }
}
