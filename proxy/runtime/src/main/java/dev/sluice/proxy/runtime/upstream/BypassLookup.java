// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import dev.sluice.proxy.lifecycle.DurationFormat;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.net.NettyFutures;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import io.netty.util.concurrent.PromiseNotifier;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;

/**
 * Finds the broker addresses that a gateway with {@code bypass} advertises.
 *
 * <p>The proxy cannot call back a client that it has sent to a wrong address. So every live broker
 * must have an address, at which the same listener of the same Kafka cluster has responded.
 */
public final class BypassLookup {

  /**
   * A gateway closes connections with this client ID, because it is otherwise just like a broker.
   */
  public static final String CLIENT_ID = "sluice-bypass-check";

  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final UpstreamCluster upstream;
  private final List<String> mechanisms;
  private final EventLoop eventLoop;

  private BypassLookup(UpstreamCluster upstream, List<String> mechanisms, EventLoop eventLoop) {
    this.upstream = upstream;
    this.mechanisms = mechanisms;
    this.eventLoop = eventLoop;
  }

  /**
   * Returns the addresses by node ID, or fails with a message that has no secret. Thread-safe.
   *
   * @param mechanisms the SASL mechanisms that the connected clients use
   */
  public static Future<Map<Integer, Endpoint>> run(
      UpstreamCluster upstream,
      List<Endpoint> servers,
      List<String> mechanisms,
      EventLoop eventLoop) {
    var lookup = new BypassLookup(upstream, mechanisms, eventLoop);
    Promise<Map<Integer, Endpoint>> result = eventLoop.newPromise();
    NettyFutures.onTimeout(
        result,
        eventLoop,
        TIMEOUT,
        () ->
            result.tryFailure(
                new IOException(
                    "the brokers have not responded within " + DurationFormat.format(TIMEOUT))));
    var listed =
        NettyFutures.then(upstream.beforeVerification(), eventLoop, _ -> lookup.readFirst(servers));
    PromiseNotifier.cascade(false, NettyFutures.then(listed, eventLoop, lookup::verify), result);
    return result;
  }

  private Future<Map<Integer, Endpoint>> readFirst(List<Endpoint> servers) {
    var attempts =
        servers.stream()
            .map(server -> new StaggeredAttempts.Attempt<>("", () -> readBrokers(server)))
            .toList();
    return StaggeredAttempts.start(attempts, _ -> {}, eventLoop);
  }

  private Future<Map<Integer, Endpoint>> readBrokers(Endpoint server) {
    return NettyFutures.then(
        upstream.readMetadata(server, eventLoop),
        eventLoop,
        metadata -> {
          var expected = upstream.clusterId();
          if (expected.isEmpty() || upstream.brokers().liveBrokers().isEmpty()) {
            return fail("the target cluster has not reported its ID and brokers");
          }
          if (!metadata.clusterId().equals(expected)) {
            return fail("%s does not belong to Kafka cluster %s".formatted(server, expected.get()));
          }
          return eventLoop.newSucceededFuture(metadata.brokers());
        });
  }

  private Future<Map<Integer, Endpoint>> verify(Map<Integer, Endpoint> listed) {
    for (int nodeId : upstream.brokers().liveBrokers().keySet()) {
      if (!listed.containsKey(nodeId)) {
        return fail("broker %d does not advertise that listener".formatted(nodeId));
      }
    }
    var all = eventLoop.newSucceededFuture(listed);
    for (var broker : new TreeMap<>(listed).entrySet()) {
      var check = verifyBroker(broker.getKey(), broker.getValue());
      all = NettyFutures.then(all, eventLoop, _ -> check);
    }
    return NettyFutures.map(all, eventLoop, _ -> listed);
  }

  private Future<Map<Integer, Endpoint>> verifyBroker(int nodeId, Endpoint address) {
    if (upstream.identity().config().gateways().stream()
        .anyMatch(gateway -> gateway.advertises(address))) {
      return fail(
          "broker %d still advertises the proxy (%s); restore its advertised.listeners first"
              .formatted(nodeId, address));
    }
    // That the proxy can reach its own listener does not suggest that clients can.
    if (address.equals(upstream.brokers().liveBrokers().get(nodeId))) {
      return fail(address + " is the listener that the proxy uses; name the clients' listener");
    }
    return NettyFutures.then(
        readBrokers(address),
        eventLoop,
        brokers ->
            address.equals(brokers.get(nodeId))
                ? NettyFutures.map(verifyHandshake(address), eventLoop, _ -> brokers)
                : fail(
                    "broker %d advertises %s, which leads to a proxy or another listener"
                        .formatted(nodeId, address)));
  }

  /** A broker responds with its mechanisms, even if it has none or not the requested one. */
  private Future<SaslHandshakeResponseData> verifyHandshake(Endpoint address) {
    var request =
        new SaslHandshakeRequestData()
            .setMechanism(mechanisms.isEmpty() ? "PLAIN" : mechanisms.getFirst());
    Future<SaslHandshakeResponseData> handshake =
        NettyFutures.then(
            upstream.connectorFor(Optional.empty()).connect(address, eventLoop),
            eventLoop,
            channel ->
                BrokerRequests.send(
                        channel, CLIENT_ID, request, (short) 1, new SaslHandshakeResponseData())
                    .addListener(_ -> channel.close()));
    return NettyFutures.handle(handshake, eventLoop, _ -> verifyMechanisms(address, handshake));
  }

  private Future<SaslHandshakeResponseData> verifyMechanisms(
      Endpoint address, Future<SaslHandshakeResponseData> response) {
    if (!response.isSuccess()) {
      return fail(
          "%s may be a gateway of Sluice instead of a broker (%s)"
              .formatted(address, response.cause().getMessage()));
    }
    var offered = response.getNow().mechanisms();
    if (!offered.containsAll(mechanisms)) {
      return fail(
          "%s offers the SASL mechanisms %s, but connected clients use %s"
              .formatted(address, offered, mechanisms));
    }
    return response;
  }

  private <T> Future<T> fail(String problem) {
    return eventLoop.newFailedFuture(new IOException(problem));
  }
}
