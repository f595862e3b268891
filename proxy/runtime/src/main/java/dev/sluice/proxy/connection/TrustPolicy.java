package dev.sluice.proxy.connection;

import dev.sluice.proxy.config.NodeAddressMapping;
import dev.sluice.proxy.connection.state.SharedConnectionContext;
import dev.sluice.proxy.listener.GatewayEndpoint;
import dev.sluice.proxy.listener.GatewayEndpoints;
import dev.sluice.proxy.login.VerifiedClient;
import dev.sluice.proxy.net.ProxyProtocolHeaderReader;
import dev.sluice.proxy.net.VerifiedSession;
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
      return findClientProblem(
          client, successor.get(), endpoint.gateway().config().tls().isPresent());
    }
    // The clients of a removed gateway are drained, unless no gateway trusts their TLS session.
    var problems =
        endpoints.gateways().stream().map(gateway -> findSessionProblem(client, gateway)).toList();
    return problems.stream().allMatch(Optional::isPresent) ? problems.getFirst() : Optional.empty();
  }

  private Optional<String> findClientProblem(
      SocketChannel client, NodeAddressMapping gateway, boolean tls) {
    if (!tls && gateway.config().tls().isPresent()) {
      return Optional.of(gateway + " requires TLS");
    }
    return ProxyProtocolHeaderReader.hasHeader(client)
        ? ProxyProtocolHeaderReader.findSenderProblem(client, gateway.config())
            .or(() -> findSessionProblem(client, gateway))
        : findSessionProblem(client, gateway);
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
    return VerifiedSession.of(client)
        .flatMap(
            session ->
                session
                    .findProtocolProblem(tls.context())
                    .or(() -> session.findCertificateProblem(tls.context())));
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
    // After a change of protocols, a switch replaces the broker connection if it can.
    return current.generation() == context.generation()
        ? session.findProtocolProblem(tls).or(() -> session.findCertificateProblem(tls))
        : session.findCertificateProblem(tls);
  }

  /**
   * Returns the context that decides whether a generation's brokers are trusted, or null if there
   * is none. The trust store for other bootstrap servers says nothing about them, and a move to
   * another cluster must remain a graceful drain.
   */
  @Nullable SslContext upstreamTlsFor(SharedConnectionContext other) {
    boolean sameTarget =
        context.config().bootstrapServers().stream()
            .anyMatch(
                server ->
                    other.config().bootstrapServers().contains(server)
                        || other.upstream().brokers().addresses().containsValue(server));
    return sameTarget ? context.tlsContexts().upstreamContext() : null;
  }
}
