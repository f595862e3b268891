package dev.sluice.proxy.listener;

import io.netty.util.concurrent.EventExecutor;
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
  public ListenerRegistries(EventExecutor controlExecutor) {
    this(new ListeningSockets(), new SniPortRegistry(), ConcurrentHashMap.newKeySet());
  }
}
