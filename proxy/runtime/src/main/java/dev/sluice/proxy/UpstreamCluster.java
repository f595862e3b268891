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

/** The Kafka cluster behind one generation, and the ways to its brokers. */
final class UpstreamCluster {

  private final VirtualClusterConfig spec;
  private final NetworkContext engine;
  private final BrokerAddressCache brokers;
  private final BrokerDiscovery discovery;
  private final BrokerConnector dialler;

  /**
   * @param gateways at which clients see its brokers
   * @param limits hears which of them were reached on the way to a broker
   */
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

  /** One bootstrap name that resolves is enough: an upstream that is down fails no cluster. */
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
   * Asks for its brokers and its id.
   *
   * @param patience the longest that an answer is waited for; zero: not at all
   * @return succeeds, whatever was learnt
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

  /** How brokers are spoken with, from before the first connection on. */
  void speak(TlsContexts way) {
    dialler.speak(way);
  }

  /**
   * Why TLS could not be agreed upon when its brokers were asked last; empty if it could, or nobody
   * was reached. Safe from every thread.
   */
  Optional<String> distrust() {
    return discovery.distrust();
  }

  /** The id of the Kafka cluster; empty as long as it has not told. Safe from every thread. */
  Optional<String> clusterId() {
    return discovery.clusterId();
  }

  /** Brokers that some gateway has no address for. Safe from every thread. */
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
