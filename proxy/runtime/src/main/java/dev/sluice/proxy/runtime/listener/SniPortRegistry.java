// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.listener;

import dev.sluice.proxy.runtime.config.SniHostPattern;
import dev.sluice.proxy.runtime.net.ProxyContext;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Tracks the ports that virtual clusters share through SNI routing. Use only on the control thread
 * unless noted otherwise.
 */
public final class SniPortRegistry {

  private static final int MAX_KNOWN_PATTERNS = 10_000;

  private final Map<InetSocketAddress, SniPort> ports = new ConcurrentHashMap<>();
  private final Deque<SniHostPattern> evictionQueue = new ArrayDeque<>();
  private final Set<SniHostPattern> knownPatterns = ConcurrentHashMap.newKeySet();

  SniPortRegistry() {}

  /** Binds a listener with SNI host names to the shared socket, which is opened if necessary. */
  void bind(PortListener listener, ListeningSockets sockets, ProxyContext proxy) {
    var address = listener.endpoint().localAddress();
    var existing = ports.get(address);
    if (existing == null) {
      var port = new SniPort(address, sockets, this, proxy);
      ports.put(address, port);
      port.socket().closeFuture().addListener(_ -> ports.remove(address, port));
      listener.bind(port.socket());
    } else if (existing.socket().listeners().isEmpty()) {
      // A port stays in use until its close completes.
      existing.socket().closeFuture().addListener(_ -> bind(listener, sockets, proxy));
    } else {
      listener.bind(existing.socket());
    }
  }

  /**
   * Returns the other sockets on an address's port, if they or the address are the wildcard. They
   * coexist while a reload moves the gateways from one to the other. Thread-safe.
   */
  Stream<SniPort> overlapping(InetSocketAddress address) {
    return ports.values().stream()
        .filter(port -> port.localAddress().getPort() == address.getPort())
        .filter(
            port ->
                port.localAddress().getAddress().isAnyLocalAddress()
                    != address.getAddress().isAnyLocalAddress());
  }

  public void logSuppressed() {
    ports.values().forEach(SniPort::logSuppressed);
  }

  /**
   * Remembers configured host names. While they have no listener, their clients get a plain close,
   * which they retry, instead of a fatal TLS alert.
   */
  void addKnownHosts(SniHostPattern pattern) {
    if (knownPatterns.add(pattern)) {
      evictionQueue.add(pattern);
      if (evictionQueue.size() > MAX_KNOWN_PATTERNS) {
        knownPatterns.remove(evictionQueue.remove());
      }
    }
  }

  /** Returns whether the host name is or was configured. Thread-safe. */
  boolean isKnownHost(String hostName) {
    return knownPatterns.stream().anyMatch(pattern -> pattern.match(hostName).isPresent());
  }
}
