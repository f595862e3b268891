// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.setup;

import dev.sluice.proxy.protocol.MalformedFrameException;
import dev.sluice.proxy.protocol.MetadataProbeCodec;
import dev.sluice.proxy.protocol.MetadataProbeCodec.ClusterMetadata;
import dev.sluice.proxy.runtime.config.NodeAddressMapping;
import dev.sluice.proxy.runtime.connection.forward.BrokerConnection;
import dev.sluice.proxy.runtime.connection.forward.ForwardingPath;
import dev.sluice.proxy.runtime.connection.forward.ReadController;
import dev.sluice.proxy.runtime.connection.forward.ReadController.PauseReason;
import dev.sluice.proxy.runtime.connection.state.ClientInfo;
import dev.sluice.proxy.runtime.connection.state.ConnectionState;
import dev.sluice.proxy.runtime.connection.state.InFlightRequests;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import dev.sluice.proxy.runtime.upstream.Admission;
import dev.sluice.proxy.runtime.upstream.BrokerClient;
import dev.sluice.proxy.runtime.upstream.BrokerRouteVerifier;
import io.netty.buffer.ByteBuf;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.io.IOException;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * Holds requests back until the broker connection is known to lead to the virtual cluster's Kafka
 * cluster, and to the broker that the client wants. {@link BrokerRouteVerifier} decides; this class
 * asks the broker.
 *
 * <p>Not thread-safe; use only on the connection's event loop.
 */
final class RouteVerification {

  /** The default request timeout of Kafka's clients, which would wait as long for a busy broker. */
  private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(30);

  private final ConnectionState state;
  private final InFlightRequests inFlight;
  private final ClientInfo clientInfo;
  private final ReadController reads;
  private final BrokerConnection broker;

  RouteVerification(ForwardingPath path) {
    this.state = path.state();
    this.inFlight = path.inFlight();
    this.clientInfo = path.clientInfo();
    this.reads = path.reads();
    this.broker = path.broker();
  }

  /** Returns whether a request can be forwarded now. Otherwise starts to connect or to verify. */
  boolean tryPass(short apiKey, short apiVersion) {
    if (!broker.isReady()) {
      return false;
    }
    var cluster = state.context().upstream();
    var route = route();
    if (state.nodeId().isPresent()) {
      var misrouting = cluster.findMisrouting(route.endpoint());
      if (misrouting != null && route.isVerified()) {
        state.close(DisconnectCause.UPSTREAM_UNREACHABLE, misrouting);
        return false;
      }
      route.checkAddresses(state.nodeId().getAsInt(), cluster.brokers().addresses());
    }
    boolean metadataAllowed =
        clientInfo.hasSentSasl()
            || cluster.allowsAnonymousMetadata()
            || clientInfo.verified().isPresent();
    var action = route.actionFor(apiKey, apiVersion, metadataAllowed, cluster.identity());
    if (action != BrokerRouteVerifier.Action.FORWARD && !inFlight.isEmpty()) {
      reads.pause(PauseReason.AWAITING_RESPONSES); // Resumed after each response.
      return false;
    }
    switch (action) {
      case FORWARD -> {}
      case VERIFY -> requestMetadata(this::closeIfFailed);
      case RECONNECT -> reconnect();
      case REJECT ->
          state.close(
              DisconnectCause.UNKNOWN_BROKER,
              state.nodeId().getAsInt() == NodeAddressMapping.UNASSIGNED
                  ? "port " + state.localPort() + " does not belong to a live broker"
                  : broker.target()
                      + " is offline, does not exist, or is not exposed by any gateway");
    }
    return action == BrokerRouteVerifier.Action.FORWARD;
  }

  private BrokerRouteVerifier route() {
    return BrokerRouteVerifier.of(broker.channel());
  }

  /**
   * Verifies the route after the broker has accepted a SASL login, but before the client learns of
   * it. Closing a misrouted connection any later would lose the client's {@code acks=0} requests.
   *
   * @param completeLogin called after the verification, unless the connection was closed
   * @return false if the login need not wait, in which case the callback is not called
   */
  boolean maybeVerifyBeforeLogin(Runnable completeLogin) {
    var route = route();
    boolean verified =
        route.isVerified() && state.context().upstream().identity().isVerified(route);
    if (verified || broker.isConnecting() || !clientInfo.needsReroutingBeforeLogin()) {
      return false;
    }
    requestMetadata(
        lookup -> {
          closeIfFailed(lookup);
          if (route.isMisrouted() && clientInfo.hasForwardedSasl()) {
            closeMisrouted("It has sent no records, but may log an authentication error");
          } else if (!state.isClosing()) {
            completeLogin.run();
          }
        });
    return true;
  }

