package dev.sluice.proxy;

import dev.sluice.protocol.BrokerAddressListener;
import dev.sluice.protocol.Endpoint;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** The Kafka cluster behind one generation. Discovers its brokers and opens connections to them. */
final class UpstreamCluster {

  private final VirtualClusterConfig spec;
  private final NetworkContext engine;
  private final BrokerAddressCache brokers;
  private final BrokerDiscovery discovery;
  private final BrokerConnector dialler;

  UpstreamCluster(
      VirtualClusterConfig spec,
      List<NodeAddressMapping> gateways,
      NetworkContext engine,
      Consumer<LimitType> limits) {
    this.spec = spec;
    this.engine = engine;
    this.brokers = new BrokerAddressCache(spec.name(), spec.bootstrapServers(), gateways);
    this.dialler = new BrokerConnector(engine, limits);
    this.discovery = new BrokerDiscovery(spec.name(), engine, brokers, dialler);
  }

  /**
   * Succeeds if any bootstrap host resolves. An unreachable upstream does not fail a virtual
   * cluster.
   */
  Future<Void> resolve() {
    Promise<Void> resolved = engine.control().newPromise();
    var servers = spec.bootstrapServers();
    var unresolved = new ArrayList<Endpoint>();
    for (var server : servers) {
      HostResolver.resolve(server.host(), engine.control())
          .addListener(
              found -> {
                if (found.isSuccess()) {
                  resolved.trySuccess(null);
                  return;
                }
                unresolved.add(server);
                if (unresolved.size() == servers.size()) {
                  resolved.tryFailure(unresolvable(unresolved));
                }
              });
    }
    return resolved;
  }

  private static InitializationException unresolvable(List<Endpoint> servers) {
    return new InitializationException(
        "bootstrap-unresolvable",
        "expected at least one of targetCluster.bootstrapServers to resolve, found no such host: "
            + ListFormat.of(servers)
            + "; correct the names, or see that they can be looked up from here, then try again");
  }

  /**
   * Fetches the broker addresses and the cluster ID.
   *
   * @param patience how long to wait for the result; zero does not wait
   * @return a future that succeeds even if discovery fails
   */
  Future<Void> ask(Duration patience) {
    Promise<Void> asked = engine.control().newPromise();
    var answered = discovery.refresh();
    if (patience.isZero()) {
      return asked.setSuccess(null);
    }
    answered.addListener(_ -> discovery.detectPlaintextListener(() -> asked.trySuccess(null)));
    var timer =
        engine
            .control()
            .schedule(() -> asked.trySuccess(null), patience.toMillis(), TimeUnit.MILLISECONDS);
    return asked.addListener(_ -> timer.cancel(false));
  }

  /** Must be called before the first connection is opened. */
  void speak(TlsContexts way) {
    dialler.speak(way);
  }

  /** Returns why TLS negotiation failed in the last discovery, if it did. Thread-safe. */
  Optional<String> distrust() {
    return discovery.distrust();
  }

  /** Returns the Kafka cluster ID, if known. Thread-safe. */
  Optional<String> clusterId() {
    return discovery.clusterId();
  }

  /** Returns the brokers that at least one gateway does not expose. Thread-safe. */
  SortedSet<Integer> leftOut() {
    return brokers.leftOut();
  }

  BrokerAddressListener nodesSeen() {
    return (node, host, port, _) -> brokers.seen(node, host, port);
  }

  BrokerAddressCache brokers() {
    return brokers;
  }

  /**
   * Connects to a broker, or to a bootstrap server if {@code node} is empty. If the broker's
   * address is unknown or stale, this connects to a bootstrap server and marks the channel's {@link
   * BrokerRoute} as unverified.
   */
  Future<Channel> dial(OptionalInt node, EventLoop loop) {
    if (node.isEmpty()) {
      return dialler.to(brokers.bootstrapServers(), loop);
    }
    int nodeId = node.getAsInt();
    Promise<Channel> result = loop.newPromise();
    if (brokers.addresses().containsKey(nodeId)) {
      connectToBroker(nodeId, loop, result);
    } else {
      discovery
          .refresh()
          .addListener(_ -> loop.execute(() -> connectToBroker(nodeId, loop, result)));
    }
    return result;
  }

  private void connectToBroker(int nodeId, EventLoop loop, Promise<Channel> result) {
    var address = brokers.addresses().get(nodeId);
    if (address == null) {
      connectUnverified(loop, result);
      return;
    }
    dialler
        .to(List.of(address), loop)
        .addListener(
            (Future<Channel> attempt) -> {
              if (attempt.isSuccess()) {
                result.setSuccess(attempt.getNow());
                return;
              }
              long nowNanos = System.nanoTime();
              brokers.onConnectFailed(nowNanos);
              discovery.refresh(); // The broker may have moved.
              boolean discoveryWorks = clusterId().isPresent();
              if (!discoveryWorks && brokers.mayBeStale(nowNanos)) {
                connectUnverified(loop, result);
              } else {
                result.setFailure(attempt.cause());
              }
            });
  }

  private void connectUnverified(EventLoop loop, Promise<Channel> result) {
    dialler
        .to(brokers.bootstrapServers(), loop)
        .addListener(
            (Future<Channel> attempt) -> {
              if (attempt.isSuccess()) {
                BrokerRoute.of(attempt.getNow()).requireVerification();
                result.setSuccess(attempt.getNow());
              } else {
                result.setFailure(attempt.cause());
              }
            });
  }
}
