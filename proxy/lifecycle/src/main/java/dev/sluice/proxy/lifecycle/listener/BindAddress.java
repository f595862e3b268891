// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle.listener;

import java.util.Comparator;
import java.util.Optional;
import java.util.Set;

/**
 * A local address and TCP port to listen on.
 *
 * @param address the local address, or an empty string for the wildcard address
 * @param shared whether the port can be shared with other listeners that also set this flag
 */
public record BindAddress(String address, int port, boolean shared)
    implements Comparable<BindAddress> {

  private static final String ANY_ADDRESS = "";
  private static final Set<String> WILDCARDS = Set.of("0.0.0.0", "::", "0:0:0:0:0:0:0:0");
  private static final Comparator<BindAddress> ORDER =
      Comparator.comparingInt(BindAddress::port)
          .thenComparing(BindAddress::address)
          .thenComparing(BindAddress::shared);

  /** Creates an exclusive address. */
  public BindAddress(String address, int port) {
    this(address, port, false);
  }

  /**
   * Creates an exclusive, normalized address from configuration.
   *
   * @param bindAddress the host, or empty for the wildcard address
   */
  public static BindAddress of(Optional<String> bindAddress, int port) {
    return new BindAddress(
        bindAddress
            .filter(host -> !WILDCARDS.contains(host))
            .map(BindAddress::normalize)
            .orElse(ANY_ADDRESS),
        port);
  }

  /** Returns a shareable copy. */
  public BindAddress asShared() {
    return new BindAddress(address, port, true);
  }

  /** Returns whether this covers all local addresses. */
  public boolean isWildcard() {
    return address.equals(ANY_ADDRESS);
  }

  private static String normalize(String address) {
    return address.equals("localhost") ? "127.0.0.1" : address;
  }

  /** Returns whether the two addresses cannot be bound by different owners at the same time. */
  public boolean conflictsWith(BindAddress other) {
    return port == other.port
        && !(shared && other.shared)
        && (isWildcard() || other.isWildcard() || address.equals(other.address));
  }

  @Override
  public int compareTo(BindAddress other) {
    return ORDER.compare(this, other);
  }
}
