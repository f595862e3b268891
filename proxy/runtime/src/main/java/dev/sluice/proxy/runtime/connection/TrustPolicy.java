// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection;

import dev.sluice.proxy.runtime.config.NodeAddressMapping;
import dev.sluice.proxy.runtime.connection.state.SharedConnectionContext;
import dev.sluice.proxy.runtime.listener.GatewayEndpoint;
import dev.sluice.proxy.runtime.listener.GatewayEndpoints;
import dev.sluice.proxy.runtime.login.VerifiedClient;
import dev.sluice.proxy.runtime.net.ProxyProtocolHeaderReader;
import dev.sluice.proxy.runtime.net.VerifiedSession;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.ssl.SslContext;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a generation trusts the peers of an open connection, which an earlier generation
 * may have accepted. Thread-safe.
 *
 * @param context the context of the generation
 * @param endpoints its endpoints
 */
public record TrustPolicy(SharedConnectionContext context, GatewayEndpoints endpoints) {

  /**
   * Returns why a client is not trusted, if it is not. A handshake in progress passes, so it must
   * be checked again when it completes. That check also covers resumed sessions.
   */
  Optional<String> findClientProblem(SocketChannel client, GatewayEndpoint endpoint) {
    var successor = endpoints.successorOf(endpoint);
    if (successor.isPresent()) {
      boolean usesTls = endpoint.gateway().config().tls().isPresent();
      return findClientProblem(client, successor.get(), usesTls);
    }
    // The clients of a removed gateway are drained, unless no gateway trusts their TLS session.
    var problems =
        endpoints.gateways().stream().map(gateway -> findSessionProblem(client, gateway)).toList();
    boolean trustedByAny = problems.stream().anyMatch(Optional::isEmpty);
    return trustedByAny ? Optional.empty() : problems.getFirst();
  }

  private Optional<String> findClientProblem(
      SocketChannel client, NodeAddressMapping gateway, boolean tls) {
    if (!tls && gateway.config().tls().isPresent()) {
      return Optional.of(gateway + " requires TLS");
    }
    if (ProxyProtocolHeaderReader.hasHeader(client)) {
      var problem = ProxyProtocolHeaderReader.findSenderProblem(client, gateway.config());
      if (problem.isPresent()) {
        return problem;
      }
    }
    return findSessionProblem(client, gateway);
  }

  /**
   * Returns why a client that the proxy has authenticated is no longer accepted, if it is not. A
   * generation that passes logins through drains such clients instead.
   */
  Optional<String> findLoginProblem(VerifiedClient client) {
    return context.config().logins().isEmpty()
        ? Optional.empty()
        : context.logins().findRefusal(client);
  }

  private Optional<String> findSessionProblem(SocketChannel client, NodeAddressMapping gateway) {
    var tls = context.tlsContexts().gatewayContexts().get(gateway.name());
    if (tls == null) {
      return Optional.empty();
    }
    return VerifiedSession.of(client).flatMap(session -> findTlsProblem(session, tls.context()));
  }

  private static Optional<String> findTlsProblem(VerifiedSession session, SslContext tls) {
    return session.findProtocolProblem(tls).or(() -> session.findCertificateProblem(tls));
  }

  /**
   * Returns why a broker is not trusted, if it is not.
   *
   * @param current the context that the connection uses now
   */
  Optional<String> findBrokerProblem(SocketChannel broker, SharedConnectionContext current) {
    var session = VerifiedSession.of(broker).orElse(null);
    var tls = upstreamTlsFor(current);
    if (session == null || tls == null) {
      return Optional.empty();
    }
    if (current.generation() != context.generation()) {
      // The connection still uses the old configuration, so check only the broker's certificate. If
      // the TLS version is no longer allowed, the reload can replace the broker connection without
      // disconnecting the client.
      return session.findCertificateProblem(tls);
    }
    return findTlsProblem(session, tls);
  }

  /**
   * Returns this generation's TLS context for brokers, if it applies to the brokers of another
   * generation, or else null. It does not apply after a move to another cluster, whose trust store
   * would close all old connections at once instead of letting them drain.
   */
  @Nullable SslContext upstreamTlsFor(SharedConnectionContext other) {
    boolean sameId = context.upstream().clusterId().equals(other.upstream().clusterId());
    if (!sameId && context.config().isMappedToOtherClusterThan(other.config())) {
      return null;
    }
    for (var server : context.config().bootstrapServers()) {
      if (other.config().bootstrapServers().contains(server)
          || other.upstream().brokers().addresses().containsValue(server)) {
        return context.tlsContexts().upstreamContext();
      }
    }
    return null;
  }
}
