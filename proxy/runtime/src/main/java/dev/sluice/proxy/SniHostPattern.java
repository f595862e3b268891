package dev.sluice.proxy;

import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.regex.Pattern;

/**
 * The host names of a gateway that routes by SNI. Matching is case-insensitive (RFC 4343).
 *
 * @param bootstrap the bootstrap host name
 * @param pattern the broker host name, containing {@code $(nodeId)}
 */
public record SniHostPattern(String bootstrap, String pattern) {

  static final String NODE_ID = "$(nodeId)";

  /** Overlaps between two patterns are searched for among node IDs below this value. */
  private static final int ENOUGH_NODES = 200;

  private static final Pattern DIGITS = Pattern.compile("0|[1-9][0-9]{0,8}");

  public SniHostPattern {
    bootstrap = bootstrap.toLowerCase(Locale.ROOT);
    pattern = pattern.replace(NODE_ID, "\0").toLowerCase(Locale.ROOT).replace("\0", NODE_ID);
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
  Optional<OptionalInt> node(String name) {
    var wanted = name.toLowerCase(Locale.ROOT);
    if (wanted.equals(bootstrap)) {
      return Optional.of(OptionalInt.empty());
    }
    int at = pattern.indexOf(NODE_ID);
    var before = pattern.substring(0, at);
    var after = pattern.substring(at + NODE_ID.length());
    if (wanted.length() <= before.length() + after.length()
        || !wanted.startsWith(before)
        || !wanted.endsWith(after)) {
      return Optional.empty();
    }
    var id = wanted.substring(before.length(), wanted.length() - after.length());
    return DIGITS.matcher(id).matches()
        ? Optional.of(OptionalInt.of(Integer.parseInt(id)))
        : Optional.empty();
  }

  /** Returns the host name of a node. */
  String of(int node) {
    return pattern.replace(NODE_ID, Integer.toString(node));
  }

  /** Returns a host name that both patterns match, if any. */
  public Optional<String> common(SniHostPattern other) {
    if (other.node(bootstrap).isPresent()) {
      return Optional.of(bootstrap);
    }
    if (node(other.bootstrap).isPresent()) {
      return Optional.of(other.bootstrap);
    }
    for (int node = 0; node < ENOUGH_NODES; node++) {
      if (other.node(of(node)).isPresent()) {
        return Optional.of(of(node));
      }
      if (node(other.of(node)).isPresent()) {
        return Optional.of(other.of(node));
      }
    }
    return Optional.empty();
  }

  @Override
  public String toString() {
    return bootstrap + ", " + pattern;
  }
}
