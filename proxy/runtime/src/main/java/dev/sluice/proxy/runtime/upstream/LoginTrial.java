// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import dev.sluice.proxy.protocol.MetadataProbeCodec;
import dev.sluice.proxy.protocol.MetadataProbeCodec.ClusterMetadata;
import dev.sluice.proxy.runtime.login.BrokerLogin;
import dev.sluice.proxy.runtime.net.NettyFutures;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;

/**
 * Proves that logins work before clients depend on them. A login passes only if every live broker
 * has served Metadata with the expected cluster ID on a connection that used it. One broker is not
 * enough, because each has its own JAAS configuration and trust store.
 */
public final class LoginTrial {

  /** Managed services limit the rate of new connections. */
  private static final int CONCURRENT_LOGINS = 4;

  private final UpstreamCluster upstream;
  private final EventLoop eventLoop;
  private final Iterator<BrokerLogin> remaining;
  private final SequencedMap<BrokerLogin, String> errors = new LinkedHashMap<>();

  private LoginTrial(UpstreamCluster upstream, List<BrokerLogin> logins, EventLoop eventLoop) {
    this.upstream = upstream;
    this.eventLoop = eventLoop;
    this.remaining = logins.iterator();
  }

  /**
   * Tries the logins, and records each result in its status. Thread-safe.
   *
   * @return for each login that has not passed, a reason that names its file and has no secret
   */
  public static Future<SequencedMap<BrokerLogin, String>> run(
      UpstreamCluster upstream, List<BrokerLogin> logins, EventLoop eventLoop) {
    var trial = new LoginTrial(upstream, logins, eventLoop);
    return NettyFutures.then(upstream.beforeVerification(), eventLoop, _ -> trial.tryAllLogins());
  }

  /** Starts several workers that share the logins, and completes when all of them have finished. */
  private Future<SequencedMap<BrokerLogin, String>> tryAllLogins() {
    var all = eventLoop.newSucceededFuture(errors);
    for (int i = 0; i < CONCURRENT_LOGINS; i++) {
      var worker = tryRemaining();
      all = NettyFutures.then(all, eventLoop, _ -> worker);
    }
    return all;
  }

  /** Tries one login after another, until none is left. */
  private Future<SequencedMap<BrokerLogin, String>> tryRemaining() {
    if (!remaining.hasNext()) {
      return eventLoop.newSucceededFuture(errors);
    }
    var login = remaining.next();
    return NettyFutures.handle(
        tryAllBrokers(login),
        eventLoop,
        result -> {
          recordResult(login, result);
          return tryRemaining();
        });
  }

  private void recordResult(BrokerLogin login, Future<?> result) {
    if (!result.isSuccess()) {
      var reason = String.valueOf(result.cause().getMessage());
      boolean namesFile = result.cause() instanceof BrokerAuthenticator.LoginFailedException;
      if (!namesFile) {
        reason = "cannot verify the login in %s: %s".formatted(login.file(), reason);
      }
      errors.put(login, reason);
    }
    login.setError(Optional.ofNullable(errors.get(login)));
  }

  /** Tries a login on a bootstrap server, and then on each broker that the server lists. */
  private Future<ClusterMetadata> tryAllBrokers(BrokerLogin login) {
    var connector = upstream.connectorFor(Optional.of(login));
    var bootstrap =
        tryBroker(upstream.prober().connectToBootstrapServer(connector, eventLoop), login);
    return NettyFutures.then(
        bootstrap, eventLoop, metadata -> tryListedBrokers(metadata, connector, login));
  }

  /** Tries the brokers concurrently, and fails if any of them fails. */
  private Future<ClusterMetadata> tryListedBrokers(
      ClusterMetadata metadata, BrokerConnector connector, BrokerLogin login) {
    var all = eventLoop.newSucceededFuture(metadata);
    for (var broker : Set.copyOf(metadata.brokers().values())) {
      var attempt = tryBroker(connector.connect(broker, eventLoop), login);
      all = NettyFutures.then(all, eventLoop, _ -> attempt);
    }
    return all;
  }

  private Future<ClusterMetadata> tryBroker(Future<Channel> connection, BrokerLogin login) {
    var loggedIn = upstream.logIn(connection, login, eventLoop);
    return NettyFutures.then(loggedIn, eventLoop, this::requestMetadata);
  }

  private Future<ClusterMetadata> requestMetadata(Channel channel) {
    Future<ClusterMetadata> lookup =
        BrokerClient.exchange(
            channel,
            MetadataProbeCodec::metadataRequest,
            MetadataProbeCodec::parse,
            BrokerAuthenticator.TIMEOUT);
    return NettyFutures.handle(lookup, eventLoop, _ -> closeAndVerify(channel, lookup));
  }

  private Future<ClusterMetadata> closeAndVerify(Channel channel, Future<ClusterMetadata> lookup) {
    channel.close();
    var problem = findProblem(BrokerRouteVerifier.of(channel), lookup);
    if (problem.isPresent()) {
      return eventLoop.newFailedFuture(new IOException(problem.get()));
    }
    return lookup;
  }

  private Optional<String> findProblem(BrokerRouteVerifier route, Future<ClusterMetadata> lookup) {
    if (!lookup.isSuccess()) {
      return Optional.of(
          "%s does not serve it (%s)".formatted(route.endpoint(), lookup.cause().getMessage()));
    }
    if (lookup.getNow().brokers().isEmpty()) {
      return Optional.of(route.endpoint() + " lists no broker");
    }
    return switch (upstream.verify(route, lookup.getNow())) {
      case Admission.Granted _ -> Optional.empty();
      case Admission.Refused(var reason) -> Optional.of(reason);
    };
  }
}
