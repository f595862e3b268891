// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.config;

import java.util.Optional;
import java.util.OptionalInt;
import java.util.regex.Pattern;

/**
 * The host names of a gateway that routes by SNI. Matching ignores case and a final dot.
 *
 * @param bootstrap the bootstrap host name
 * @param pattern the broker host name, containing {@code $(nodeId)}
 */
public record SniHostPattern(String bootstrap, String pattern) {

  static final String NODE_ID_PLACEHOLDER = "$(nodeId)";

  /** Overlaps between two patterns are searched for among node IDs below this value. */
  private static final int OVERLAP_CHECK_NODE_IDS = 200;

  private static final Pattern DIGITS = Pattern.compile("0|[1-9][0-9]{0,9}");

  public SniHostPattern {
    bootstrap = HostNames.normalize(bootstrap);
    pattern =
        HostNames.normalize(pattern.replace(NODE_ID_PLACEHOLDER, "\0"))
            .replace("\0", NODE_ID_PLACEHOLDER);
  }

  /** Returns the host names of a gateway, which must use SNI routing. */
  public static SniHostPattern of(GatewayConfig gateway) {
    return new SniHostPattern(
        gateway.bootstrapAddress().host(), gateway.advertisedBrokerAddressPattern());
  }

  /**
   * Returns the node ID of a host name. The outer optional is empty if the name does not match, and
   * the inner one for the bootstrap name.
   */
  public Optional<OptionalInt> match(String hostName) {
    var normalized = HostNames.normalize(hostName);
    if (normalized.equals(bootstrap)) {
      return Optional.of(OptionalInt.empty());
    }
    int index = pattern.indexOf(NODE_ID_PLACEHOLDER);
    var prefix = pattern.substring(0, index);
    var suffix = pattern.substring(index + NODE_ID_PLACEHOLDER.length());
    if (normalized.length() <= prefix.length() + suffix.length()
        || !normalized.startsWith(prefix)
        || !normalized.endsWith(suffix)) {
      return Optional.empty();
    }
    var id = normalized.substring(prefix.length(), normalized.length() - suffix.length());
    return DIGITS.matcher(id).matches() && Long.parseLong(id) <= Integer.MAX_VALUE
        ? Optional.of(OptionalInt.of(Integer.parseInt(id)))
        : Optional.empty();
  }

  /** Returns the host name of a node. */
  String of(int nodeId) {
    return pattern.replace(NODE_ID_PLACEHOLDER, Integer.toString(nodeId));
  }

  /** Returns a host name that both patterns match, if any. */
  public Optional<String> findOverlap(SniHostPattern other) {
    if (other.match(bootstrap).isPresent()) {
      return Optional.of(bootstrap);
    }
    if (match(other.bootstrap).isPresent()) {
      return Optional.of(other.bootstrap);
    }
    for (int nodeId = 0; nodeId < OVERLAP_CHECK_NODE_IDS; nodeId++) {
      if (other.match(of(nodeId)).isPresent()) {
        return Optional.of(of(nodeId));
      }
      if (match(other.of(nodeId)).isPresent()) {
        return Optional.of(other.of(nodeId));
      }
    }
    return Optional.empty();
  }

  @Override
  public String toString() {
    return bootstrap + ", " + pattern;
  }
}
