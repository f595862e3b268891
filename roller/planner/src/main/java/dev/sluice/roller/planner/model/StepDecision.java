// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.model;

import dev.sluice.roller.planner.change.NodeEvent;
import java.util.List;

/**
 * An event that an observation allows for the steps of one node.
 *
 * @param node the node as observed; its state is the one that the event applies to
 * @param observed the nodes whose observation must be journaled before the event. Before a reboot,
 *     they are all nodes on the host, because the reboot erases how their processes have exited.
 */
public record StepDecision(NodeAssessment node, NodeEvent event, List<NodeAssessment> observed) {}
