// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import static dev.sluice.proxy.runtime.net.NettyFutures.handle;
import static dev.sluice.proxy.runtime.net.NettyFutures.onTimeout;
import static dev.sluice.proxy.runtime.net.NettyFutures.recover;
import static dev.sluice.proxy.runtime.net.NettyFutures.submit;
import static dev.sluice.proxy.runtime.net.NettyFutures.then;

import dev.sluice.proxy.lifecycle.DurationFormat;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.protocol.MetadataProbeCodec;
import dev.sluice.proxy.runtime.net.NettyFutures;
import dev.sluice.proxy.runtime.net.ProxyContext;
import dev.sluice.proxy.runtime.net.SocketChannels;
import dev.sluice.proxy.runtime.net.UnexpectedErrors;
import dev.sluice.proxy.runtime.upstream.SharedProbes.Run;
import dev.sluice.proxy.runtime.upstream.StaggeredAttempts.Attempt;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.DecoderException;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import io.netty.util.concurrent.PromiseNotifier;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether brokers respond, and connects to a bootstrap server that does.
 *
 * <p>The kernel accepts connections for a hung broker, so a probe sends ApiVersions, which needs no
 * credentials. A probe needs its own connection, because a SASL listener accepts only one
 * ApiVersions request before authentication.
 *
 * <p>Thread-safe. All probes run on one event loop.
 */
final class BrokerProber {

  /** A socket at which a server has just responded. */
  private record Responder(Endpoint endpoint, InetSocketAddress address) {}

  /** Less than the two seconds after which kafka-python 2.0 gives up on its bootstrap server. */
  private static final long FALLBACK_DELAY_MS = 1_000;

  private final BrokerConnector connector;
  private final Duration connectTimeout;
  private final EventLoop probeLoop;
  private final List<Server> bootstrapServers;
  private final BrokerAddressCache brokers;
  private final ClusterIdentity identity;
  private final SharedProbes.Subscription shared;

  /** The known brokers that are not bootstrap servers. Used only on the probe loop. */
  private final Map<Endpoint, Server> fallbacks = new HashMap<>();

  BrokerProber(
      BrokerAddressCache brokers,
      ClusterIdentity identity,
      BrokerConnector connector,
      SharedProbes.Subscription shared,
      ProxyContext proxy) {
    this.shared = shared;
    this.identity = identity;
    this.brokers = brokers;
    this.connector = connector;
    this.connectTimeout = proxy.config().connectTimeout();
    this.probeLoop = proxy.workerGroup().next();
    this.bootstrapServers =
        brokers.bootstrapServers().stream().distinct().map(Server::new).toList();
  }

  /**
   * Connects to the first bootstrap server that responds to a probe now. Servers that have stopped
   * responding are probed last. If none responds, any other known broker is used. A server of
   * another Kafka cluster is the last resort, because only a connection shows whether it still is
   * one. If there is only one IP address to choose from, it is not probed.
   *
   * @return see {@link BrokerConnector#connect}; the error message lists every server
   */
  Future<Channel> connectToBootstrapServer(EventLoop eventLoop) {
    return connectToBootstrapServer(connector, eventLoop);
  }

  /**
   * Like {@link #connectToBootstrapServer(EventLoop)}, with another connector than that of the
   * probes.
   */
  Future<Channel> connectToBootstrapServer(BrokerConnector via, EventLoop eventLoop) {
    if (bootstrapServers.size() > 1 || !otherBrokers().isEmpty()) {
      return connectToResponder(via, eventLoop);
    }
    var endpoint = bootstrapServers.getFirst().endpoint;
    return handle(
        connector.resolve(endpoint, eventLoop),
        eventLoop,
        lookup -> {
          if (!lookup.isSuccess()) {
            return eventLoop.newFailedFuture(
                new ConnectException(connector.describe(endpoint) + ": no such host"));
          }
          return lookup.getNow().size() == 1
              ? via.connect(endpoint, lookup.getNow().getFirst(), eventLoop)
              : connectToResponder(via, eventLoop);
        });
  }

  private Future<Channel> connectToResponder(BrokerConnector via, EventLoop eventLoop) {
    return then(
        submit(probeLoop, () -> recover(findResponder(), probeLoop, this::findRefused)),
        eventLoop,
        responder -> via.connect(responder.endpoint(), responder.address(), eventLoop));
  }

  private Future<Responder> findRefused(Throwable failure) {
    var refused = bootstrapServers.stream().flatMap(server -> server.refused.stream()).findFirst();
    return refused.isPresent()
        ? probeLoop.newSucceededFuture(refused.get())
        : probeLoop.newFailedFuture(failure);
  }

