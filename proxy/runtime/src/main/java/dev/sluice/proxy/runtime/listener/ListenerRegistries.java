// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.listener;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The registries that the listeners of all virtual clusters share.
 *
 * @param managers the virtual clusters that have listeners; thread-safe
 */
public record ListenerRegistries(
    ListeningSockets sockets, SniPortRegistry sniPorts, Set<ListenerManager> managers) {

  /** Creates empty registries. */
  public ListenerRegistries() {
    this(new ListeningSockets(), new SniPortRegistry(), ConcurrentHashMap.newKeySet());
  }
}
