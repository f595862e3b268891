// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import static dev.sluice.proxy.runtime.net.NettyFutures.allDone;
import static dev.sluice.proxy.runtime.net.NettyFutures.handle;
import static dev.sluice.proxy.runtime.net.NettyFutures.map;
import static dev.sluice.proxy.runtime.net.NettyFutures.onTimeout;
import static dev.sluice.proxy.runtime.net.NettyFutures.recover;
import static dev.sluice.proxy.runtime.net.NettyFutures.then;

import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.protocol.MetadataProbeCodec;
import dev.sluice.proxy.protocol.MetadataProbeCodec.ClusterMetadata;
import dev.sluice.proxy.runtime.login.BrokerLogin;
import dev.sluice.proxy.runtime.login.JaasLogin;
import dev.sluice.proxy.runtime.net.ProxyContext;
import dev.sluice.proxy.runtime.net.SocketChannels;
import dev.sluice.proxy.runtime.upstream.BrokerAuthenticator.LoginFailedException;
import dev.sluice.proxy.runtime.upstream.BrokerAuthenticator.LoginRejectedException;
import dev.sluice.proxy.runtime.upstream.BrokerAuthenticator.ProviderFailedException;
import dev.sluice.proxy.runtime.upstream.SharedProbes.Discovery;
import dev.sluice.proxy.runtime.upstream.SharedProbes.Response;
import dev.sluice.proxy.runtime.upstream.SharedProbes.Run;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches broker addresses and the cluster ID. Without discovery credentials, this fails on a SASL
 * listener; addresses are then learned over clients' connections (see {@link BrokerRouteVerifier}).
 */
final class BrokerDiscovery {

  /** Minimum delay between attempts, whether or not they succeed. */
  private static final Duration REFRESH_BACKOFF = Duration.ofSeconds(5);

  /** Minimum delay between attempts that a connection waits for. */
  private static final long ON_DEMAND_BACKOFF_MS = 250;

  /** How long the other bootstrap servers have to report their cluster ID, once one has. */
  private static final Duration COMPARISON_TIMEOUT = Duration.ofSeconds(2);

  private static final Logger LOG = LoggerFactory.getLogger(BrokerDiscovery.class);

  /**
   * The result of an attempt.
   *
   * @param unreachable why no bootstrap server accepted a connection, if none did
   * @param accepted whether a broker has passed {@link ClusterIdentity#verify}
   * @param refusals why each other broker that responded has not, by its address
   */
  record Result(Optional<String> unreachable, boolean accepted, Map<Endpoint, String> refusals) {
    static final Result NONE =
        new Result(Optional.of("no bootstrap server has responded"), false, Map.of());
  }

  private final String virtualCluster;
  private final ProxyContext proxy;
  private final BrokerAddressCache brokers;
  private final BrokerProber prober;
  private final BrokerConnector connector;
  private final ClusterIdentity identity;
  private final SharedProbes.Subscription shared;
  private final @Nullable BrokerLogin login;
  private final Optional<JaasLogin> sasl;
  private final Promise<Void> firstDiscovery;

  /** The failure of the last attempt with credentials. */
  private volatile @Nullable Throwable failure;

  private volatile boolean closed;
  private volatile @Nullable String tlsFailure;

  /** Whether a broker has reported the virtual cluster's cluster ID. */
  private volatile boolean confirmed;

  /** Whether the next successful attempt also asks the other bootstrap servers. */
  private volatile boolean compareServers;

  private volatile Result result = Result.NONE;

  private volatile boolean connected;
  private volatile boolean rejected;
  private volatile boolean anonymousAllowed;

  private @Nullable Promise<Void> pendingRefresh;
  private @Nullable Promise<Void> queuedRefresh;
  private long lastRefreshNanos;

  /** The attempt in progress, or else the last one. It may be that of another generation. */
  private volatile @Nullable Run<Discovery> lastAttempt;

  BrokerDiscovery(
      String virtualCluster,
      ProxyContext proxy,
      BrokerAddressCache brokers,
      BrokerProber prober,
      BrokerConnector connector,
      ClusterIdentity identity,
      Optional<BrokerLogin> credentials,
      SharedProbes.Subscription shared) {
    this.shared = shared;
    this.virtualCluster = virtualCluster;
    this.proxy = proxy;
    this.brokers = brokers;
    this.prober = prober;
    this.connector = connector;
    this.identity = identity;
    this.login = credentials.orElse(null);
    this.sasl = credentials.flatMap(BrokerLogin::sasl);
    sasl.ifPresent(JaasLogin::retain);
    this.firstDiscovery = proxy.controlExecutor().newPromise();
  }

