// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.config;

import dev.sluice.proxy.protocol.Endpoint;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The addresses to which the proxy connects in place of those that the brokers advertise, like
 * curl's {@code --connect-to}. Everything else, such as TLS and SASL, uses the advertised address.
 *
 * @param pairs the address to connect to, by the advertised address, whose host is normalized
 */
public record AddressMappings(Map<Endpoint, Endpoint> pairs) {
  public static final AddressMappings NONE = new AddressMappings(Map.of());

  public AddressMappings {
    var normalized = new HashMap<Endpoint, Endpoint>();
    pairs.forEach((advertised, connectTo) -> normalized.put(normalize(advertised), connectTo));
    pairs = Map.copyOf(normalized);
  }

  /** Returns the form in which advertised addresses are compared. */
  public static Endpoint normalize(Endpoint address) {
    return new Endpoint(HostNames.normalize(address.host()), address.port());
  }

  /** Returns the address that a pair puts in place of the advertised address, if there is one. */
  public Optional<Endpoint> find(Endpoint advertised) {
    return Optional.ofNullable(pairs.get(normalize(advertised)));
  }

  public Endpoint connectAddress(Endpoint advertised) {
    return find(advertised).orElse(advertised);
  }

  /** Returns whether both lead an advertised address to the same place. */
  public boolean agreesWith(AddressMappings other, Endpoint advertised) {
    return connectAddress(advertised).equals(other.connectAddress(advertised));
  }

  /** Names an address in a message, such as {@code kafka-1:9092 (via localhost:19092)}. */
  public String describe(Endpoint advertised) {
    return advertised + find(advertised).map(connectTo -> " (via " + connectTo + ")").orElse("");
  }
}
