package dev.sluice.proxy.upstream;

import dev.sluice.protocol.MetadataProbeCodec;
import dev.sluice.proxy.login.BrokerLogin;
import dev.sluice.proxy.net.NettyFutures;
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
    return NettyFutures.then(
        upstream.beforeVerification(),
        eventLoop,
        _ -> {
          var all = eventLoop.newSucceededFuture(trial.errors);
          for (int i = 0; i < CONCURRENT_LOGINS; i++) {
            var lane = trial.tryRemaining();
            all = NettyFutures.then(all, eventLoop, _ -> lane);
          }
          return all;
        });
  }

  private Future<SequencedMap<BrokerLogin, String>> tryRemaining() {
    if (!remaining.hasNext()) {
      return eventLoop.newSucceededFuture(errors);
    }
    var login = remaining.next();
    return NettyFutures.handle(
        tryAllBrokers(login),
        eventLoop,
        result -> {
          if (!result.isSuccess()) {
            var reason = String.valueOf(result.cause().getMessage());
            errors.put(
                login,
                reason.contains(login.file().toString())
                    ? reason
                    : "cannot verify the login in %s: %s".formatted(login.file(), reason));
          }
          login.setError(Optional.ofNullable(errors.get(login)));
          return tryRemaining();
        });
  }

  private Future<MetadataProbeCodec.ClusterMetadata> tryAllBrokers(BrokerLogin login) {
    var connector = upstream.connectorFor(Optional.of(login));
    var bootstrap =
        tryBroker(upstream.prober().connectToBootstrapServer(connector, eventLoop), login);
    return NettyFutures.then(
        bootstrap,
        eventLoop,
        metadata -> {
          var all = bootstrap;
          for (var broker : Set.copyOf(metadata.brokers().values())) {
            var attempt = tryBroker(connector.connect(broker, eventLoop), login);
            all = NettyFutures.then(all, eventLoop, _ -> attempt);
          }
          return all;
        });
  }

  private Future<MetadataProbeCodec.ClusterMetadata> tryBroker(
      Future<Channel> connection, BrokerLogin login) {
    return NettyFutures.then(
        upstream.logIn(connection, login, eventLoop),
        eventLoop,
        channel ->
            NettyFutures.handle(
                BrokerClient.exchange(
                    channel,
                    MetadataProbeCodec::metadataRequest,
                    MetadataProbeCodec::parse,
                    BrokerAuthenticator.TIMEOUT),
                eventLoop,
                lookup -> {
                  channel.close();
                  var problem = findProblem(BrokerRouteVerifier.of(channel), lookup);
                  return problem.isPresent()
                      ? eventLoop.newFailedFuture(new IOException(problem.get()))
                      : lookup;
                }));
  }

  private Optional<String> findProblem(
      BrokerRouteVerifier route, Future<MetadataProbeCodec.ClusterMetadata> lookup) {
    if (!lookup.isSuccess()) {
      return Optional.of(
          "%s does not serve it (%s)".formatted(route.endpoint(), lookup.cause().getMessage()));
    }
    if (lookup.getNow().brokers().isEmpty()) {
      return Optional.of(route.endpoint() + " lists no broker");
    }
    return upstream.verify(route, lookup.getNow());
  }
}
