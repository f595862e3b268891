package dev.sluice.proxy.cluster;

import dev.sluice.lifecycle.TransitionResult;

/**
 * The result of submitting a configuration to a virtual cluster.
 *
 * @param generation the generation number assigned to the configuration
 * @param result the lifecycle result; if it is a rejection, the configuration was discarded
 */
public record ConfigSubmissionResult(int generation, TransitionResult result) {}
