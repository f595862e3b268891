package dev.sluice.proxy.cluster;

import dev.sluice.protocol.Endpoint;
import dev.sluice.proxy.config.NodeAddressMapping;
import dev.sluice.proxy.config.RoutingSnapshot;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.connection.ClientConnection;
import dev.sluice.proxy.connection.ConnectionLimiter;
import dev.sluice.proxy.connection.ConnectionRegistry;
import dev.sluice.proxy.connection.ReconnectBarrier;
import dev.sluice.proxy.listener.ListenerManager;
import dev.sluice.proxy.memory.MemoryBudget;
import dev.sluice.proxy.metrics.DisconnectCause;
import dev.sluice.proxy.metrics.LogRateLimiter;
import dev.sluice.proxy.metrics.RemovedApiVersionLogger;
import dev.sluice.proxy.metrics.VirtualClusterMetrics;
import dev.sluice.proxy.net.ProxyContext;
import dev.sluice.proxy.tls.ServerTlsContext;
import dev.sluice.proxy.upstream.ClusterIdRegistry;
import dev.sluice.proxy.upstream.DiscoveryStatus;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import io.netty.util.concurrent.PromiseCombiner;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the active and initializing generations of one virtual cluster and their configurations. A
 * configuration is kept for as long as the lifecycle can refer to its generation.
 *
 * <p>Use only on the control thread unless noted otherwise.
 */
public final class GenerationManager {

  /** Receives the results of initializations that were not cancelled, on the control thread. */
  interface Callbacks {
    void onPrepared(int generation, int attempt);

    void onFailed(int generation, int attempt, Throwable cause);
  }

  private final ProxyContext network;
  private final VirtualClusterMetrics metrics;
  private final MemoryBudget memory;
  private final LogRateLimiter<DisconnectCause> logLimiter;
  private final ListenerManager listenerManager;
  private final Callbacks callbacks;
  private final ClusterIdRegistry clusterIds;
  private final ConnectionLimiter connectionLimiter = new ConnectionLimiter();
  private final ReconnectBarrier reconnectBarrier = new ReconnectBarrier();
  private final RemovedApiVersionLogger removedApiLogger =
      new RemovedApiVersionLogger(System::nanoTime);
  private final Map<Integer, VirtualClusterConfig> configs = new HashMap<>();
  private final Map<Integer, GenerationFactory> initializing = new HashMap<>();

  /** Cancelled initializations that have not completed yet. */
  private final Set<GenerationFactory> cancelled = new HashSet<>();

  private final NavigableMap<Integer, Generation> active = new ConcurrentSkipListMap<>();

  /** The active generations that remain only for connections that wait for their switch. */
  private final Set<Integer> retired = new TreeSet<>();

  /** The gateways whose addresses clients last learned. Kept while the cluster is stopped. */
  private List<NodeAddressMapping> admittedGateways = List.of();

  /** See {@link DiscoveryStatus#complete}. */
  private volatile boolean discoveryComplete;

  /** What the previous process knew. Set from a take-over until a generation is admitted. */
  private @Nullable InheritedRouting inherited;

  GenerationManager(
      ProxyContext network,
      VirtualClusterMetrics metrics,
      MemoryBudget memory,
      LogRateLimiter<DisconnectCause> logLimiter,
      ListenerManager listenerManager,
      ClusterIdRegistry clusterIds,
      Callbacks callbacks) {
    this.clusterIds = clusterIds;
    this.network = network;
    this.metrics = metrics;
    this.memory = memory;
    this.logLimiter = logLimiter;
    this.listenerManager = listenerManager;
    this.callbacks = callbacks;
  }

  /** Stores a generation's configuration. Must be called before {@link #prepare}. */
  void configure(int generation, VirtualClusterConfig config) {
    configs.put(generation, config);
    config.gateways().stream()
        .map(NodeAddressMapping::new)
        .flatMap(gateway -> gateway.sniHosts().stream())
        .forEach(listenerManager::addKnownHosts);
  }

  /** Makes the first generation route clients as the previous process did. */
  void inherit(InheritedRouting routing) {
    inherited = routing;
  }

  /** Returns what the newest generation knows about its brokers, or empty if there is none. */
  public Optional<RoutingSnapshot> routing() {
    return Optional.ofNullable(active.lastEntry()).map(entry -> entry.getValue().routing());
  }

  /** Discards a rejected configuration. */
  void removeConfig(int generation) {
    configs.remove(generation);
  }

