// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import static dev.sluice.proxy.runtime.net.NettyFutures.toStage;

import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.config.NodeAddressMapping;
import dev.sluice.proxy.runtime.config.RoutingSnapshot;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.connection.ClientConnection;
import dev.sluice.proxy.runtime.connection.ConnectionRegistry;
import dev.sluice.proxy.runtime.listener.ListenerManager;
import dev.sluice.proxy.runtime.upstream.DiscoveryStatus;
import dev.sluice.proxy.runtime.upstream.UpstreamCluster;
import io.netty.util.concurrent.Future;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Holds the generations of one virtual cluster, from the start of their preparation until they are
 * released.
 *
 * <p>Use only on the control thread unless noted otherwise.
 */
public final class GenerationManager {

  private final ClusterResources resources;
  private final ListenerManager listenerManager;
  private final NavigableMap<Integer, Generation> active = new ConcurrentSkipListMap<>();

  /** The replaced generations that stay active until their last connection has moved or closed. */
  private final Set<Integer> retired = new TreeSet<>();

  /** The configuration of the next generation, while its files are being read. */
  private @Nullable Future<VirtualClusterConfig> pendingConfig;

  /** The factory of the generation that is being prepared, if any. */
  private @Nullable GenerationFactory preparing;

  /** Completes when the cancelled preparations have closed their ports. */
  private CompletableFuture<?> cancelled = CompletableFuture.completedFuture(true);

  /** The gateways whose addresses clients last learned. Kept while the cluster is stopped. */
  private List<NodeAddressMapping> admittedGateways = List.of();

  /** See {@link DiscoveryStatus#complete}. */
  private volatile boolean discoveryComplete;

  /** What the previous process knew. Set from a take-over until a generation is admitted. */
  private @Nullable InheritedRouting inherited;

  /** What the last generation knew when it stopped, because its bootstrap servers may leave. */
  private @Nullable RoutingSnapshot stoppedRouting;

  GenerationManager(ClusterResources resources) {
    this.resources = resources;
    this.listenerManager = resources.listeners();
  }

  /** Makes the first generation route clients as the previous process did. */
  void inherit(InheritedRouting routing) {
    inherited = routing;
  }

  /** Returns what the newest generation knows about its brokers, or empty if there is none. */
  public Optional<RoutingSnapshot> routing() {
    return Optional.ofNullable(active.lastEntry()).map(entry -> entry.getValue().routing());
  }

  /** Returns the {@link Generation#warnings} of the newest generation. */
  public List<String> warnings() {
    return active.isEmpty() ? List.of() : active.lastEntry().getValue().warnings();
  }

  /**
   * Starts preparing a generation. Only one is prepared at a time.
   *
   * @param config completes when the digests of its files are known
   * @param serving the generation that is serving meanwhile, if any
   * @param changedFrom the previous settings, or empty if only renewable files differ from them;
   *     ignored if a generation is serving
   * @param onResult receives the result, unless the preparation is cancelled
   */
  void prepare(
      int number,
      Future<VirtualClusterConfig> config,
      Optional<Generation> serving,
      Optional<PreviousConfig> changedFrom,
      Consumer<Future<Generation>> onResult) {
    var control = resources.proxy().controlExecutor();
    Runnable proceed = () -> onConfigRead(number, config, serving, changedFrom, onResult);
    pendingConfig = config;
    if (config.isSuccess()) {
      proceed.run();
    } else {
      // Deferred so that the caller can finish its transition first.
      config.addListener(_ -> control.execute(proceed));
    }
  }

  private void onConfigRead(
      int number,
      Future<VirtualClusterConfig> config,
      Optional<Generation> serving,
      Optional<PreviousConfig> changedFrom,
      Consumer<Future<Generation>> onResult) {
    if (!config.equals(pendingConfig)) {
      return; // The preparation was cancelled while the files were being read.
    }
    pendingConfig = null;
    if (!config.isSuccess()) {
      onResult.accept(resources.proxy().controlExecutor().newFailedFuture(config.cause()));
      return;
    }
    var factory = createFactory(number, config.getNow(), serving, changedFrom);
    preparing = factory;
    var result = factory.start();
    result.addListener(_ -> onPreparationEnded(number, factory, result, onResult));
  }

