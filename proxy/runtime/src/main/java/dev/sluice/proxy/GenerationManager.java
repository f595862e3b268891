package dev.sluice.proxy;

import dev.sluice.proxy.tls.ServerTlsContext;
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
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Tracks the active and initializing generations of one virtual cluster and their configurations. A
 * configuration is kept for as long as the lifecycle can refer to its generation.
 *
 * <p>Use only on the control thread unless noted otherwise.
 */
final class GenerationManager {

  /** Receives the results of initializations that were not cancelled, on the control thread. */
  interface Answers {
    void prepared(int generation, int attempt);

    void failed(int generation, int attempt, Throwable cause);
  }

  private final NetworkContext engine;
  private final ClusterMetrics meters;
  private final LogRateLimiter<DisconnectCause> log;
  private final ListenerManager sockets;
  private final Answers answers;
  private final AtomicInteger connectionCount = new AtomicInteger();
  private final Map<Integer, VirtualClusterConfig> specs = new HashMap<>();
  private final Map<Integer, GenerationFactory> settingUp = new HashMap<>();

  /** Cancelled initializations that have not completed yet. */
  private final Set<GenerationFactory> abandoned = new HashSet<>();

  private final NavigableMap<Integer, Generation> held = new ConcurrentSkipListMap<>();

  GenerationManager(
      NetworkContext engine,
      ClusterMetrics meters,
      LogRateLimiter<DisconnectCause> log,
      ListenerManager sockets,
      Answers answers) {
    this.engine = engine;
    this.meters = meters;
    this.log = log;
    this.sockets = sockets;
    this.answers = answers;
  }

  /** Stores a generation's configuration. Must be called before {@link #prepare}. */
  void configure(int generation, VirtualClusterConfig spec) {
    specs.put(generation, spec);
    spec.gateways().stream()
        .map(NodeAddressMapping::new)
        .flatMap(gateway -> gateway.hostNames().stream())
        .forEach(engine.sharedPorts()::know);
  }

  /** Discards a rejected configuration. */
  void forget(int generation) {
    specs.remove(generation);
  }

  VirtualClusterConfig spec(int generation) {
    var spec = specs.get(generation);
    if (spec == null) {
      throw new IllegalStateException(
          "expected generation " + generation + " to be configured, found only " + specs.keySet());
    }
    return spec;
  }

  /**
   * Starts initializing a generation.
   *
   * @param beside whether another generation is serving meanwhile
   */
  void prepare(int generation, int attempt, boolean beside) {
    var fresh = new Generation(generation, spec(generation), engine, meters, log, connectionCount);
    var setUp = GenerationFactory.of(fresh, beside, sockets, engine);
    settingUp.put(generation, setUp);
    setUp
        .done()
        .addListener(
            (Future<Generation> done) -> {
              if (settingUp.remove(generation, setUp)) {
                ended(done, fresh, attempt);
              } else if (done.isSuccess()) {
                var _ = sockets.forget(fresh.release());
              }
              abandoned.remove(setUp);
            });
  }

  private void ended(Future<Generation> done, Generation fresh, int attempt) {
    if (done.isSuccess()) {
      for (var previous : held.descendingMap().values()) {
        fresh.upstream().brokers().maybeInherit(previous.upstream().brokers());
      }
      held.put(fresh.number(), fresh);
      answers.prepared(fresh.number(), attempt);
    } else {
      answers.failed(fresh.number(), attempt, done.cause());
    }
  }

  /** Cancels an initialization and releases its resources, including any it acquires later. */
  void abandon(int generation) {
    abandonSetUp(generation);
    release(generation);
  }

  private void abandonSetUp(int generation) {
    var underWay = settingUp.remove(generation);
    if (underWay != null) {
      abandoned.add(underWay);
      underWay.abandon();
    }
  }

  /**
   * Returns a future that completes once released and cancelled generations have closed their
   * ports.
   */
  Future<?> gone() {
    var over = new PromiseCombiner(engine.control());
    for (var setUp : abandoned) {
      // A failed initialization has also released its resources.
      Promise<Void> one = engine.control().newPromise();
      over.add((Future<?>) one);
      setUp.done().addListener(_ -> one.setSuccess(null));
    }
    Promise<Void> allOver = engine.control().newPromise();
    over.finish(allOver);
    Promise<Void> gone = engine.control().newPromise();
    allOver.addListener(_ -> sockets.closed().addListener(_ -> gone.setSuccess(null)));
    return gone;
  }

  void release(int generation) {
    specs.remove(generation);
    letGoOf(generation);
  }

  private void letGoOf(int generation) {
    var gone = held.remove(generation);
    if (gone != null) {
      var _ = sockets.forget(gone.release());
    }
  }

  /** Releases all generations, keeping only the configuration of the given one. */
  void releaseAllBut(int configured) {
    List.copyOf(settingUp.keySet()).forEach(this::abandonSetUp);
    List.copyOf(held.keySet()).forEach(this::letGoOf);
    specs.keySet().removeIf(generation -> generation != configured);
  }

  Generation get(int generation) {
    var found = held.get(generation);
    if (found == null) {
      throw new IllegalStateException(
          "expected generation " + generation + " to be held, found only " + held.keySet());
    }
    return found;
  }

  /** Returns the initialized, unreleased generations, oldest first. Thread-safe. */
  Collection<Generation> held() {
    return held.values();
  }

  /** Returns the number of connections of all active generations. Thread-safe. */
  int connections() {
    return held.values().stream().mapToInt(one -> one.connections().size()).sum();
  }

  /** Returns the ID of a generation's upstream cluster, if known. Thread-safe. */
  Optional<String> clusterId(int generation) {
    return Optional.ofNullable(held.get(generation)).flatMap(Generation::clusterId);
  }

  /** Returns the brokers that at least one gateway does not expose. Thread-safe. */
  SortedSet<Integer> leftOut(int generation) {
    var found = held.get(generation);
    return found == null ? new TreeSet<>() : new TreeSet<>(found.upstream().leftOut());
  }

  /** Returns a generation's TLS contexts by gateway name. Thread-safe. */
  SortedMap<String, ServerTlsContext> gatewayTls(int generation) {
    var found = held.get(generation);
    return found == null ? new TreeMap<>() : new TreeMap<>(found.encryption().towardsClients());
  }

  void checkIdle() {
    long now = System.nanoTime();
    for (var generation : held.values()) {
      generation.connections().stream().forEach(one -> one.checkIdle(now, engine.network()));
    }
  }

  /** Returns the active generations up to and including the given one, oldest first. */
  List<Generation> upTo(int generation) {
    return List.copyOf(held.headMap(generation, true).values());
  }
}