  VirtualClusterConfig config(int generation) {
    var config = configs.get(generation);
    if (config == null) {
      throw new IllegalStateException(
          "Unknown generation " + generation + ". Configured generations: " + configs.keySet());
    }
    return config;
  }

  /**
   * Starts initializing a generation.
   *
   * @param serving the generation that is serving meanwhile, if any
   */
  void prepare(int generation, int attempt, Optional<Generation> serving) {
    var config = config(generation);
    var previous = Optional.ofNullable(inherited);
    var gateways =
        config.gateways().stream()
            .map(
                gateway ->
                    new NodeAddressMapping(
                        gateway,
                        admittedGateways,
                        previous.map(routing -> routing.nodeIdsByPort(gateway)).orElse(Map.of())))
            .toList();
    var factory =
        GenerationFactory.start(
            generation,
            config,
            gateways,
            clusterResources(),
            serving,
            serving.map(Generation::routing).or(() -> previous.flatMap(InheritedRouting::namesake)),
            listenerManager,
            network);
    initializing.put(generation, factory);
    factory
        .future()
        .addListener(
            (Future<Generation> future) -> {
              if (initializing.remove(generation, factory)) {
                onInitializationComplete(future, generation, attempt);
              } else if (future.isSuccess()) {
                var _ = listenerManager.release(future.getNow().release());
              }
              cancelled.remove(factory);
            });
  }

  /** See {@link GenerationFactory#dryRun}. */
  Future<Generation> prepareDryRun(
      int generation, VirtualClusterConfig config, Generation serving) {
    return GenerationFactory.dryRun(
        generation, config, clusterResources(), serving, listenerManager, network);
  }

  private GenerationFactory.ClusterResources clusterResources() {
    return new GenerationFactory.ClusterResources(
        metrics,
        memory,
        logLimiter,
        removedApiLogger,
        reconnectBarrier,
        connectionLimiter,
        clusterIds);
  }

  private void onInitializationComplete(Future<Generation> future, int generation, int attempt) {
    if (future.isSuccess()) {
      for (var previous : active.descendingMap().values()) {
        var routing = previous.routing();
        if (routing.hasSameTarget(future.getNow().config())) {
          future.getNow().upstream().brokers().updateIfEmpty(routing.brokers());
        }
      }
      if (inherited != null) {
        future.getNow().upstream().brokers().updateIfEmpty(inherited.brokers());
      }
      active.put(generation, future.getNow());
      callbacks.onPrepared(generation, attempt);
    } else {
      callbacks.onFailed(generation, attempt, future.cause());
    }
  }

  /** Applies a generation's trust settings to the connections of all generations. */
  void enforceTrust(int generation) {
    var policy = get(generation).trustPolicy();
    active.values().forEach(instance -> instance.connections().enforce(policy));
  }

  /** Sends new connections to a generation. */
  void admit(Generation generation) {
    inherited = null;
    generation.upstream().identity().onServing();
    admittedGateways = generation.endpoints().gateways();
    generation
        .upstream()
        .firstDiscovery()
        .addListener(
            _ -> {
              if (active.containsValue(generation)) {
                discoveryComplete = true;
              }
            });
    listenerManager.admit(
        generation.endpoints(),
        generation.connections()::tryAccept,
        generation.connections().context().config().limits().maxConnectionsPerAddress());
  }

  /** Cancels an initialization and releases its resources, including any it acquires later. */
  void cancel(int generation) {
    cancelInitialization(generation);
    configs.remove(generation);
    releaseResources(generation);
  }

  private void cancelInitialization(int generation) {
    var factory = initializing.remove(generation);
    if (factory != null) {
      cancelled.add(factory);
      factory.cancel();
    }
  }

  /**
   * Returns a future that completes once released and cancelled generations have closed their
   * ports.
   */
  Future<?> whenReleased() {
    var combiner = new PromiseCombiner(network.controlExecutor());
    for (var factory : cancelled) {
      // A failed initialization has also released its resources.
      Promise<Void> completed = network.controlExecutor().newPromise();
      combiner.add((Future<?>) completed);
      factory.future().addListener(_ -> completed.setSuccess(null));
    }
    Promise<Void> allCompleted = network.controlExecutor().newPromise();
    combiner.finish(allCompleted);
    Promise<Void> released = network.controlExecutor().newPromise();
    allCompleted.addListener(
        _ -> listenerManager.closeFuture().addListener(_ -> released.setSuccess(null)));
    return released;
  }

