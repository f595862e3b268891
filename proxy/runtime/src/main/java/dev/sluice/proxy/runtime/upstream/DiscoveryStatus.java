// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import java.util.Optional;

/**
 * A snapshot of a virtual cluster's broker discovery.
 *
 * @param complete whether an attempt has succeeded or, without credentials, has finished. It stays
 *     true across reloads and Kafka outages, until the virtual cluster stops.
 * @param error why the last attempt with credentials failed; contains no secret
 * @param clusterId the ID of the Kafka cluster that the virtual cluster belongs to, if it is known
 * @param overlap how its tenant overlaps with another one in that cluster, so that all clients are
 *     refused
 */
public record DiscoveryStatus(
    boolean complete,
    Optional<String> error,
    Optional<String> clusterId,
    Optional<String> overlap) {}
