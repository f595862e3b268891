// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.listener;

import static dev.sluice.proxy.runtime.net.NettyFutures.allDone;
import static dev.sluice.proxy.runtime.net.NettyFutures.then;

import dev.sluice.proxy.lifecycle.listener.BindAddress;
import dev.sluice.proxy.lifecycle.listener.ListenerKey;
import dev.sluice.proxy.lifecycle.listener.ListenerSet;
import dev.sluice.proxy.runtime.config.SniHostPattern;
import dev.sluice.proxy.runtime.config.TruncatedListFormat;
import dev.sluice.proxy.runtime.net.AcceptedConnection;
import dev.sluice.proxy.runtime.net.ProxyContext;
import dev.sluice.proxy.runtime.net.VirtualClusterTimers;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns the listeners of a virtual cluster across its generations. {@link ListenerSet} decides which
 * are open. An address that two generations use is bound once and stays bound during a handover.
 *
 * <p>A new listener does not accept until {@link #admit}; connections wait in the kernel backlog.
 * The exception is a specific address bound alongside a wildcard listener: it takes over that
 * listener's traffic, so it accepts immediately.
 *
 * <p>Use only on the control thread unless noted otherwise.
 */
public final class ListenerManager {

  private static final Logger LOG = LoggerFactory.getLogger(ListenerManager.class);

  private record Target(
      GatewayEndpoints endpoints, ConnectionAcceptor acceptor, int maxConnectionsPerAddress) {

    void startAccepting(PortListener listener) {
      var endpoint = endpoints.replacementFor(listener.endpoint());
      listener.setMaxConnectionsPerAddress(maxConnectionsPerAddress);
      listener.startAccepting(endpoint, client -> acceptor.tryAccept(client, endpoint));
    }
  }

  private final String virtualCluster;
  private final ProxyContext proxy;
  private final EventExecutor controlExecutor;
  private final ListenerRegistries registries;
  private final VirtualClusterTimers timers;
  private final NavigableMap<ListenerKey, PortListener> listeners = new ConcurrentSkipListMap<>();
  private volatile ListenerSet listenerSet = ListenerSet.EMPTY;

  /** The recipient of new connections, or null while accepting is paused. */
  private @Nullable Target target;

  private Future<?> closeFuture;
  private boolean hasRetiredListeners;

  public ListenerManager(String virtualCluster, ProxyContext proxy, ListenerRegistries registries) {
    this.virtualCluster = virtualCluster;
    this.proxy = proxy;
    this.registries = registries;
    this.controlExecutor = proxy.controlExecutor();
    this.timers = new VirtualClusterTimers(proxy);
    this.closeFuture = controlExecutor.newSucceededFuture(null);
  }

  /**
   * Returns the ports kept open only for clients with stale metadata, with their closing times.
   * Thread-safe.
   */
  public SortedMap<Integer, Instant> retiredPorts() {
    var ports = new TreeMap<Integer, Instant>();
    listenerSet
        .lingering()
        .forEach((key, deadline) -> ports.put(key.bindAddress().port(), deadline));
    return ports;
  }

  /**
   * Acquires a reference to the listener of each endpoint, binding it if necessary. Conflicting
   * retired listeners are closed first.
   *
   * @return the keys to pass to {@link #release}; fails with {@link PortBindException}, in which
   *     case nothing is acquired
   */
  public Future<Set<ListenerKey>> acquire(Collection<GatewayEndpoint> endpoints) {
    var addresses =
        endpoints.stream().map(endpoint -> endpoint.listenerKey().bindAddress()).toList();
    apply(listenerSet.yieldToOwnGeneration(addresses, proxy.clock().instant()));
    var closing = new ArrayList<Future<?>>();
    for (var other : List.copyOf(registries.managers())) {
      if (other.hasRetiredListeners && !other.equals(this)) {
        closing.add(other.closeRetired(addresses));
      }
    }
    return then(allDone(closing, controlExecutor), controlExecutor, _ -> bindWhenClosed(endpoints));
  }

  /** Binds once no listener is closing, because a port stays in use until its close completes. */
  private Future<Set<ListenerKey>> bindWhenClosed(Collection<GatewayEndpoint> endpoints) {
    if (closeFuture.isDone()) {
      return bindAll(endpoints);
    }
    return then(closeFuture, controlExecutor, _ -> bindWhenClosed(endpoints));
  }

  private Future<Set<ListenerKey>> bindAll(Collection<GatewayEndpoint> endpoints) {
    var endpointsByKey = new LinkedHashMap<ListenerKey, GatewayEndpoint>();
    endpoints.forEach(endpoint -> endpointsByKey.put(endpoint.listenerKey(), endpoint));
    var transition = listenerSet.retain(endpointsByKey.keySet());
    for (var key : transition.toOpen()) {
      listeners.put(key, bind(Objects.requireNonNull(endpointsByKey.get(key))));
    }
    apply(transition);
    var attempted = new LinkedHashMap<ListenerKey, PortListener>();
    endpointsByKey.keySet().forEach(key -> attempted.put(key, listeners.get(key)));
    var binds = attempted.values().stream().map(PortListener::bindFuture).toList();
    var bindsEnded = allDone(binds, controlExecutor);
    return then(bindsEnded, controlExecutor, _ -> keepAllOrRollBack(endpointsByKey, attempted));
  }

  private Future<Set<ListenerKey>> keepAllOrRollBack(
      Map<ListenerKey, GatewayEndpoint> endpoints, Map<ListenerKey, PortListener> attempted) {
    var failures = new ArrayList<PortBindException.Failure>();
    for (var endpoint : endpoints.entrySet()) {
      var cause = Objects.requireNonNull(attempted.get(endpoint.getKey())).bindFuture().cause();
      if (cause != null) {
        failures.add(new PortBindException.Failure(endpoint.getValue(), cause));
      }
    }
    if (failures.isEmpty()) {
      return controlExecutor.newSucceededFuture(endpoints.keySet());
    }
    var error = new PortBindException(failures);
    return then(rollBack(attempted), controlExecutor, _ -> controlExecutor.newFailedFuture(error));
  }

  /**
   * Undoes a failed acquisition. Listeners that failed to bind are removed for all generations, so
   * that the next attempt binds again. Listeners that were replaced meanwhile are left alone.
   */
  private Future<?> rollBack(Map<ListenerKey, PortListener> attempted) {
    var acquired = new ArrayList<ListenerKey>();
    var failed = new ArrayList<ListenerKey>();
    for (var entry : attempted.entrySet()) {
      var listener = entry.getValue();
      boolean replaced = !listener.equals(listeners.get(entry.getKey()));
      if (replaced) {
        continue;
      }
      acquired.add(entry.getKey());
      if (!listener.bindFuture().isSuccess()) {
        failed.add(entry.getKey());
      }
    }
    apply(listenerSet.onBindFailed(failed));
    return release(acquired);
  }

  /** Remembers SNI host names, so that their clients retry while they have no listener. */
  public void addKnownHosts(SniHostPattern pattern) {
    registries.sniPorts().addKnownHosts(pattern);
  }

  /** Names the virtual clusters of this process that listen on the given ports. Thread-safe. */
  public SortedMap<Integer, String> findPortOwners(Collection<Integer> ports) {
    var owners = new TreeMap<Integer, String>();
    for (var manager : registries.managers()) {
      for (int port : ports) {
        if (manager.listenersOn(port).anyMatch(listener -> listener.bindFuture().isSuccess())) {
          owners.put(port, "virtual cluster " + manager.virtualCluster);
        }
      }
    }
    return owners;
  }

  /** Releases one reference to each listener. */
  public Future<?> release(Collection<ListenerKey> keys) {
    apply(listenerSet.release(keys, proxy.clock().instant()));
    return closeFuture;
  }

  /** Closes retired listeners on addresses that another virtual cluster needs. */
  private Future<?> closeRetired(Collection<BindAddress> addresses) {
    apply(listenerSet.yieldToOtherCluster(addresses, proxy.clock().instant()));
    return closeFuture;
  }

  /** Adopts a new listener set: closes the listeners that it drops, and marks the retired ones. */
  private void apply(ListenerSet.Update transition) {
    var previouslyRetired = listenerSet.lingering().keySet();
    listenerSet = transition.listeners();
    if (!transition.toClose().isEmpty()) {
      var closing = new ArrayList<Future<?>>(List.of(closeFuture));
      for (var key : transition.toClose()) {
        closing.add(Objects.requireNonNull(listeners.remove(key)).close());
      }
      closeFuture = allDone(closing, controlExecutor);
    }
    if (listeners.isEmpty()) {
      registries.managers().remove(this);
    } else {
      registries.managers().add(this);
    }
    listeners.forEach((key, listener) -> listener.setRetired(listenerSet.isLingering(key)));
    logPorts("Keeping old ports open for clients with stale metadata", transition.toLinger());
    logPorts(
        "Stopped listening on old ports that were kept open for clients with stale metadata",
        transition.toClose().stream().filter(previouslyRetired::contains).toList());
    scheduleNextExpiry();
  }

  private void scheduleNextExpiry() {
    var nextExpiry = listenerSet.nextExpiry();
    hasRetiredListeners = nextExpiry.isPresent();
    if (nextExpiry.isEmpty()) {
      timers.cancel(VirtualClusterTimers.Type.RETIRED_LISTENER);
      return;
    }
    var expiry = nextExpiry.get();
    Runnable closeExpired = () -> apply(listenerSet.expire(expiry));
    timers.schedule(VirtualClusterTimers.Type.RETIRED_LISTENER, expiry, closeExpired);
  }

  private void logPorts(String message, Collection<ListenerKey> keys) {
    if (!keys.isEmpty()) {
      var ports = keys.stream().map(key -> key.bindAddress().port()).distinct().toList();
      LOG.atInfo()
          .addKeyValue("virtualCluster", virtualCluster)
          .addKeyValue("ports", TruncatedListFormat.format(ports))
          .log(message);
    }
  }

  /** Returns a future that succeeds once all sockets released so far are closed. */
  public Future<?> closeFuture() {
    return closeFuture;
  }

  private PortListener bind(GatewayEndpoint endpoint) {
    var listener = new PortListener(endpoint, controlExecutor);
    if (endpoint.sniHosts().isPresent()) {
      registries.sniPorts().bind(listener, registries.sockets(), proxy);
      return listener;
    }
    var address = endpoint.localAddress();
    var overlapping =
        listenersOn(address.getPort()).filter(other -> other.overlaps(address)).toList();
    var sockets = registries.sockets();
    var socket =
        sockets.open(
            proxy,
            address,
            overlapping.stream().flatMap(other -> other.socket().stream()).toList(),
            _ -> listener.onAccepted(),
            client -> listener.dispatch(AcceptedConnection.of(client)));
    listener.bind(socket);
    var bound = socket.bindFuture();
    bound.addListener(
        _ -> {
          if (bound.isSuccess()) {
            acceptIfShadowing(listener, endpoint, overlapping);
          }
        });
    return listener;
  }

  /**
   * Starts to accept at once on a socket for a specific IP address if a wildcard socket has the
   * same port. The kernel prefers the specific socket, so clients would otherwise hang in its
   * backlog until the reload completes.
   */
  private void acceptIfShadowing(
      PortListener listener, GatewayEndpoint endpoint, List<PortListener> overlapping) {
    // An earlier callback of the same bind may already have released the listener.
    boolean released = !listener.equals(listeners.get(endpoint.listenerKey()));
    if (released || target == null) {
      return;
    }
    if (overlapping.stream().anyMatch(other -> other.isShadowedBy(endpoint.localAddress()))) {
      target.startAccepting(listener);
    }
  }

  private Stream<PortListener> listenersOn(int port) {
    var from = new ListenerKey(new BindAddress("", port));
    var to = new ListenerKey(new BindAddress("", port + 1));
    return listeners.subMap(from, to).values().stream();
  }

  /**
   * Passes queued and new connections on all listeners to the acceptor. Each listener's endpoint is
   * mapped to one of the given endpoints.
   */
  public void admit(
      GatewayEndpoints endpoints, ConnectionAcceptor acceptor, int maxConnectionsPerAddress) {
    target = new Target(endpoints, acceptor, maxConnectionsPerAddress);
    listeners.values().forEach(target::startAccepting);
    apply(listenerSet.activate(endpoints.gatewayNames(), proxy.clock().instant()));
  }

  /** Queues new connections until the next {@link #admit}. */
  public void pauseAccepting() {
    target = null;
    listenerSet = listenerSet.suspend();
    listeners.values().forEach(PortListener::pauseAccepting);
  }

  /**
   * Closes all listeners, even those still referenced, so that clients connect elsewhere.
   *
   * @return a future that succeeds once the backlogs have been accepted and the sockets are closed
   */
  public Future<?> closeAll() {
    target = null;
    apply(listenerSet.closeAll());
    return closeFuture;
  }
}
