// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.setup;

import static java.util.Objects.requireNonNull;

import dev.sluice.proxy.runtime.connection.forward.BrokerConnection;
import dev.sluice.proxy.runtime.connection.forward.ForwardingPath;
import dev.sluice.proxy.runtime.connection.forward.ReadController;
import dev.sluice.proxy.runtime.connection.state.ClientInfo;
import dev.sluice.proxy.runtime.connection.state.ConnectionState;
import dev.sluice.proxy.runtime.connection.state.InFlightRequests;
import dev.sluice.proxy.runtime.login.BrokerLogin;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import dev.sluice.proxy.runtime.upstream.BrokerAuthenticator;
import dev.sluice.proxy.runtime.upstream.BrokerSession;
import io.netty.channel.Channel;
import io.netty.util.concurrent.Future;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/**
 * Holds a verified client's requests back until its broker connection has a current session with
 * that client's login. Every request is checked, so it does not matter how the channel was opened.
 *
 * <p>A broker accepts a new login even after the session has expired (KIP-368), so the next request
 * renews it, and no timer is needed.
 *
 * <p>Not thread-safe; use only on the connection's event loop.
 */
final class BrokerLoginGate {

  /** The default of {@code max.poll.interval.ms}, for which a rebalance can wait. */
  private static final int GROUP_WAIT_MS = 300_000;

  private final ConnectionState state;
  private final InFlightRequests inFlight;
  private final ClientInfo clientInfo;
  private final ReadController reads;
  private final BrokerConnection broker;

  /** The client's login in the connection's generation. */
  private @Nullable BrokerLogin login;

  BrokerLoginGate(ForwardingPath path) {
    this.state = path.state();
    this.inFlight = path.inFlight();
    this.clientInfo = path.clientInfo();
    this.reads = path.reads();
    this.broker = path.broker();
  }

  /** Looks the login up. Call when the client is verified, and in each new generation. */
  void update() {
    login = clientInfo.loginIn(state.context().logins()).orElse(null);
    if (login != null) {
      clientInfo.setIdentity(clientInfo.identity().withBrokerLogin(login.name()));
    }
  }

  /** Returns whether a request can be forwarded now. Otherwise starts to connect or to log in. */
  boolean tryPass() {
    if (!broker.isReady()) {
      return false;
    }
    var session = BrokerSession.of(broker.channel());
    if (session != null
        && session.login().hasSameCredentials(requireNonNull(login))
        && !isDue(session)) {
      return true;
    }
    if (inFlight.isEmpty()) {
      logIn();
    } else {
      reads.pause(ReadController.PauseReason.AWAITING_RESPONSES); // Resumed after each response.
    }
    return false;
  }

  /** A request that queues behind a long poll must not find the session expired. */
  private boolean isDue(BrokerSession session) {
    if (session.renewAtNanos().isEmpty()) {
      return false;
    }
    long queuedMs = 0;
    for (long position = inFlight.respondedPosition();
        position < inFlight.nextPosition();
        position++) {
      short apiKey = inFlight.apiKey(position);
      boolean unknownWait =
          apiKey == ApiKeys.JOIN_GROUP.id
              || apiKey == ApiKeys.SYNC_GROUP.id
              || apiKey == ApiKeys.SHARE_FETCH.id;
      queuedMs += unknownWait ? GROUP_WAIT_MS : Math.max(0, inFlight.maxWaitMs(position));
    }
    return session.renewAtNanos().getAsLong() - System.nanoTime()
        <= TimeUnit.MILLISECONDS.toNanos(queuedMs);
  }

  /**
   * Logs in on the connected broker channel, or on a new one if that is impossible. A failure
   * closes the client's connection without an authentication error, because its own credential was
   * right.
   */
  Future<Channel> logIn() {
    var wanted = requireNonNull(login);
    var channel = broker.channel();
    var session = BrokerSession.of(channel);
    // ApiVersions opens the channel before the client, and so its certificate, is known.
    if (session == null ? wanted.tls().isPresent() : !session.login().hasSameCredentials(wanted)) {
      return broker.reconnect();
    }
    var attempt = broker.logIn(wanted);
    broker.pauseUntil(attempt);
    return attempt.addListener(
        _ -> {
          if (!attempt.isSuccess()
              && !state.isClosing()
              && broker.currentChannel().equals(Optional.of(channel))) {
            onFailure(attempt.cause(), session != null);
          }
        });
  }

  private void onFailure(Throwable cause, boolean renewal) {
    // Kafka refuses to renew twice in a second, or with another principal, such as a new AWS
    // session.
    if (renewal
        && cause instanceof BrokerAuthenticator.LoginRejectedException
        && !clientInfo.hasBrokerSession()) {
      broker.reconnect();
    } else {
      state.close(DisconnectCause.UPSTREAM_UNREACHABLE, cause.getMessage());
    }
  }
}
