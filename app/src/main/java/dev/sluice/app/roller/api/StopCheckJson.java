// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.roller.api;

import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.StopCheckResult;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The output of {@code sluice roll check -o json}.
 *
 * @param permanentError present if waiting cannot help
 */
public record StopCheckJson(
    boolean safe,
    String message,
    List<Node> nodes,
    List<NodeJson.Blocked> blocked,
    List<NodeJson.Blocked> exempted,
    List<OutageJson> outages,
    @Nullable String permanentError) {

  /** The state of a checked node. */
  public record Node(int nodeId, String state) {}

  public static StopCheckJson of(StopCheckResult result) {
    return new StopCheckJson(
        result.isSafe(),
        result.message(),
        result.nodes().stream().map(node -> new Node(node.nodeId(), node.state().label())).toList(),
        result.blocked().stream().map(NodeJson.Blocked::of).toList(),
        result.exempted().stream().map(NodeJson.Blocked::of).toList(),
        result.outages().stream().map(OutageJson::of).toList(),
        result.permanentError().map(HaltReason::message).orElse(null));
  }
}
