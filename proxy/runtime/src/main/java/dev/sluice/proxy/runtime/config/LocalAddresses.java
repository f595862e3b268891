// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.config;

import dev.sluice.proxy.lifecycle.listener.BindAddress;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** Maps configured hosts to the local addresses that they stand for, without resolving names. */
public final class LocalAddresses {

  /** The IPv6 loopback address as {@link InetAddress#getHostAddress} formats it. */
  public static final String IPV6_LOOPBACK = "0:0:0:0:0:0:0:1";

  /** The names of RFC 6761, section 6.3, and the aliases that Linux distributions define. */
  private static final Pattern LOOPBACK_NAME =
      Pattern.compile(
          "(?i)((.+\\.)?localhost|localhost[46]?(\\.localdomain[46]?)?|ip6-(localhost|loopback))\\.?");

  private LocalAddresses() {}

  /** Returns whether a host is a loopback name or address. */
  public static boolean isLoopback(String host) {
    if (LOOPBACK_NAME.matcher(host).matches()) {
      return true;
    }
    var address = parse(host);
    return address.isPresent() && address.get().isLoopbackAddress();
  }

  /**
   * Returns the normalized addresses of a host. A loopback name stands for 127.0.0.1 and ::1, in
   * that order, because clients may resolve it to either.
   */
  public static List<BindAddress> of(String host, int port) {
    if (LOOPBACK_NAME.matcher(host).matches()) {
      return List.of(new BindAddress("127.0.0.1", port), new BindAddress(IPV6_LOOPBACK, port));
    }
    var address = parse(host).map(InetAddress::getHostAddress).orElse(host);
    return List.of(BindAddress.of(Optional.of(address), port));
  }

  /** Returns whether any two of the addresses conflict. */
  public static boolean conflict(List<BindAddress> first, List<BindAddress> second) {
    return first.stream().anyMatch(address -> second.stream().anyMatch(address::conflictsWith));
  }

  private static Optional<InetAddress> parse(String host) {
    try {
      return Optional.of(InetAddress.ofLiteral(host));
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
  }
}
