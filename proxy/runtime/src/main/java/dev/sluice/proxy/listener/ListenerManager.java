package dev.sluice.proxy.listener;

import dev.sluice.lifecycle.listener.ListenerKey;
import dev.sluice.lifecycle.listener.ListenerSet;
import dev.sluice.lifecycle.reload.BindAddress;
import dev.sluice.proxy.config.SniHostPattern;
import dev.sluice.proxy.config.TruncatedListFormat;
import dev.sluice.proxy.net.AcceptedConnection;
import dev.sluice.proxy.net.ProxyContext;
import dev.sluice.proxy.net.VirtualClusterTimers;
import io.netty.channel.ChannelFuture;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import io.netty.util.concurrent.PromiseCombiner;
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
import java.util.concurrent.CompletionStage;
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
  private final ProxyContext network;
  private final ListenerRegistries context;
  private final VirtualClusterTimers timers;
  private final NavigableMap<ListenerKey, PortListener> listeners = new TreeMap<>();
  private volatile ListenerSet listenerSet = ListenerSet.EMPTY;

  /** The recipient of new connections, or null while accepting is paused. */
  private @Nullable Target target;

  private Future<?> closeFuture;

  public ListenerManager(String virtualCluster, ProxyContext network, ListenerRegistries context) {
    this.virtualCluster = virtualCluster;
    this.network = network;
    this.context = context;
    this.timers = new VirtualClusterTimers(network);
    this.closeFuture = network.controlExecutor().newSucceededFuture(null);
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
    Promise<Set<ListenerKey>> promise = network.controlExecutor().newPromise();
    var addresses =
        endpoints.stream().map(endpoint -> endpoint.listenerKey().bindAddress()).toList();
    apply(listenerSet.yieldToOwnGeneration(addresses, network.clock().instant()));
    // A port stays in use until its close completes.
    context
        .retiredListeners()
        .closeRetired(addresses, this)
        .addListener(_ -> whenClosed(() -> bindAll(endpoints, promise)));
    return promise;
  }

  private void whenClosed(Runnable callback) {
    if (closeFuture.isDone()) {
      callback.run();
    } else {
      closeFuture.addListener(_ -> whenClosed(callback));
    }
  }

  private void bindAll(Collection<GatewayEndpoint> endpoints, Promise<Set<ListenerKey>> promise) {
    var endpointsByKey = new LinkedHashMap<ListenerKey, GatewayEndpoint>();
    endpoints.forEach(endpoint -> endpointsByKey.put(endpoint.listenerKey(), endpoint));
    var transition = listenerSet.retain(endpointsByKey.keySet());
    transition
        .toOpen()
        .forEach(key -> listeners.put(key, bind(Objects.requireNonNull(endpointsByKey.get(key)))));
    apply(transition);
    var attempted = new LinkedHashMap<ListenerKey, PortListener>();
    endpointsByKey.keySet().forEach(key -> attempted.put(key, listener(key)));
    List<PortBindException.Failure> failures = new ArrayList<>();
    var attempts = new PromiseCombiner(network.controlExecutor());
    endpointsByKey.forEach(
        (key, endpoint) -> {
          Promise<Void> attempt = network.controlExecutor().newPromise();
          attempts.add((Future<?>) attempt);
          listener(key)
              .bindFuture()
              .addListener(
                  future -> {
                    if (!future.isSuccess()) {
                      failures.add(new PortBindException.Failure(endpoint, future.cause()));
                    }
                    attempt.setSuccess(null);
                  });
        });
    finish(attempts)
        .addListener(
            _ -> {
              if (failures.isEmpty()) {
                promise.setSuccess(endpointsByKey.keySet());
              } else {
                rollBack(attempted)
                    .addListener(_ -> promise.setFailure(new PortBindException(failures)));
              }
            });
  }

  /**
   * Undoes a failed acquisition. Listeners that failed to bind are removed for all generations, so
   * that the next attempt binds again. Listeners that were replaced meanwhile are left alone.
   */
  private Future<?> rollBack(Map<ListenerKey, PortListener> attempted) {
    var owned = new LinkedHashMap<>(attempted);
    owned.entrySet().removeIf(entry -> !entry.getValue().equals(listeners.get(entry.getKey())));
    apply(
        listenerSet.onBindFailed(
            owned.entrySet().stream()
                .filter(entry -> !entry.getValue().bindFuture().isSuccess())
                .map(Map.Entry::getKey)
                .toList()));
    return release(owned.keySet());
  }

  /** Remembers SNI host names, so that their clients retry while they have no listener. */
  public void addKnownHosts(SniHostPattern pattern) {
    context.sniPorts().addKnownHosts(pattern);
  }

  /** Describes the known owners of ports that could not be bound. Completes on another thread. */
  public CompletionStage<SortedMap<Integer, String>> findPortOwners(Collection<Integer> ports) {
    return context.portOwners().findOwners(ports);
  }

  /** Releases one reference to each listener. */
  public Future<?> release(Collection<ListenerKey> keys) {
    apply(listenerSet.release(keys, network.clock().instant()));
    return closeFuture;
  }

  /** Closes retired listeners on addresses that another virtual cluster needs. */
  Future<?> closeRetired(Collection<BindAddress> addresses) {
    apply(listenerSet.yieldToOtherCluster(addresses, network.clock().instant()));
    return closeFuture;
  }

  private void apply(ListenerSet.Update transition) {
    var previouslyRetired = listenerSet.lingering().keySet();
    listenerSet = transition.listeners();
    if (!transition.toClose().isEmpty()) {
      var closing = new PromiseCombiner(network.controlExecutor());
      closing.add((Future<?>) closeFuture);
      transition.toClose().forEach(key -> closing.add((Future<?>) close(key)));
      closeFuture = finish(closing);
    }
    listeners.forEach((key, listener) -> listener.setRetired(listenerSet.isLingering(key)));
    logPorts("Keeping old ports open for clients with stale metadata", transition.toLinger());
    logPorts(
        "Stopped listening on old ports that were kept open for clients with stale metadata",
        transition.toClose().stream().filter(previouslyRetired::contains).toList());
    var nextExpiry = listenerSet.nextExpiry();
    context.retiredListeners().update(this, nextExpiry.isPresent());
    nextExpiry.ifPresentOrElse(
        expiry ->
            timers.schedule(
                VirtualClusterTimers.Type.RETIRED_LISTENER,
                expiry,
                () -> apply(listenerSet.expire(expiry))),
        () -> timers.cancel(VirtualClusterTimers.Type.RETIRED_LISTENER));
  }

  private void logPorts(String message, Collection<ListenerKey> keys) {
    if (!keys.isEmpty()) {
      LOG.atInfo()
          .addKeyValue("virtualCluster", virtualCluster)
          .addKeyValue(
              "ports",
              TruncatedListFormat.format(
                  keys.stream().map(key -> key.bindAddress().port()).distinct().toList()))
          .log(message);
    }
  }

  private PortListener listener(ListenerKey key) {
    return Objects.requireNonNull(listeners.get(key), key::toString);
  }

  private Future<?> close(ListenerKey key) {
    var listener = listener(key);
    listeners.remove(key);
    context.portOwners().unregister(listener.endpoint().localAddress(), virtualCluster);
    return listener.close();
  }

  private Future<Void> finish(PromiseCombiner combiner) {
    Promise<Void> combined = network.controlExecutor().newPromise();
    combiner.finish(combined);
    return combined;
  }

  /** Returns a future that succeeds once all sockets released so far are closed. */
  public Future<?> closeFuture() {
    return closeFuture;
  }

  /**
   * Binds an endpoint. If it overlaps another listener, SO_REUSEPORT is set only during the bind.
   */
  private PortListener bind(GatewayEndpoint endpoint) {
    var listener = new PortListener(endpoint, network.controlExecutor());
    if (endpoint.sniHosts().isPresent()) {
      registerWithSniPort(endpoint, listener);
      return listener;
    }
    var overlapping =
        listenersOnSamePort(endpoint).stream()
            .filter(other -> other.overlaps(endpoint.localAddress()))
            .toList();
    var reusePort = network.transport().reusePortOption();
    overlapping.forEach(other -> other.retainReusePort(reusePort));
    context
        .sockets()
        .open(
            network,
            endpoint.localAddress(),
            !overlapping.isEmpty(),
            _ -> listener.onAccepted(),
            client -> listener.dispatch(AcceptedConnection.of(client)))
        .addListener(
            (ChannelFuture future) ->
                network
                    .controlExecutor()
                    .execute(
                        () -> {
                          overlapping.forEach(other -> other.releaseReusePort(reusePort));
                          onBindComplete(listener, future, overlapping);
                        }));
    return listener;
  }

  private Collection<PortListener> listenersOnSamePort(GatewayEndpoint endpoint) {
    int port = endpoint.localAddress().getPort();
    return listeners
        .subMap(
            new ListenerKey(new BindAddress("", port)),
            true,
            new ListenerKey(new BindAddress("", port + 1)),
            false)
        .values();
  }

  private void registerWithSniPort(GatewayEndpoint endpoint, PortListener listener) {
    context
        .sniPorts()
        .register(endpoint, listener, network)
        .addListener(
            (Future<ListenerSocket> future) -> {
              if (future.isSuccess()) {
                context.portOwners().register(endpoint.localAddress(), virtualCluster);
                listener.onBound(future.getNow());
              } else {
                listener.onBindFailed(future.cause());
              }
            });
  }

  private void onBindComplete(
      PortListener listener, ChannelFuture future, List<PortListener> overlapping) {
    var address = listener.endpoint().localAddress();
    if (!future.isSuccess()) {
      listener.onBindFailed(future.cause());
      return;
    }
    if (!overlapping.isEmpty()) {
      future.channel().config().setOption(network.transport().reusePortOption(), false);
    }
    context.portOwners().register(address, virtualCluster);
    // This runs callbacks synchronously, and they may release the listener again.
    listener.onBound(ListenerSocket.dedicated(future.channel()));
    if (target != null
        && listener.equals(listeners.get(listener.endpoint().listenerKey()))
        && overlapping.stream().anyMatch(other -> other.isShadowedBy(address))) {
      target.startAccepting(listener);
    }
  }

  /**
   * Passes queued and new connections on all listeners to the acceptor. Each listener's endpoint is
   * mapped to one of the given endpoints.
   */
  public void admit(
      GatewayEndpoints endpoints, ConnectionAcceptor acceptor, int maxConnectionsPerAddress) {
    target = new Target(endpoints, acceptor, maxConnectionsPerAddress);
    listeners.values().forEach(target::startAccepting);
    apply(listenerSet.activate(endpoints.gatewayNames(), network.clock().instant()));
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
