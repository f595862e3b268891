// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.config.AddressMappings;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * The probe results of a broker or bootstrap server.
 *
 * @param nodeId empty for a bootstrap server whose address no known broker advertises
 * @param reachable whether the last probe got a response; empty until the first one completes
 * @param lastResponse when a probe last got a response
 * @param lastError the last failed probe, which is kept after a recovery
 */
public record BrokerHealth(
    OptionalInt nodeId,
    Endpoint address,
    Optional<Boolean> reachable,
    Optional<Instant> lastResponse,
    Optional<ProbeError> lastError) {

  /** A failed probe. */
  public record ProbeError(Instant at, String message) {}

  public boolean isReachable() {
    return reachable.orElse(false);
  }

  public boolean isUnreachable() {
    return !reachable.orElse(true);
  }

  /** Returns a name for log messages, such as {@code Broker 1 at kafka-1:9092}. */
  String displayName(AddressMappings mappings) {
    return nodeId.isPresent()
        ? "Broker " + nodeId.getAsInt() + " at " + mappings.describe(address)
        : "Bootstrap server " + mappings.describe(address);
  }
}