  private GenerationFactory createFactory(
      int number,
      VirtualClusterConfig config,
      Optional<Generation> serving,
      Optional<PreviousConfig> changedFrom) {
    Optional<RoutingSnapshot> servingRouting;
    PreviousConfig previousConfig;
    if (serving.isPresent()) {
      servingRouting = Optional.of(serving.get().routing());
      previousConfig = PreviousConfig.of(serving.get().config());
    } else {
      servingRouting = inherited == null ? Optional.empty() : inherited.withSameName();
      previousConfig = changedFrom.orElse(PreviousConfig.of(config));
    }
    var gateways = createAddressMappings(config);
    boolean knowsBrokers = !brokersBeforeStop(config).isEmpty();
    var purpose = GenerationFactory.Purpose.SERVE;
    return new GenerationFactory(
        number,
        config,
        gateways,
        resources,
        serving,
        servingRouting,
        previousConfig,
        knowsBrokers,
        purpose);
  }

  /**
   * Returns the brokers that were known when the virtual cluster stopped, if its target is the
   * same. Without a cluster ID, the bootstrap servers may lead to another cluster by now.
   */
  private Map<Integer, Endpoint> brokersBeforeStop(VirtualClusterConfig config) {
    if (stoppedRouting == null
        || stoppedRouting.clusterId() == null
        || stoppedRouting.isTargetChanged(config)) {
      return Map.of();
    }
    return stoppedRouting.brokers();
  }

  /** Maps each gateway's addresses to brokers, keeping the ports that clients already know. */
  private List<NodeAddressMapping> createAddressMappings(VirtualClusterConfig config) {
    var mappings = new ArrayList<NodeAddressMapping>();
    for (var gateway : config.gateways()) {
      Map<Integer, Integer> inheritedNodeIds =
          inherited == null ? Map.of() : inherited.nodeIdsByPort(gateway);
      var mapping = new NodeAddressMapping(gateway, admittedGateways, inheritedNodeIds);
      mapping.sniHosts().ifPresent(listenerManager::addKnownHosts);
      mappings.add(mapping);
    }
    return mappings;
  }

  private void onPreparationEnded(
      int number,
      GenerationFactory factory,
      Future<Generation> result,
      Consumer<Future<Generation>> onResult) {
    if (!factory.equals(preparing)) {
      return; // The preparation was cancelled.
    }
    preparing = null;
    if (result.isSuccess()) {
      activate(number, result.getNow());
    }
    onResult.accept(result);
  }

  /**
   * Adds a prepared generation. If it has not discovered any brokers, it starts with the addresses
   * that an earlier generation or the previous process knew for the same target.
   */
  private void activate(int number, Generation generation) {
    var brokers = generation.upstream().brokers();
    for (var previous : active.descendingMap().values()) {
      var routing = previous.routing();
      if (routing.hasSameTarget(generation.config())) {
        brokers.updateIfEmpty(routing.brokers());
      }
    }
    if (!active.isEmpty()) {
      generation.upstream().inheritMisroutings(active.lastEntry().getValue().upstream());
    }
    if (inherited != null) {
      brokers.updateIfEmpty(inherited.brokers());
    }
    brokers.updateIfEmpty(brokersBeforeStop(generation.config()));
    active.put(number, generation);
  }

  ClusterResources resources() {
    return resources;
  }

  /**
   * Applies newer CRLs and users to all generations and their connections. Thread-safe and
   * blocking.
   */
  void applyRevocations() {
    boolean changed = false;
    for (var generation : active.values()) {
      if (generation.tlsContexts().reloadCrls()) {
        resources.registries().crls().remember(generation.config(), generation.tlsContexts());
        changed = true;
      }
      changed |= generation.logins().reloadUsers();
    }
    if (changed) {
      recheckTrust();
    }
  }

  private void recheckTrust() {
    for (var generation : active.values()) {
      generation.connections().recheckTrust(resources.proxy().controlExecutor());
    }
  }

  /** Applies a generation's trust settings to the connections of all generations. */
  void enforceTrust(Generation generation) {
    var policy = generation.trustPolicy();
    active.values().forEach(instance -> instance.connections().enforce(policy));
  }