  /**
   * Fetches metadata unless a refresh is in progress or has just completed. Thread-safe.
   *
   * @return a future that succeeds when the refresh completes, even if it failed
   */
  synchronized Future<Void> refresh() {
    var pending = pendingRefresh;
    if (pending != null) {
      return pending;
    }
    return isDue() ? follow(startAttempt()) : proxy.controlExecutor().newSucceededFuture(null);
  }

  private boolean isDue() {
    var last = lastAttempt;
    return last == null || last.isOlderThan(REFRESH_BACKOFF);
  }

  /**
   * Refreshes for a connection whose broker is unknown or unreachable. With working credentials,
   * this waits for an attempt that starts after the call, because the alternative is to close the
   * connection after it has authenticated with the wrong broker. Thread-safe.
   *
   * @return see {@link #refresh}
   */
  synchronized Future<Void> refreshOnDemand() {
    return login == null || credentialsRejected() ? refresh() : queueRefresh();
  }

  /**
   * Gives discovery the chance to compare the bootstrap servers, before a client's connection to
   * one of them decides the cluster ID. Thread-safe.
   *
   * @return see {@link #refresh}
   */
  Future<Void> refreshIfUndecided() {
    return identity.isUndecided()
            && identity.disagreement().isEmpty()
            && brokers.bootstrapServers().size() > 1
            && !rejected
            && !credentialsRejected()
        ? queueRefresh()
        : proxy.controlExecutor().newSucceededFuture(null);
  }

  /** Makes the next successful attempt ask all bootstrap servers. Thread-safe. */
  void compareServers() {
    compareServers = true;
  }

  /** Returns the result of the last attempt. Thread-safe. */
  Result result() {
    return result;
  }

  private synchronized Future<Void> queueRefresh() {
    if (queuedRefresh != null) {
      return queuedRefresh;
    }
    Promise<Void> queued = proxy.controlExecutor().newPromise();
    queuedRefresh = queued;
    if (pendingRefresh == null) {
      scheduleQueuedRefresh();
    }
    return queued;
  }