  /**
   * Closes the connection if the login that has failed was at a server that stands in for the
   * requested broker. That server may belong to another cluster with other users, and clients give
   * up after a rejected login. With a wrong password, they get the error from the right broker.
   *
   * @param kerberos whether the client has sent a ticket. Usually only one broker can read it, so
   *     any server that the proxy has chosen may be the wrong one, even on the bootstrap port.
   */
  void closeIfLoginWasMisrouted(boolean kerberos) {
    boolean standsIn = !route().isVerified();
    if (kerberos && (standsIn || state.nodeId().isEmpty())) {
      state.close(
          DisconnectCause.AUTHENTICATION_FAILED,
          route().endpoint() + " has rejected a Kerberos ticket that may be for another broker");
    } else if (standsIn && state.context().upstream().clusterId().isPresent()) {
      state.close(
          broker.unreachableCause(),
          "%s cannot be reached, and the bootstrap server %s has rejected the client's login"
              .formatted(broker.target(), route().endpoint()));
    }
  }

  /**
   * Sends a Metadata request on the idle broker connection, and verifies the cluster and the route
   * with the response. Pauses reads from the client meanwhile.
   *
   * @param callback not called if the broker is refused, which closes the connection, or if a
   *     reload has replaced the broker connection in the meantime
   */
  void requestMetadata(Consumer<Future<ClusterMetadata>> callback) {
    var channel = broker.channel();
    Promise<Void> done = state.eventLoop().newPromise();
    broker.pauseUntil(done);
    // Deferred so that preceding bytes of the current chunk are forwarded first.
    Runnable send = () -> state.eventLoop().execute(() -> sendMetadata(channel, callback, done));
    var ready = state.context().upstream().beforeVerification();
    if (ready.isDone()) {
      send.run();
    } else {
      ready.addListener(_ -> send.run());
    }
  }

  private void sendMetadata(
      SocketChannel channel, Consumer<Future<ClusterMetadata>> callback, Promise<Void> done) {
    reads.forceBrokerReads();
    var lookup = startLookup(channel);
    lookup.addListener(
        _ -> {
          onLookupEnded(channel, lookup, callback);
          done.setSuccess(null);
        });
  }

  private Future<ClusterMetadata> startLookup(SocketChannel channel) {
    if (inFlight.awaitsBrokerResponse()) {
      var busy = new IOException("the connection is waiting for an earlier response");
      return state.eventLoop().newFailedFuture(busy);
    }
    return BrokerClient.probe(
        channel,
        MetadataProbeCodec::metadataRequest,
        RouteVerification::parseLookup,
        LOOKUP_TIMEOUT);
  }

  private void onLookupEnded(
      SocketChannel channel,
      Future<ClusterMetadata> lookup,
      Consumer<Future<ClusterMetadata>> callback) {
    boolean replaced = !channel.equals(broker.currentChannel().orElse(null));
    if (replaced) {
      return;
    }
    boolean refused = lookup.isSuccess() && !verify(lookup.getNow());
    if (!refused) {
      callback.accept(lookup);
    }
  }

  private static ClusterMetadata parseLookup(ByteBuf response) throws MalformedFrameException {
    var metadata = MetadataProbeCodec.parse(response);
    // During a SASL exchange, Kafka sends an empty response before it closes the connection.
    if (metadata.brokers().isEmpty() && metadata.clusterId().isEmpty()) {
      throw new MalformedFrameException(
          MetadataProbeCodec.API_KEY, MetadataProbeCodec.VERSION, "it lists no broker");
    }
    return metadata;
  }

  private void closeIfFailed(Future<ClusterMetadata> lookup) {
    if (!lookup.isSuccess()) {
      state.close(
          broker.unreachableCause(),
          "cannot get metadata from %s: %s"
              .formatted(route().endpoint(), lookup.cause().getMessage()));
    }
  }

  /** Returns false if the broker belongs to another cluster, and closes the connection. */
  private boolean verify(ClusterMetadata metadata) {
    var cluster = state.context().upstream();
    var route = route();
    if (cluster.verify(route, metadata) instanceof Admission.Refused(var reason)) {
      state.close(DisconnectCause.WRONG_CLUSTER, reason);
      return false;
    }
    if (!route.isVerified()) {
      cluster.brokers().update(metadata.brokers());
      cluster.addressListener().onBrokerList(metadata.brokers());
      int nodeId = broker.resolveNodeId();
      // A broker that no gateway exposes has no stored address, so a reconnect would not reach it.
      route.onVerified(
          cluster.brokers().addresses().containsKey(nodeId)
              ? metadata.brokers().get(nodeId)
              : null);
    }
    return true;
  }

  private void reconnect() {
    if (clientInfo.hasForwardedSasl()) {
      closeMisrouted(
          "Any records that it sent on this connection with acks=0 or retries=0 are lost");
    } else {
      broker.reconnect();
    }
  }

  /** Makes the client reconnect, because a SASL session cannot be moved to another broker. */
  private void closeMisrouted(String impact) {
    state.close(
        DisconnectCause.REROUTED,
        "the client authenticated with %s before the address of %s was known; it will reach that broker when it reconnects. %s%s"
            .formatted(
                route().endpoint(),
                broker.target(),
                impact,
                state.context().config().discoveryProperties().isPresent()
                    ? ""
                    : ". Set discovery.propertiesFile for the target cluster to avoid this"));
  }
}
