package dev.sluice.lifecycle.reload;

import dev.sluice.lifecycle.VirtualClusterState;

/**
 * The actual state of a virtual cluster, which may differ from the last requested configuration.
 *
 * @param fingerprint the fingerprint of the state's generation
 */
public record RunningCluster(
    String name, VirtualClusterState state, ConfigFingerprint fingerprint) {}