  /**
   * Releases a generation that has finished serving, and any earlier one that remains.
   *
   * @param awaitSwitches whether to keep each until its connections have left
   */
  void retire(int generation, boolean awaitSwitches) {
    configs.remove(generation);
    retired.add(generation);
    if (awaitSwitches) {
      releaseSwitched();
    } else {
      List.copyOf(retired).forEach(this::releaseResources);
    }
  }

  /** Releases the retired generations whose last connection has left. */
  void releaseSwitched() {
    retired.stream()
        .filter(generation -> get(generation).connections().isEmpty())
        .toList()
        .forEach(this::releaseResources);
  }

  private void releaseResources(int generation) {
    retired.remove(generation);
    var released = active.remove(generation);
    if (released != null) {
      var _ = listenerManager.release(released.release());
    }
  }

  /** Releases all generations, keeping only the configuration of the given one. */
  void releaseAllKeepingConfig(int retainedGeneration) {
    List.copyOf(initializing.keySet()).forEach(this::cancelInitialization);
    List.copyOf(active.keySet()).forEach(this::releaseResources);
    discoveryComplete = false;
    configs.keySet().removeIf(generation -> generation != retainedGeneration);
  }

  Generation get(int generation) {
    var instance = active.get(generation);
    if (instance == null) {
      throw new IllegalStateException(
          "Generation " + generation + " is not active. Active generations: " + active.keySet());
    }
    return instance;
  }

  /** Returns the initialized, unreleased generations, oldest first. Thread-safe. */
  public Collection<Generation> active() {
    return active.values();
  }

  /** Returns whether a generation is initialized and not released. Thread-safe. */
  boolean isActive(int generation) {
    return active.containsKey(generation);
  }

  /** Returns the number of connections of all active generations. Thread-safe. */
  int connectionCount() {
    return active.values().stream().mapToInt(generation -> generation.connections().size()).sum();
  }

  /**
   * Returns the connections of all active generations, each once. Thread-safe. A switching
   * connection joins the newer generation before it leaves the older one, so it is not missed
   * unless that generation was prepared after this call.
   */
  Stream<ClientConnection> connections() {
    var generations = List.copyOf(active.values());
    var connections = generations.stream().flatMap(generation -> generation.connections().stream());
    return generations.size() > 1 ? connections.distinct() : connections;
  }

  /** Returns the ID of a generation's upstream cluster, if known. Thread-safe. */
  public Optional<String> clusterId(int generation) {
    return Optional.ofNullable(active.get(generation)).flatMap(Generation::clusterId);
  }

  /** Returns the status of discovery, with the error of the given generation. Thread-safe. */
  DiscoveryStatus discoveryStatus(int generation) {
    return new DiscoveryStatus(
        discoveryComplete,
        Optional.ofNullable(active.get(generation))
            .flatMap(instance -> instance.upstream().discoveryError()),
        clusterId(generation));
  }

  /** Returns the brokers that at least one gateway does not expose. Thread-safe. */
  SortedSet<Integer> unmappedNodeIds(int generation) {
    var instance = active.get(generation);
    return instance == null
        ? new TreeSet<>()
        : new TreeSet<>(instance.upstream().unmappedNodeIds());
  }

  /** Returns the advertised addresses of known brokers by gateway name and ID. Thread-safe. */
  Map<String, SortedMap<Integer, Endpoint>> advertisedBrokers(int generation) {
    var instance = active.get(generation);
    return instance == null ? Map.of() : instance.upstream().brokers().advertisedAddresses();
  }

  /** Returns a generation's TLS contexts by gateway name. Thread-safe. */
  SortedMap<String, ServerTlsContext> gatewayTls(int generation) {
    var instance = active.get(generation);
    return instance == null
        ? new TreeMap<>()
        : new TreeMap<>(instance.tlsContexts().gatewayContexts());
  }

  void checkTimeouts() {
    long nowNanos = System.nanoTime();
    for (var generation : active.values()) {
      generation.connections().stream()
          .forEach(connection -> connection.checkTimeouts(nowNanos, network.config()));
    }
  }

  /** Returns the registries of the generations up to and including the given one, oldest first. */
  List<ConnectionRegistry> connectionsUpTo(int generation) {
    return active.headMap(generation, true).values().stream().map(Generation::connections).toList();
  }
}
