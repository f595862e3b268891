package dev.sluice.proxy;

import dev.sluice.lifecycle.FailurePolicy;
import dev.sluice.lifecycle.LifecycleEvent;
import dev.sluice.lifecycle.LifecycleSnapshot;
import dev.sluice.lifecycle.RetryDecision;
import dev.sluice.lifecycle.StartupBarrier;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterState;
import dev.sluice.lifecycle.VirtualClusterState.Barrier;
import dev.sluice.lifecycle.VirtualClusterState.Ending;
import dev.sluice.lifecycle.VirtualClusterState.Failed;
import dev.sluice.lifecycle.VirtualClusterState.Stopped;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import io.netty.util.concurrent.PromiseCombiner;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns the virtual clusters of a proxy and coordinates their startup, failure handling and
 * shutdown.
 *
 * <p>The accessors are thread-safe. All other methods must be called on the control thread.
 */
final class VirtualClusterManager {

  private static final Logger LOG = LoggerFactory.getLogger(Proxy.class);

  /** The number of removed virtual clusters whose history is kept in case they are added again. */
  private static final int FORMER_LIVES = 1_000;

  private final ProxyConfig spec;
  private final NetworkContext engine;
  private final Runnable whenOver;
  private final List<LifecycleListener> listeners = new CopyOnWriteArrayList<>();
  private final ReloadCoordinator reloads;
  private final Map<String, LifecycleSnapshot> formerLives = new LinkedHashMap<>();

  /** Copy-on-write. */
  private volatile SequencedMap<String, VirtualCluster> hosts = new LinkedHashMap<>();

  /** Succeeds once all removed virtual clusters have released their resources. */
  private Future<?> removed;

  private boolean barrierOpened;
  private volatile @Nullable ShutdownResult ending;

  /**
   * Creates the virtual clusters without starting them.
   *
   * @param whenOver called during shutdown, possibly more than once, when all clusters have stopped
   *     and released their resources
   */
  VirtualClusterManager(
      ProxyConfig spec, NetworkContext engine, LifecycleListener listener, Runnable whenOver) {
    this.spec = spec;
    this.engine = engine;
    this.whenOver = whenOver;
    this.removed = engine.control().newSucceededFuture(null);
    this.reloads = new ReloadCoordinator(this, engine);
    listeners.add(new TransitionLogger());
    listeners.add(listener);
    listeners.add(reloads);
    var first = new LinkedHashMap<String, VirtualCluster>();
    for (var cluster : spec.virtualClusters()) {
      first.put(cluster.name(), host(cluster, barrier()));
    }
    hosts = first;
  }

  /** Returns the virtual clusters in configuration order. */
  SequencedMap<String, VirtualCluster> hosts() {
    return Collections.unmodifiableSequencedMap(hosts);
  }

  Optional<VirtualCluster> host(String name) {
    return Optional.ofNullable(hosts.get(name));
  }

  List<LifecycleListener> listeners() {
    return listeners;
  }

  ReloadCoordinator reloads() {
    return reloads;
  }

  /** Returns the cause of the shutdown, if one has started. */
  Optional<ShutdownResult> ending() {
    return Optional.ofNullable(ending);
  }

  void begin() {
    hosts.values().forEach(VirtualCluster::begin);
  }

  /** Opens a virtual cluster's barrier, unless the startup barrier is still closed. */
  TransitionResult admit(VirtualCluster host) {
    return barrierOpened
        ? host.tell(new LifecycleEvent.BarrierOpened())
        : new TransitionResult.Stayed(host.life().reason());
  }

  private VirtualCluster host(VirtualClusterConfig cluster, Barrier barrier) {
    var now = engine.clock().instant();
    var former = formerLives.remove(cluster.name());
    var begun =
        former == null
            ? LifecycleSnapshot.begin(cluster.name(), barrier, now)
            : former.beginAgain(barrier, now);
    return new VirtualCluster(cluster, begun, engine, this::recovery, new Lives());
  }

  private Barrier barrier() {
    return barrierOpened ? Barrier.OPEN : StartupBarrier.barrier(spec.onFailure().serve());
  }

  /** Adds a virtual cluster, or starts a stopped one of the same name. */
  TransitionResult add(VirtualClusterConfig cluster) {
    return add(cluster, barrier());
  }

  /** Adds or starts a virtual cluster with the given barrier, which {@link #admit} opens. */
  TransitionResult add(VirtualClusterConfig cluster, Barrier barrier) {
    if (ending != null) {
      return CommandRejections.shuttingDown();
    }
    var stopped = hosts.get(cluster.name());
    if (stopped != null) {
      return stopped.beginAgain(cluster, barrier);
    }
    var added = host(cluster, barrier);
    var all = new LinkedHashMap<>(hosts);
    all.put(cluster.name(), added);
    hosts = all;
    tell(cluster.name(), listener -> listener.added(cluster.name()));
    // A removed cluster may still hold one of the ports.
    removed.addListener(_ -> added.begin());
    return added.begun();
  }