  private synchronized void scheduleQueuedRefresh() {
    long elapsedMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - lastRefreshNanos);
    proxy
        .controlExecutor()
        .schedule(
            this::startQueuedRefresh,
            Math.clamp(ON_DEMAND_BACKOFF_MS - elapsedMs, 0, ON_DEMAND_BACKOFF_MS),
            TimeUnit.MILLISECONDS);
  }

  private synchronized void startQueuedRefresh() {
    if (pendingRefresh == null && queuedRefresh != null) {
      follow(startAttempt());
    }
  }

  /**
   * Returns another generation's attempt, if it is as good as one that this generation would start
   * now.
   */
  private @Nullable Run<Discovery> findShared() {
    var latest = shared.probes().latestDiscovery();
    var last = lastAttempt;
    boolean usable =
        latest != null
            && latest.isNews(
                last == null ? shared.sinceNanos() : last.startedNanos(), REFRESH_BACKOFF)
            && (latest.value().compares() || !mustCompare())
            && latest.value().knownBrokers() >= brokers.addresses().size()
            && !latest.value().abandoned().getAsBoolean()
            && prober.canShare();
    return usable ? latest : null;
  }

  private boolean mustCompare() {
    return compareServers || identity.isUndecided();
  }

  private Run<Discovery> startAttempt() {
    var eventLoop = proxy.workerGroup().next();
    boolean compares = mustCompare();
    var connection = prober.connectToBootstrapServer(connector, eventLoop);
    var first = then(connection, eventLoop, this::requestMetadata);
    var responses =
        then(
            first,
            eventLoop,
            response ->
                compares
                    ? askOtherServers(response, eventLoop)
                    : eventLoop.newSucceededFuture(List.of(response)));
    return new Run<>(
        new Discovery(
            eventLoop,
            connection,
            responses,
            compares,
            brokers.addresses().size(),
            () -> closed,
            prober::tlsFailure),
        responses);
  }

  /** Makes an attempt the pending refresh. */
  private synchronized Future<Void> follow(Run<Discovery> attempt) {
    Promise<Void> promise =
        queuedRefresh == null ? proxy.controlExecutor().newPromise() : queuedRefresh;
    queuedRefresh = null;
    pendingRefresh = promise;
    promise.addListener(_ -> onRefreshComplete());
    record(attempt).addListener(_ -> promise.trySuccess(null));
    return promise;
  }

  /**
   * Like {@link #refresh}, with the attempts that {@link SharedProbes} describes. Does nothing if
   * the listener appears to require SASL, because the broker logs each attempt as a failed
   * authentication. Thread-safe.
   */
  synchronized Future<Void> refreshPeriodically() {
    if (pendingRefresh != null) {
      return pendingRefresh;
    }
    // A connection that waits for a refresh needs an attempt that starts after it has asked.
    var attempt = rejected || queuedRefresh != null ? null : findShared();
    if (attempt == null && !rejected && isDue()) {
      attempt = startAttempt();
      if (prober.canShare()) {
        shared.probes().publishDiscovery(attempt);
      }
    }
    return attempt == null ? proxy.controlExecutor().newSucceededFuture(null) : follow(attempt);
  }

  /** Allows another attempt, because a stopping broker also closes the connection. Thread-safe. */
  void clearRejection() {
    rejected = false;
  }

  /** Succeeds when an attempt has succeeded or, without credentials, has finished. */
  Future<Void> firstDiscovery() {
    return firstDiscovery;
  }

  /** Returns whether the last broker that was asked sent metadata without SASL. Thread-safe. */
  boolean isAnonymousAllowed() {
    return anonymousAllowed;
  }

  boolean hasCredentials() {
    return login != null;
  }

  /** Returns why the last attempt with credentials failed, if it did. Thread-safe. */
  Optional<String> error() {
    return Optional.ofNullable(failure).map(Throwable::getMessage);
  }

  /** Returns whether the last attempt failed because of the credentials. Thread-safe. */
  boolean credentialsRejected() {
    var cause = failure;
    return cause instanceof LoginRejectedException || cause instanceof ProviderFailedException;
  }

  /** Stops the threads that renew the login. Does not block. */
  void close() {
    closed = true;
    sasl.ifPresent(JaasLogin::release);
  }

  /** Returns whether a broker has ever reported the expected cluster ID. Thread-safe. */
  boolean isConfirmed() {
    return confirmed;
  }

  /**
   * Returns why TLS negotiation failed in the last attempt, if it did. The attempt may still be
   * waiting for a hung server. Thread-safe.
   */
  Optional<String> tlsFailure() {
    var attempt = lastAttempt;
    return Optional.ofNullable(tlsFailure)
        .or(
            () ->
                connected || attempt == null
                    ? Optional.empty()
                    : attempt.value().tlsFailure().get());
  }

  private synchronized void onRefreshComplete() {
    pendingRefresh = null;
    lastRefreshNanos = System.nanoTime();
    if (failure == null) {
      firstDiscovery.trySuccess(null);
    }
    if (queuedRefresh != null) {
      scheduleQueuedRefresh();
    }
  }

  /** Records the results of an attempt as they arrive. The future completes after the last. */
  private Future<List<Response>> record(Run<Discovery> run) {
    lastAttempt = run;
    var attempt = run.value();
    return handle(attempt.connection(), attempt.eventLoop(), _ -> recordConnection(attempt));
  }

  private Future<List<Response>> recordConnection(Discovery attempt) {
    var connection = attempt.connection();
    tlsFailure =
        connection.cause() instanceof UpstreamTlsException cause ? cause.getMessage() : null;
    connected = connection.isSuccess();
    return handle(attempt.responses(), attempt.eventLoop(), _ -> recordResponses(attempt));
  }

  private Future<List<Response>> recordResponses(Discovery attempt) {
    var responses = attempt.responses();
    if (responses.isSuccess()) {
      onResponses(responses.getNow(), attempt.compares());
    } else if (attempt.abandoned().getAsBoolean() && !closed) {
      return record(startAttempt()); // The failure says nothing about the brokers.
    } else if (attempt.connection().isSuccess()) {
      onFailure(responses.cause());
    } else {
      onUnreachable(attempt.connection().cause());
    }
    return responses;
  }

  private void onUnreachable(Throwable cause) {
    LOG.atDebug()
        .addKeyValue("virtualCluster", virtualCluster)
        .addKeyValue("cause", cause.getMessage())
        .log("Cannot connect to any bootstrap server of the target cluster; clients will retry");
    result = new Result(Optional.of(String.valueOf(cause.getMessage())), false, Map.of());
    setFailure(cause);
  }

  /** Asks the broker of a new channel for its metadata, and closes the channel. */
  private Future<Response> requestMetadata(Channel channel) {
    var route = BrokerRouteVerifier.of(channel);
    BrokerClient.Parser<Response> parser =
        frame -> new Response(route, MetadataProbeCodec.parse(frame));
    return send(channel, MetadataProbeCodec::metadataRequest, parser)
        .addListener(_ -> channel.close());
  }

  /** Returns the first response, followed by those of the other servers */
  private Future<List<Response>> askOtherServers(Response first, EventLoop eventLoop) {
    if (first.metadata().clusterId().isEmpty()) {
      return eventLoop.newSucceededFuture(List.of(first));
    }
    var responses = new ArrayList<>(List.of(first));
    var asked =
        brokers.bootstrapServers().stream()
            .distinct()
            .map(server -> askAddresses(server, first.route(), responses, eventLoop))
            .toList();
    var done = allDone(asked, eventLoop);
    onTimeout(done, eventLoop, COMPARISON_TIMEOUT, () -> done.trySuccess(null));
    return map(done, eventLoop, _ -> List.copyOf(responses));
  }

  /** Adds the response from each address of a server, except the one that was asked first. */
  private Future<Void> askAddresses(
      Endpoint server, BrokerRouteVerifier first, List<Response> responses, EventLoop eventLoop) {
    return then(
        connector.resolve(server, eventLoop),
        eventLoop,
        addresses -> {
          var asked = new ArrayList<Future<?>>();
          for (var address : addresses) {
            if (!server.equals(first.endpoint()) || !address.equals(first.address())) {
              var channel = connector.connect(server, address, eventLoop);
              var response = then(channel, eventLoop, this::requestMetadata);
              asked.add(map(response, eventLoop, responses::add));
            }
          }
          return allDone(asked, eventLoop);
        });
  }

  /** Sends a filter's request to the broker of a new channel, which the caller must close. */
  <T> Future<T> sendForFilter(Channel channel, ByteBuf request, BrokerClient.Parser<T> parser) {
    var route = BrokerRouteVerifier.of(channel);
    if (identity.isVerified(route)) {
      return send(channel, _ -> request, parser);
    }
    return then(
        readMetadata(channel),
        channel.eventLoop(),
        metadata -> {
          if (identity.verify(route, metadata.clusterId())
              instanceof Admission.Refused(var reason)) {
            return channel.eventLoop().newFailedFuture(new IOException(reason));
          }
          return BrokerClient.probe(channel, _ -> request, parser);
        });
  }

  /** Reads the metadata of any listener with the discovery credentials, and records nothing. */
  Future<ClusterMetadata> readMetadata(Channel channel) {
    return send(channel, MetadataProbeCodec::metadataRequest, MetadataProbeCodec::parse);
  }

  /** Sends the first request on a new channel, after a login if there are credentials. */
  private <T> Future<T> send(
      Channel channel, Function<ByteBufAllocator, ByteBuf> request, BrokerClient.Parser<T> parser) {
    if (login == null) {
      channel.config().setAutoRead(true);
      return BrokerClient.probe(channel, request, parser);
    }
    var eventLoop = channel.eventLoop();
    var response =
        then(
            logIn(channel, login),
            eventLoop,
            _ -> {
              channel.config().setAutoRead(true);
              return BrokerClient.probe(channel, request, parser);
            });
    return recover(
        response, eventLoop, cause -> eventLoop.newFailedFuture(explain(channel, cause)));
  }

  /**
   * Logs in once the broker has responded to ApiVersions. That request has a short timeout, so a
   * hung broker fails the attempt long before a login would time out.
   */
  private static Future<Channel> logIn(Channel channel, BrokerLogin login) {
    var authenticator =
        new BrokerAuthenticator(
            channel, login, request -> BrokerAuthenticator.exchange(channel, request));
    var ping = BrokerClient.exchange(channel, MetadataProbeCodec::apiVersionsRequest);
    return then(ping, channel.eventLoop(), _ -> authenticator.start());
  }

  /** Adds the broker's address to a failure, unless its message already names the broker. */
  private static Throwable explain(Channel channel, Throwable cause) {
    if (cause instanceof LoginFailedException || SocketChannels.isNegotiationFailure(cause)) {
      return cause;
    }
    return new IOException(
        "%s: %s; check the broker and targetCluster.tls"
            .formatted(BrokerRouteVerifier.of(channel).endpoint(), cause.getMessage()));
  }

  /** Records the result of an attempt with credentials, and logs it if the kind has changed. */
  private void setFailure(@Nullable Throwable next) {
    if (login == null) {
      return;
    }
    var previous = failure;
    failure = next;
    if (closed) {
      return;
    }
    if (next != null && (previous == null || previous.getClass() != next.getClass())) {
      LOG.atWarn()
          .addKeyValue("virtualCluster", virtualCluster)
          .log("Cannot discover the brokers, and will keep trying: {}", next.getMessage());
    } else if (next == null && (previous != null || !firstDiscovery.isDone())) {
      LOG.atInfo()
          .addKeyValue("virtualCluster", virtualCluster)
          .log(
              "Discovered brokers {} of cluster {}",
              new TreeSet<>(brokers.liveBrokers().keySet()),
              identity.clusterId().orElse("without an ID"));
    }
  }

  private void onResponses(List<Response> responses, boolean compared) {
    rejected = false;
    if (compared && responses.getFirst().metadata().clusterId().isPresent()) {
      compareServers = false;
    }
    var clusterIds = new HashMap<InetSocketAddress, String>();
    for (var response : responses) {
      var address = response.route().address();
      response.metadata().clusterId().ifPresent(id -> clusterIds.put(address, id));
    }
    identity.compare(clusterIds);
    var refusals = new LinkedHashMap<Endpoint, String>();
    var accepted = new ArrayList<ClusterMetadata>();
    for (var response : responses) {
      switch (identity.verify(response.route(), response.metadata().clusterId())) {
        case Admission.Granted _ -> accepted.add(response.metadata());
        case Admission.Refused(var reason) -> refusals.put(response.route().endpoint(), reason);
      }
    }
    result = new Result(Optional.empty(), !accepted.isEmpty(), refusals);
    if (!accepted.isEmpty()) {
      onMetadata(accepted.getFirst());
    } else {
      setFailure(new IOException(refusals.firstEntry().getValue()));
    }
  }

  private void onMetadata(ClusterMetadata metadata) {
    anonymousAllowed = sasl.isEmpty();
    if (metadata.clusterId().isPresent()) {
      confirmed = true;
    }
    brokers.update(metadata.brokers());
    brokers.setLiveBrokers(metadata.brokers());
    setFailure(
        metadata.brokers().isEmpty()
            ? new IOException("the cluster's metadata lists no broker yet")
            : null);
  }

  private void onFailure(Throwable cause) {
    boolean timedOut = cause instanceof SocketTimeoutException;
    if (!timedOut) {
      anonymousAllowed = false;
    }
    rejected = login == null && !confirmed && !timedOut;
    result = timedOut ? Result.NONE : new Result(Optional.empty(), false, Map.of());
    setFailure(cause);
    if (SocketChannels.isNegotiationFailure(cause)) {
      tlsFailure = UpstreamTlsException.rejectedAfterHandshake(cause).getMessage();
    }
    LOG.atDebug()
        .addKeyValue("virtualCluster", virtualCluster)
        .setCause(cause)
        .log("Broker discovery failed");
  }

  /**
   * Reports a TLS failure if TLS is configured, the last discovery could not connect, and a
   * bootstrap server responds in plaintext. A plaintext listener drops a TLS handshake just as a
   * restarting broker does, so the handshake alone cannot distinguish them.
   */
  void detectPlaintextListener(Runnable onComplete) {
    if (connected || tlsFailure().isPresent() || !connector.usesTls()) {
      onComplete.run();
      return;
    }

    var eventLoop = proxy.workerGroup().next();
    var attempt =
        new BrokerProber(brokers, identity, connector.withoutTls(), shared, proxy)
            .connectToBootstrapServer(eventLoop);
    var ping =
        then(
            attempt,
            eventLoop,
            channel -> BrokerClient.ping(channel, MetadataProbeCodec::apiVersionsRequest));
    ping.addListener(
        _ -> {
          if (ping.isSuccess()) {
            var server = BrokerRouteVerifier.of(attempt.getNow()).endpoint();
            tlsFailure = server + " is a plaintext listener";
          }
          onComplete.run();
        });
  }
}
