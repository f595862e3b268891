package dev.sluice.lifecycle.reload;

import dev.sluice.lifecycle.VirtualClusterState;

/**
 * A virtual cluster as it actually is, whatever was asked for last.
 *
 * @param blueprint of the generation that its state is about
 */
public record RunningCluster(String name, VirtualClusterState state, ConfigFingerprint blueprint) {}
