// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.quiesce;

import dev.sluice.proxy.runtime.connection.forward.ForwardingPath;
import dev.sluice.proxy.runtime.connection.state.SharedConnectionContext;
import dev.sluice.proxy.runtime.upstream.BrokerRouteVerifier;

/**
 * What replaces the generation that serves a connection. {@link #decide} is the one place that
 * determines whether a connection is kept or closed, for a reload, restart, drain, shutdown,
 * take-over, an operator's request, and the dry run of any of them.
 */
public sealed interface Successor {

  /**
   * Nothing in this process takes the connections over, or their clients must start afresh.
   *
   * @param impact what that means for every connection
   */
  record None(ConnectionImpact impact) implements Successor {}

  /**
   * A generation that can adopt connections.
   *
   * @param renewsBrokerConnections whether to replace each broker connection that can be replaced
   *     without affecting its client, as a restart does
   */
  record InPlace(SharedConnectionContext context, boolean renewsBrokerConnections)
      implements Successor {

    /** Returns whether the connection's present broker connection may not be used any more. */
    public boolean needsNewBroker(ForwardingPath path) {
      var channel = path.broker().currentChannel();
      if (channel.isEmpty()) {
        return false;
      }
      var current = path.state().context();
      var broker = BrokerRouteVerifier.of(channel.get()).endpoint();
      boolean sameAddress =
          context.config().addressMappings().agreesWith(current.config().addressMappings(), broker);
      return !sameAddress || !context.hasSameUpstreamSettings(current);
    }

    /** Returns whether the proxy has logged in for the client with credentials that change. */
    boolean changesLogin(ForwardingPath path) {
      var client = path.clientInfo().verified();
      if (client.isEmpty()) {
        return false;
      }
      var currentLogins = path.state().context().logins();
      return context.logins().changesLogin(client.get().principal(), currentLogins);
    }
  }

  /**
   * Decides whether a connection is kept or closed. A kept connection must never have more access
   * than a new connection would get. Thread-safe.
   */
  default ConnectionImpact decide(ForwardingPath path) {
    if (!(this instanceof InPlace next)) {
      return ((None) this).impact();
    }
    var state = path.state();
    var client = path.clientInfo();
    if (next.context().matchingGateway(state.gateway()) == null) {
      return ConnectionImpact.reconnect(state.gateway() + " is removed");
    }
    if (!next.context().identifiesClientsBy(state.identitySource(), state.gateway())) {
      return ConnectionImpact.reconnect("clients authenticate in another way");
    }
    boolean servedWithoutLogin = state.isAuthenticated() && client.identity().sasl().isEmpty();
    if (servedWithoutLogin && state.needsSaslToBorrowCertificate(next.context())) {
      return ConnectionImpact.disconnect(
          "clients must identify themselves to use the proxy's certificate");
    }
    if (client.hasSentSasl() && next.context().hasNewLoginFilter(state.context())) {
      return ConnectionImpact.reconnect("a new filter has not seen the SASL login");
    }
    if (client.hasBrokerSession() && (next.needsNewBroker(path) || next.changesLogin(path))) {
      return ConnectionImpact.reconnect(
          "the %s session cannot move to a new broker connection"
              .formatted(client.hasForwardedSasl() ? "SASL" : "share"));
    }
    return ConnectionImpact.KEPT;
  }
}
