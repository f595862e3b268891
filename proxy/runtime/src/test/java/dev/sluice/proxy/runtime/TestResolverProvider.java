// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.net.spi.InetAddressResolver;
import java.net.spi.InetAddressResolverProvider;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** Adds a host name with two loopback addresses to the test JVM. */
public final class TestResolverProvider extends InetAddressResolverProvider {

  /** Resolves to 127.0.0.1 and then 127.0.0.2. */
  public static final String TWO_ADDRESSES = "two-addresses.test";

  /** The names that end in {@code .temporary.test} and currently resolve, to 127.0.0.1. */
  public static final Set<String> LOOPBACK_NAMES = ConcurrentHashMap.newKeySet();

  @Override
  public InetAddressResolver get(Configuration configuration) {
    var builtin = configuration.builtinResolver();
    return new InetAddressResolver() {
      @Override
      public Stream<InetAddress> lookupByName(String host, LookupPolicy policy)
          throws UnknownHostException {
        if (host.endsWith(".temporary.test")) {
          if (!LOOPBACK_NAMES.contains(host)) {
            throw new UnknownHostException(host);
          }
          return Stream.of(InetAddress.ofLiteral("127.0.0.1"));
        }
        return host.equals(TWO_ADDRESSES)
            ? Stream.of(InetAddress.ofLiteral("127.0.0.1"), InetAddress.ofLiteral("127.0.0.2"))
            : builtin.lookupByName(host, policy);
      }

      @Override
      public String lookupByAddress(byte[] address) throws UnknownHostException {
        return builtin.lookupByAddress(address);
      }
    };
  }

  @Override
  public String name() {
    return "test resolver";
  }
}