  private List<Endpoint> otherBrokers() {
    return brokers.addresses().values().stream()
        .filter(address -> !brokers.bootstrapServers().contains(address))
        .distinct()
        .toList();
  }

  /** Uses other brokers only if every bootstrap server has failed or is overdue. */
  private Future<Responder> findResponder() {
    var others = otherBrokers();
    fallbacks.keySet().retainAll(others);
    if (others.isEmpty()) {
      return probeAny(bootstrapServers);
    }
    var all = new ArrayList<>(bootstrapServers);
    others.forEach(address -> all.add(fallbacks.computeIfAbsent(address, Server::new)));
    if (bootstrapServers.stream().allMatch(server -> server.lastFailure != null)) {
      return probeAny(all);
    }
    Promise<Responder> result = probeLoop.newPromise();
    var attempt = probeAny(bootstrapServers);
    Runnable fallBack = () -> PromiseNotifier.cascade(false, probeAny(all), result);
    var timer =
        probeLoop.schedule(
            UnexpectedErrors.guard(fallBack), FALLBACK_DELAY_MS, TimeUnit.MILLISECONDS);
    attempt.addListener(
        _ -> {
          boolean fallbackPending = timer.cancel(false);
          if (attempt.isSuccess()) {
            result.trySuccess(attempt.getNow());
          } else if (fallbackPending) {
            fallBack.run();
          }
        });
    return result;
  }

  private Future<Responder> probeAny(List<Server> servers) {
    long nowNanos = System.nanoTime();
    var attempts =
        servers.stream()
            .sorted(Comparator.comparing(server -> server.isUnresponsive(nowNanos)))
            .map(server -> new Attempt<>(connector.describe(server.endpoint), server::probe))
            .toList();
    return StaggeredAttempts.start(attempts, _ -> {}, probeLoop);
  }

  /** Probes a broker or bootstrap server now, and returns the address that has responded. */
  Future<InetSocketAddress> probe(Endpoint endpoint) {
    var server = bootstrapServer(endpoint).orElseGet(() -> new Server(endpoint));
    return NettyFutures.map(submit(probeLoop, server::probe), probeLoop, Responder::address);
  }

  private Optional<Server> bootstrapServer(Endpoint endpoint) {
    return bootstrapServers.stream().filter(server -> server.endpoint.equals(endpoint)).findFirst();
  }

  /** Returns whether this generation's probes have the results that another's would have. */
  boolean canShare() {
    return !identity.refusesAnyAddress() && !connector.isRestricted();
  }

  /**
   * Returns the periodic probe that follows another: that of any generation with the same settings,
   * or else a new one if the interval has passed.
   *
   * @param previous null for the first probe
   * @return null if none is due
   */
  @Nullable Run<Future<InetSocketAddress>> nextProbe(
      Endpoint endpoint, @Nullable Run<?> previous, Duration interval) {
    // Do not share the probes of an address that may be this virtual cluster's gateway. Other
    // virtual clusters are allowed to connect there, and their success would hide the loop.
    boolean sharing = canShare() && !connector.mayBeOwnGateway(endpoint);
    var latest = shared.probes().latestHealth(endpoint);
    if (sharing
        && latest != null
        && latest.isNews(
            previous == null ? shared.sinceNanos() : previous.startedNanos(), interval)) {
      return latest;
    }
    if (previous != null && !previous.isOlderThan(interval)) {
      return null;
    }
    var probe = probe(endpoint);
    var run = new Run<>(probe, probe);
    if (sharing) {
      shared.probes().publishHealth(endpoint, run);
    }
    return run;
  }

  /** Lets clients avoid a bootstrap server that has failed the probe of another generation. */
  void adopt(Endpoint endpoint, Future<InetSocketAddress> probe) {
    if (probe.isSuccess()) {
      connector.unanswered().onResponse(endpoint);
    }
    for (var server : bootstrapServers) {
      if (server.endpoint.equals(endpoint)) {
        server.record(probe.getNow(), probe.cause());
      }
    }
  }

  /** Returns the error of a bootstrap server whose last probe failed in TLS negotiation, if any. */
  Optional<String> tlsFailure() {
    for (var server : bootstrapServers) {
      if (server.lastFailure instanceof UpstreamTlsException failure) {
        return Optional.of(connector.describe(server.endpoint) + ": " + failure.getMessage());
      }
    }
    return Optional.empty();
  }

  private Future<Boolean> ping(Channel channel) {
    return recover(
        BrokerClient.ping(channel, MetadataProbeCodec::healthRequest),
        probeLoop,
        cause ->
            probeLoop.newFailedFuture(explain(BrokerRouteVerifier.of(channel).endpoint(), cause)));
  }

