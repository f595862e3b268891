package dev.sluice.proxy.listener;

import io.netty.util.concurrent.EventExecutor;

/** The registries that the listeners of all virtual clusters share. */
public record ListenerRegistries(
    SniPortRegistry sniPorts,
    RetiredListenerRegistry retiredListeners,
    PortOwnerLookup portOwners) {

  /** Creates empty registries. */
  public ListenerRegistries(EventExecutor controlExecutor) {
    this(
        new SniPortRegistry(controlExecutor),
        new RetiredListenerRegistry(controlExecutor),
        new PortOwnerLookup());
  }
}