  /** Sends new connections to a generation. */
  void admit(Generation generation) {
    inherited = null;
    stoppedRouting = null;
    generation.upstream().identity().onServing();
    resources.registries().crls().remember(generation.config(), generation.tlsContexts());
    admittedGateways = generation.endpoints().gateways();
    generation.upstream().firstDiscovery().addListener(_ -> onFirstDiscovery(generation));
    listenerManager.admit(
        generation.endpoints(),
        generation.connections()::tryAccept,
        generation.config().limits().maxConnectionsPerAddress());
  }

  private void onFirstDiscovery(Generation generation) {
    // The generation may have been released before the brokers answered.
    if (active.containsValue(generation)) {
      discoveryComplete = true;
    }
  }

  /** Releases a generation that has not served, including what its preparation acquires later. */
  void cancel(int generation) {
    cancelPreparation();
    releaseResources(generation);
  }

  private void cancelPreparation() {
    pendingConfig = null;
    var factory = preparing;
    preparing = null;
    if (factory != null) {
      // A cancelled preparation fails once its ports have closed, so the failure is expected.
      var portsClosed = toStage(factory.cancel()).handle((_, _) -> true);
      cancelled = CompletableFuture.allOf(cancelled, portsClosed);
    }
  }

  /** Returns a stage that completes once the cancelled preparations have closed their ports. */
  CompletionStage<?> whenCancelled() {
    return cancelled;
  }

  /**
   * Releases a generation that has finished serving, and any earlier one that remains.
   *
   * @param awaitSwitches true to keep each generation until its connections have moved to the next
   *     one, and false to force-close them now
   */
  void retire(int generation, boolean awaitSwitches) {
    retired.add(generation);
    if (awaitSwitches) {
      releaseSwitched();
    } else {
      List.copyOf(retired).forEach(this::releaseResources);
    }
  }

  /** Releases the retired generations whose last connection has left. */
  void releaseSwitched() {
    if (retired.isEmpty()) {
      return;
    }
    var unused = retired.stream().filter(number -> get(number).connections().isEmpty()).toList();
    unused.forEach(this::releaseResources);
  }

  private void releaseResources(int generation) {
    retired.remove(generation);
    var released = active.remove(generation);
    if (released != null) {
      if (active.isEmpty()) {
        stoppedRouting = released.routing();
      }
      var listenerKeys = released.release();
      var _ = listenerManager.release(listenerKeys);
    }
  }

  void releaseAll() {
    cancelPreparation();
    List.copyOf(active.keySet()).forEach(this::releaseResources);
    discoveryComplete = false;
  }

  /** Returns a generation that is prepared and not released. Thread-safe. */
  Optional<Generation> find(int generation) {
    return Optional.ofNullable(active.get(generation));
  }

  Generation get(int generation) {
    return find(generation)
        .orElseThrow(
            () -> new IllegalStateException("Generation " + generation + " is not active"));
  }

  /** Returns the initialized, unreleased generations, oldest first. Thread-safe. */
  public Collection<Generation> active() {
    return active.values();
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

  /** Returns the status of discovery, with the error of the given generation. Thread-safe. */
  DiscoveryStatus discoveryStatus(int generation) {
    var upstream = find(generation).map(Generation::upstream);
    return new DiscoveryStatus(
        discoveryComplete,
        upstream.flatMap(UpstreamCluster::discoveryError),
        upstream.flatMap(UpstreamCluster::clusterId),
        upstream.flatMap(it -> it.identity().overlap()));
  }

  /** Returns the advertised addresses of known brokers by gateway name and ID. Thread-safe. */
  Map<String, SortedMap<Integer, Endpoint>> advertisedBrokers(int generation) {
    var instance = active.get(generation);
    return instance == null ? Map.of() : instance.upstream().brokers().advertisedAddresses();
  }

  void checkTimeouts() {
    long nowNanos = System.nanoTime();
    for (var generation : active.values()) {
      if (!generation.connections().isEmpty()) {
        generation.connections().stream()
            .forEach(connection -> connection.checkTimeouts(nowNanos, resources.proxy().config()));
      }
    }
  }

  /** Returns the registries of the generations up to and including the given one, oldest first. */
  List<ConnectionRegistry> connectionsUpTo(int generation) {
    return active.headMap(generation, true).values().stream().map(Generation::connections).toList();
  }
}