  /** Drains a virtual cluster and removes it once it has stopped. */
  TransitionResult remove(VirtualCluster host) {
    var step = host.tell(new LifecycleEvent.RemovalAsked(deadline(host)));
    if (host.state() instanceof Stopped) {
      drop(host);
    }
    return step;
  }

  /** Returns the deadline of a drain that starts now. */
  Instant deadline(VirtualCluster host) {
    return engine.clock().instant().plus(host.spec().drainTimeout());
  }

  /** Moves the named virtual clusters to the front, in the given order. */
  void arrange(List<String> names) {
    var arranged = new LinkedHashMap<String, VirtualCluster>();
    for (var name : names) {
      host(name).ifPresent(one -> arranged.put(name, one));
    }
    hosts.forEach(arranged::putIfAbsent);
    hosts = arranged;
  }

  private void drop(VirtualCluster host) {
    var name = host.life().name();
    if (!hosts.containsKey(name)) {
      return;
    }
    var rest = new LinkedHashMap<>(hosts);
    rest.remove(name);
    hosts = rest;
    formerLives.put(name, host.life());
    if (formerLives.size() > FORMER_LIVES) {
      formerLives.remove(formerLives.keySet().iterator().next());
    }
    var gone = new PromiseCombiner(engine.control());
    gone.add(removed);
    gone.add(host.released());
    Promise<Void> all = engine.control().newPromise();
    gone.finish(all);
    removed = all;
    host.removeMeters();
    tell(name, listener -> listener.removed(name));
  }

  private RetryDecision recovery(int attempt, Instant at) {
    return spec.onFailure().recoveryAfter(attempt, at, ThreadLocalRandom.current().nextDouble());
  }

  private final class Lives implements VirtualCluster.Listener {

    @Override
    public void stepped(LifecycleSnapshot before, LifecycleSnapshot after, TransitionResult step) {
      tell(after.name(), listener -> listener.stepped(before, after, step));
      if (!(step instanceof TransitionResult.Stayed || step instanceof TransitionResult.Refused)) {
        var aftermath = spec.onFailure().after(step);
        // Deferred so that the actions of this transition run first.
        engine.control().execute(() -> follow(after, aftermath));
      }
    }

    @Override
    public void retryDue(VirtualCluster host, Instant due) {
      reloads.retryDue(host, due);
    }
  }

  private void tell(String name, Consumer<LifecycleListener> what) {
    for (var listener : listeners) {
      try {
        what.accept(listener);
      } catch (RuntimeException | Error e) {
        LOG.atError()
            .addKeyValue("virtualCluster", name)
            .setCause(e)
            .log("Uncaught exception in lifecycle listener");
      }
    }
  }

  private void follow(LifecycleSnapshot after, FailurePolicy.Aftermath aftermath) {
    if (after.state() instanceof Stopped(_, var how, _) && how == Ending.REMOVED) {
      host(after.name()).filter(host -> host.life().equals(after)).ifPresent(this::drop);
    }
    if (reloads.withdraws(after.name())) {
      lookAtAll();
      return;
    }
    if (after.state() instanceof Failed failed && !aftermath.escalations().isEmpty()) {
      tell(after.name(), listener -> listener.failed(after, failed));
    }
    if (aftermath.shutsProxyDown()) {
      var why = "The policy is serve: none, and " + after.name() + " has failed: ";
      shutDown(new ShutdownResult(true, why + aftermath.cause()));
    }
    lookAtAll();
  }

  private void lookAtAll() {
    var states = hosts.values().stream().map(VirtualCluster::state).toList();
    if (ending != null) {
      if (states.stream().allMatch(VirtualClusterState.Stopped.class::isInstance)) {
        endOnceReleased();
      }
    } else if (!barrierOpened && StartupBarrier.opensBarrier(states)) {
      barrierOpened = true;
      hosts.values().forEach(host -> host.tell(new LifecycleEvent.BarrierOpened()));
    }
  }

  void shutDown(ShutdownResult how) {
    if (ending != null) {
      return;
    }
    ending = how;
    LOG.atInfo()
        .addKeyValue("reason", how.why())
        .addKeyValue("shutdownTimeout", spec.network().shutdownTimeout())
        .log("Shutting down");
    reloads.shutDown();
    var now = engine.clock().instant();
    for (var host : hosts.values()) {
      var budget = shorter(host.spec().drainTimeout(), spec.network().shutdownTimeout());
      host.tell(new LifecycleEvent.ShutdownAsked(now.plus(budget)));
    }
    lookAtAll();
  }

  private static Duration shorter(Duration one, Duration other) {
    return one.compareTo(other) < 0 ? one : other;
  }

  private void endOnceReleased() {
    var released = new PromiseCombiner(engine.control());
    released.add(removed);
    hosts.values().forEach(host -> released.add((Future<?>) host.released()));
    Promise<Void> all = engine.control().newPromise();
    released.finish(all);
    all.addListener(_ -> whenOver.run());
  }
}
