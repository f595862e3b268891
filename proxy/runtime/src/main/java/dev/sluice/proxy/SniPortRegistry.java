package dev.sluice.proxy;

import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import io.netty.util.concurrent.PromiseNotifier;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tracks the ports that virtual clusters share through SNI routing. Use only on the control thread
 * unless noted otherwise.
 */
final class SniPortRegistry {

  private static final int MOST_KNOWN = 10_000;

  private final EventExecutor control;
  private final Map<InetSocketAddress, SniPort> ports = new HashMap<>();
  private final Deque<SniHostPattern> knownInOrder = new ArrayDeque<>();
  private final Set<SniHostPattern> known = ConcurrentHashMap.newKeySet();

  SniPortRegistry(EventExecutor control) {
    this.control = control;
  }

  /**
   * Registers a listener, binding the port if necessary.
   *
   * @param entrance an endpoint with SNI host names
   * @return a future that completes on the control thread and fails if the port cannot be bound
   */
  Future<ListenerSocket> open(GatewayEndpoint entrance, PortListener door, NetworkContext engine) {
    Promise<ListenerSocket> seated = control.newPromise();
    var there = ports.get(entrance.at());
    if (there != null && there.isLeft()) {
      // A port stays in use until its close completes.
      there
          .gone()
          .addListener(
              _ -> open(entrance, door, engine).addListener(new PromiseNotifier<>(seated)));
      return seated;
    }
    var port =
        ports.computeIfAbsent(entrance.at(), at -> new SniPort(at, this, engine, this::forget));
    var seat = port.seat(entrance, door);
    port.bound()
        .addListener(
            bound -> {
              if (bound.isSuccess()) {
                seated.setSuccess(seat);
              } else {
                seat.close();
                seated.setFailure(bound.cause());
              }
            });
    return seated;
  }

  void tellLeftOut() {
    ports.values().forEach(SniPort::tellLeftOut);
  }

  private void forget(SniPort port) {
    ports.remove(port.at(), port);
  }

  /**
   * Remembers configured host names. While they have no listener, their clients get a plain close,
   * which they retry, instead of a fatal TLS alert.
   */
  void know(SniHostPattern names) {
    if (known.add(names)) {
      knownInOrder.add(names);
      if (knownInOrder.size() > MOST_KNOWN) {
        known.remove(knownInOrder.remove());
      }
    }
  }

  /** Returns whether the host name is or was configured. Thread-safe. */
  boolean isKnown(String name) {
    return known.stream().anyMatch(one -> one.node(name).isPresent());
  }
}
