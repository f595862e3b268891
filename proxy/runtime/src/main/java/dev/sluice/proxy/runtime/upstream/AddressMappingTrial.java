// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.config.AddressMappings;
import dev.sluice.proxy.runtime.net.NettyFutures;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Tries the addresses whose mapping a reload changes, so that a mistyped pair does not replace one
 * that works. A broker that is down does not block the reload, even if another broker answers at
 * its current address.
 */
public final class AddressMappingTrial {
  private final UpstreamCluster current;
  private final UpstreamCluster next;
  private final boolean sameTarget;
  private final EventLoop eventLoop;

  private AddressMappingTrial(
      UpstreamCluster current, UpstreamCluster next, boolean sameTarget, EventLoop eventLoop) {
    this.sameTarget = sameTarget;
    this.current = current;
    this.next = next;
    this.eventLoop = eventLoop;
  }

  /**
   * Returns the problems, each with its address. Call after the next generation's discovery.
   * Thread-safe.
   *
   * @param sameTarget whether the next generation will use the brokers that the current one knows
   */
  public static Future<List<String>> run(
      UpstreamCluster current, UpstreamCluster next, boolean sameTarget, EventLoop eventLoop) {
    var addresses = new LinkedHashSet<>(next.brokers().bootstrapServers());
    addresses.addAll(next.brokers().liveBrokers().values());
    if (sameTarget) {
      addresses.addAll(current.brokers().liveBrokers().values());
      addresses.addAll(current.brokers().addresses().values());
    }
    addresses.addAll(mappingsOf(next).pairs().keySet()); // Metadata omits a stopped broker.
    addresses.removeIf(address -> mappingsOf(next).agreesWith(mappingsOf(current), address));
    var trial = new AddressMappingTrial(current, next, sameTarget, eventLoop);
    return NettyFutures.submit(eventLoop, () -> trial.tryAll(addresses));
  }

  private static AddressMappings mappingsOf(UpstreamCluster cluster) {
    return cluster.identity().config().addressMappings();
  }

  private Future<List<String>> tryAll(Set<Endpoint> addresses) {
    var trials = addresses.stream().map(this::findProblem).toList();
    return NettyFutures.map(
        NettyFutures.allDone(trials, eventLoop),
        eventLoop,
        _ -> trials.stream().flatMap(trial -> trial.getNow().stream()).toList());
  }

  private Future<Optional<String>> findProblem(Endpoint address) {
    var probe = next.prober().probe(address);
    var currentProbe = current.prober().probe(address);
    return NettyFutures.handle(
        probe,
        eventLoop,
        _ ->
            probe.isSuccess()
                ? findOtherCluster(address)
                : judgeFailure(address, probe, currentProbe));
  }

  private Future<Optional<String>> findOtherCluster(Endpoint address) {
    var expected = next.clusterId();
    if (expected.isEmpty()) {
      return eventLoop.newSucceededFuture(Optional.empty());
    }
    boolean sameLogin = current.credentials().isPresent() == next.credentials().isPresent();
    boolean revealsId = next.isConfirmed() || (sameTarget && sameLogin && current.isConfirmed());
    if (!revealsId) {
      return eventLoop.newSucceededFuture(findUnprovenBootstrapServer(address, expected.get()));
    }
    var known = (sameTarget ? current : next).brokers().addresses();
    var metadata = next.readMetadata(address, known, eventLoop);
    return NettyFutures.handle(
        metadata,
        eventLoop,
        _ -> {
          if (!metadata.isSuccess()) {
            return problem(String.valueOf(metadata.cause().getMessage()));
          }
          if (!metadata.getNow().clusterId().equals(expected)) {
            return problem(
                "%s does not belong to Kafka cluster %s"
                    .formatted(mappingsOf(next).describe(address), expected.get()));
          }
          return eventLoop.newSucceededFuture(Optional.empty());
        });
  }

  /**
   * Without discovery, a SASL listener reveals its cluster ID only to each client's connection.
   * That protects the clients until the proxy restarts, and then learns the ID from whichever
   * cluster its bootstrap servers lead to. So a bootstrap server needs a configured ID, or must
   * have shown a certificate for its name.
   */
  private Optional<String> findUnprovenBootstrapServer(Endpoint address, String clusterId) {
    var config = next.identity().config();
    boolean verifiesName =
        config.upstreamTls().isPresent() && config.upstreamTls().get().verifiesPeer();
    // UpstreamCluster.findTargetError has already judged a new bootstrap server.
    boolean staysBootstrapServer = config.bootstrapServers().contains(address) && sameTarget;
    if (!staysBootstrapServer || verifiesName || config.clusterId().isPresent()) {
      return Optional.empty();
    }
    return Optional.of(
        "%s does not report its cluster ID without a login. Set targetCluster.clusterId, which is %s for the current cluster, or set discovery credentials"
            .formatted(mappingsOf(next).describe(address), clusterId));
  }

  private Future<Optional<String>> judgeFailure(
      Endpoint address, Future<?> failedProbe, Future<?> currentProbe) {
    var reason = String.valueOf(failedProbe.cause().getMessage());
    if (next.refusedInDiscovery(address)) {
      // The server responds, but belongs to another cluster.
      return problem(reason + ". To move to that cluster, set targetCluster.clusterId to its ID");
    }
    return NettyFutures.handle(
        currentProbe,
        eventLoop,
        _ ->
            currentProbe.isSuccess() && current.findMisrouting(address) == null
                ? problem(mappingsOf(next).describe(address) + ": " + reason)
                : eventLoop.newSucceededFuture(Optional.empty()));
  }

  private Future<Optional<String>> problem(String message) {
    return eventLoop.newSucceededFuture(Optional.of(message));
  }
}