  /**
   * Applies the connect timeout to the TLS handshake too. The handshake timeout is long enough for
   * a reconnect storm, so it would delay the detection of a hung broker.
   */
  private Future<Channel> openProbeConnection(Endpoint endpoint, InetSocketAddress address) {
    if (!connector.usesTls()) {
      return connector.open(endpoint, address, probeLoop);
    }
    Promise<Channel> result = probeLoop.newPromise();
    var message =
        "no TLS connection within connectTimeout of " + DurationFormat.format(connectTimeout);
    onTimeout(
        result, probeLoop, connectTimeout, () -> result.tryFailure(new ConnectException(message)));
    connector
        .open(endpoint, address, probeLoop)
        .addListener(
            (Future<Channel> attempt) -> {
              if (!attempt.isSuccess()) {
                result.tryFailure(attempt.cause());
              } else if (!result.trySuccess(attempt.getNow())) {
                attempt.getNow().close();
              }
            });
    return result;
  }

  private Throwable explain(Endpoint endpoint, Throwable cause) {
    if (SocketChannels.isNegotiationFailure(cause)) {
      return UpstreamTlsException.rejectedAfterHandshake(cause);
    }
    if (cause instanceof IOException && !(cause instanceof SocketTimeoutException)) {
      if (identity.config().addressMappings().find(endpoint).isPresent()) {
        return new ConnectException(
            "the connection was accepted and closed; check that the tunnel's far end reaches the broker, and the broker's max.connections.per.ip");
      }
      return new ConnectException(
          "the broker accepted the connection and closed it; if it is not restarting, check its max.connections.per.ip, which all clients of this proxy share");
    }
    return cause instanceof DecoderException
        ? new ConnectException(
            "received a non-Kafka response; the listener may require TLS (--upstream-tls or targetCluster.tls)")
        : cause;
  }

  /**
   * The probe results of one endpoint. Only the volatile fields are changed outside the probe loop.
   */
  private final class Server {
    private final Endpoint endpoint;
    private @Nullable Future<Responder> pending;
    private long pendingSinceNanos;
    private volatile @Nullable InetSocketAddress lastResponder;

    /** An address that responded to the last probe, but that {@link ClusterIdentity} refuses. */
    private Optional<Responder> refused = Optional.empty();

    private volatile @Nullable Throwable lastFailure;

    Server(Endpoint endpoint) {
      this.endpoint = endpoint;
    }

    boolean isUnresponsive(long nowNanos) {
      return lastFailure != null
          || (pending != null
              && nowNanos - pendingSinceNanos
                  >= TimeUnit.MILLISECONDS.toNanos(StaggeredAttempts.DELAY_MS));
    }

    /** Starts a probe, or joins the one in progress so that a burst of clients causes only one. */
    Future<Responder> probe() {
      if (pending != null) {
        return pending;
      }
      refused = Optional.empty();
      var probe =
          connector.tryAddresses(endpoint, lastResponder, this::probeAddress, _ -> {}, probeLoop);
      pending = probe;
      pendingSinceNanos = System.nanoTime();
      return probe.addListener(
          _ -> {
            pending = null;
            record(probe.isSuccess() ? probe.getNow().address() : null, probe.cause());
          });
    }

    void record(@Nullable InetSocketAddress responder, @Nullable Throwable failure) {
      lastFailure = failure;
      if (responder != null) {
        lastResponder = responder;
      }
    }

    private Future<Responder> probeAddress(InetSocketAddress address) {
      var connection = openProbeConnection(endpoint, address);
      connection.addListener(
          _ -> {
            if (!connection.isSuccess()) {
              connector.unanswered().onConnectFailed(endpoint, connection.cause());
            }
          });
      var response = then(connection, probeLoop, BrokerProber.this::ping);
      return handle(response, probeLoop, _ -> onProbed(address, response.cause()));
    }

    private Future<Responder> onProbed(InetSocketAddress address, @Nullable Throwable failure) {
      if (failure != null) {
        identity.onUnreachable(address);
        var loopHint = connector.unanswered().findLoopHint(endpoint);
        return probeLoop.newFailedFuture(
            loopHint.isPresent() ? new ConnectException(loopHint.get()) : failure);
      }
      connector.unanswered().onResponse(endpoint);
      var responder = new Responder(endpoint, address);
      var refusal = identity.refusal(address);
      if (refusal.isEmpty()) {
        return probeLoop.newSucceededFuture(responder);
      }
      refused = Optional.of(responder);
      return probeLoop.newFailedFuture(new ConnectException(refusal.get()));
    }
  }
}
