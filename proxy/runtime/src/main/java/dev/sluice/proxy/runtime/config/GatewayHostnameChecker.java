// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.config;

import dev.sluice.proxy.runtime.tls.SubjectAltNames;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.IntStream;

/** Checks that a certificate covers the hosts that a gateway advertises to clients. */
public final class GatewayHostnameChecker {

  /** Bounds the work for a configuration whose node ID ranges have not been validated yet. */
  private static final int MAX_CHECKED_NODES = 65_535;

  private GatewayHostnameChecker() {}

  /**
   * Returns a message that names the uncovered hosts, or empty if the certificate covers the
   * bootstrap host and the broker hosts.
   */
  public static Optional<String> findMismatch(GatewayConfig gateway, SubjectAltNames names) {
    var uncovered = new LinkedHashSet<String>();
    var bootstrapHost = gateway.advertisedBootstrapAddress().host();
    if (!names.covers(bootstrapHost)) {
      uncovered.add(bootstrapHost);
    }
    findUncoveredBrokerHost(gateway, names).ifPresent(uncovered::add);
    return uncovered.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "the certificate does not cover %s (subject alternative names: %s)"
                .formatted(String.join(" or ", uncovered), names));
  }

  private static Optional<String> findUncoveredBrokerHost(
      GatewayConfig gateway, SubjectAltNames names) {
    if (gateway.nodeIdRanges().isEmpty()) {
      // The node IDs are unknown, so a wildcard or the name of any one broker is enough.
      var pattern = gateway.advertisedBrokerAddressPattern();
      var hosts = SniHostPattern.of(gateway);
      boolean covered =
          names.covers(gateway.advertisedBrokerHost(0))
              || (pattern.contains(SniHostPattern.NODE_ID_PLACEHOLDER)
                  && names.dnsNames().stream()
                      .flatMap(name -> hosts.match(name).stream())
                      .anyMatch(OptionalInt::isPresent));
      return covered ? Optional.empty() : Optional.of(pattern);
    }
    return gateway.nodeIdRanges().stream()
        .flatMapToInt(range -> IntStream.rangeClosed(range.start(), range.end()))
        .limit(MAX_CHECKED_NODES)
        .mapToObj(gateway::advertisedBrokerHost)
        .filter(host -> !names.covers(host))
        .findFirst();
  }
}
