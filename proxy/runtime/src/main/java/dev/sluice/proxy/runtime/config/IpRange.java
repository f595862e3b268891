// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.config;

import io.netty.handler.ipfilter.IpFilterRuleType;
import io.netty.handler.ipfilter.IpSubnetFilterRule;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A range of IPv4 or IPv6 addresses.
 *
 * @param prefixLength the number of leading bits that an address must share with {@code network}
 */
public record IpRange(InetAddress network, int prefixLength) {

  /** Excludes the short forms that the JDK accepts: it would read 10.1/16 as 10.0.0.1/16. */
  private static final Pattern SYNTAX =
      Pattern.compile("(\\d+(?:\\.\\d+){3}|[\\p{XDigit}]*:[\\p{XDigit}:.]+)(?:/(\\d{1,3}))?");

  /** Parses an address or a CIDR range. Returns empty for anything else, including host names. */
  public static Optional<IpRange> parse(String text) {
    var match = SYNTAX.matcher(text);
    if (!match.matches()) {
      return Optional.empty();
    }
    try {
      var address = InetAddress.ofLiteral(match.group(1));
      int bits = address.getAddress().length * Byte.SIZE;
      int prefixLength = match.group(2) == null ? bits : Integer.parseInt(match.group(2));
      return prefixLength <= bits
          ? Optional.of(new IpRange(address, prefixLength))
          : Optional.empty();
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
  }

  /** Returns whether the address is in this range. One of the other IP version never is. */
  public boolean contains(InetSocketAddress address) {
    return network.getClass() == address.getAddress().getClass()
        && new IpSubnetFilterRule(network, prefixLength, IpFilterRuleType.ACCEPT).matches(address);
  }

  @Override
  public String toString() {
    return network.getHostAddress() + "/" + prefixLength;
  }
}
