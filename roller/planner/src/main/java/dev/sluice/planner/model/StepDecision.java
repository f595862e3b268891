package dev.sluice.planner.model;

import dev.sluice.planner.change.NodeEvent;

/**
 * An event that an observation allows for the steps of one node.
 *
 * @param node the node as observed; its state is the one that the event applies to
 */
public record StepDecision(NodeAssessment node, NodeEvent event) {}
