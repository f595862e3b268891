package dev.sluice.proxy.listener;

import io.netty.util.concurrent.EventExecutor;

/** The registries that the listeners of all virtual clusters share. */
public record ListenerRegistries(
    ListeningSockets sockets,
    SniPortRegistry sniPorts,
    RetiredListenerRegistry retiredListeners,
    PortOwnerLookup portOwners) {

  /** Creates empty registries. */
  public ListenerRegistries(EventExecutor controlExecutor) {
    this(new ListeningSockets(), controlExecutor);
  }

  private ListenerRegistries(ListeningSockets sockets, EventExecutor controlExecutor) {
    this(
        sockets,
        new SniPortRegistry(sockets, controlExecutor),
        new RetiredListenerRegistry(controlExecutor),
        new PortOwnerLookup());
  }
}
