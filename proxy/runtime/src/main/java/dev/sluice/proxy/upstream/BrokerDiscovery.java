package dev.sluice.proxy.upstream;

import dev.sluice.protocol.Endpoint;
import dev.sluice.protocol.MetadataProbeCodec;
import dev.sluice.protocol.MetadataProbeCodec.ClusterMetadata;
import dev.sluice.proxy.net.ProxyContext;
import dev.sluice.proxy.net.SocketChannels;
import dev.sluice.proxy.net.TlsContexts;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import io.netty.util.concurrent.PromiseCombiner;
import io.netty.util.concurrent.PromiseNotifier;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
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
 * Fetches broker addresses and the cluster ID. Without {@link DiscoveryCredentials}, this fails on
 * a SASL listener; addresses are then learned over clients' connections (see {@link
 * BrokerRouteVerifier}).
 */
final class BrokerDiscovery {

  /** Minimum delay between attempts, whether or not they succeed. */
  private static final long REFRESH_BACKOFF_SECONDS = 5;

  /** Minimum delay between attempts that a connection waits for. */
  private static final long ON_DEMAND_BACKOFF_MS = 250;

  /** How long the other bootstrap servers have to report their cluster ID, once one has. */
  private static final long COMPARISON_TIMEOUT_MS = 2_000;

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

  private record Response(BrokerRouteVerifier route, ClusterMetadata metadata) {}

  private final String virtualCluster;
  private final ProxyContext network;
  private final BrokerAddressCache brokers;
  private final BrokerProber prober;
  private final BrokerConnector connector;
  private final ClusterIdentity identity;
  private final boolean usesTls;
  private final boolean usesSasl;
  private final @Nullable SaslBrokerClient saslClient;

  /** Separate from {@link #saslClient}, so that filters cannot delay discovery. */
  private final @Nullable SaslBrokerClient filterSaslClient;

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
  private volatile Map<Integer, Endpoint> liveBrokers = Map.of();

  private @Nullable Promise<Void> pendingRefresh;
  private @Nullable Promise<Void> queuedRefresh;
  private long lastRefreshNanos;
  private boolean hasRefreshed;

  BrokerDiscovery(
      String virtualCluster,
      ProxyContext network,
      BrokerAddressCache brokers,
      BrokerProber prober,
      BrokerConnector connector,
      ClusterIdentity identity,
      Optional<DiscoveryCredentials> credentials) {
    this.virtualCluster = virtualCluster;
    this.network = network;
    this.brokers = brokers;
    this.prober = prober;
    this.connector = connector;
    this.identity = identity;
    this.usesTls = connector.usesTls();
    this.usesSasl = credentials.isPresent() && credentials.get().usesSasl();
    var timeout = network.config().connectTimeout();
    this.saslClient = credentials.map(c -> new SaslBrokerClient(c, timeout)).orElse(null);
    this.filterSaslClient = credentials.map(c -> new SaslBrokerClient(c, timeout)).orElse(null);
    this.firstDiscovery = network.controlExecutor().newPromise();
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
    if (hasRefreshed
        && System.nanoTime() - lastRefreshNanos
            < TimeUnit.SECONDS.toNanos(REFRESH_BACKOFF_SECONDS)) {
      return network.controlExecutor().newSucceededFuture(null);
    }
    return startRefresh();
  }

  /**
   * Refreshes for a connection whose broker is unknown or unreachable. With working credentials,
   * this waits for an attempt that starts after the call, because the alternative is to close the
   * connection after it has authenticated with the wrong broker. Thread-safe.
   *
   * @return see {@link #refresh}
   */
  synchronized Future<Void> refreshOnDemand() {
    return saslClient == null || credentialsRejected() ? refresh() : queueRefresh();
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
        : network.controlExecutor().newSucceededFuture(null);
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
    Promise<Void> queued = network.controlExecutor().newPromise();
    queuedRefresh = queued;
    if (pendingRefresh == null) {
      scheduleQueuedRefresh();
    }
    return queued;
  }

  private synchronized void scheduleQueuedRefresh() {
    long elapsedMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - lastRefreshNanos);
    network
        .controlExecutor()
        .schedule(
            this::startQueuedRefresh,
            Math.clamp(ON_DEMAND_BACKOFF_MS - elapsedMs, 0, ON_DEMAND_BACKOFF_MS),
            TimeUnit.MILLISECONDS);
  }

  private synchronized void startQueuedRefresh() {
    if (pendingRefresh == null && queuedRefresh != null) {
      startRefresh();
    }
  }

  private synchronized Future<Void> startRefresh() {
    hasRefreshed = true;
    Promise<Void> promise =
        queuedRefresh == null ? network.controlExecutor().newPromise() : queuedRefresh;
    queuedRefresh = null;
    pendingRefresh = promise;
    promise.addListener(_ -> onRefreshComplete());
    prober
        .connectToBootstrapServer(network.workerGroup().next())
        .addListener((Future<Channel> connectFuture) -> requestMetadata(connectFuture, promise));
    return promise;
  }

  /**
   * Like {@link #refresh}, but does nothing if the listener appears to require SASL, because the
   * broker logs each attempt as a failed authentication. Thread-safe.
   */
  Future<Void> refreshUnlessRejected() {
    return rejected ? network.controlExecutor().newSucceededFuture(null) : refresh();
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
    return saslClient != null;
  }

  /** Returns why the last attempt with credentials failed, if it did. Thread-safe. */
  Optional<String> error() {
    return Optional.ofNullable(failure).map(Throwable::getMessage);
  }

  /** Returns whether the last attempt failed because of the credentials. Thread-safe. */
  boolean credentialsRejected() {
    return failure instanceof SaslBrokerClient.CredentialsRejectedException;
  }

  void close() {
    closed = true;
    if (saslClient != null) {
      saslClient.close();
    }
    if (filterSaslClient != null) {
      filterSaslClient.close();
    }
  }

  /** Returns the latest broker list from any connection; empty if there is none. Thread-safe. */
  Map<Integer, Endpoint> liveBrokers() {
    return liveBrokers;
  }

  void onBrokerList(Map<Integer, Endpoint> listed) {
    liveBrokers = listed;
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
    return Optional.ofNullable(tlsFailure)
        .or(() -> connected ? Optional.empty() : prober.tlsFailure());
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

  private void requestMetadata(Future<Channel> connectFuture, Promise<Void> promise) {
    tlsFailure =
        connectFuture.cause() instanceof UpstreamTlsException cause ? cause.getMessage() : null;
    connected = connectFuture.isSuccess();
    if (!connectFuture.isSuccess()) {
      LOG.atDebug()
          .addKeyValue("virtualCluster", virtualCluster)
          .addKeyValue("cause", connectFuture.cause().getMessage())
          .log("Cannot connect to any bootstrap server of the target cluster; clients will retry");
      result =
          new Result(
              Optional.of(String.valueOf(connectFuture.cause().getMessage())), false, Map.of());
      if (saslClient != null) {
        setFailure(connectFuture.cause());
      }
      promise.trySuccess(null);
      return;
    }
    var channel = connectFuture.getNow();
    requestMetadata(channel)
        .addListener(
            (Future<Response> response) -> {
              if (!response.isSuccess()) {
                try {
                  onFailure(response.cause());
                } finally {
                  promise.trySuccess(null);
                }
                return;
              }
              askOtherServers(response.getNow(), channel.eventLoop())
                  .addListener(
                      (Future<List<Response>> all) -> {
                        try {
                          onResponses(all.getNow());
                        } finally {
                          promise.trySuccess(null);
                        }
                      });
            });
  }

  /** Asks the broker of a new channel for its metadata, and closes the channel. */
  private Future<Response> requestMetadata(Channel channel) {
    var route = BrokerRouteVerifier.of(channel);
    return send(
            channel,
            saslClient,
            MetadataProbeCodec::metadataRequest,
            null,
            frame -> new Response(route, MetadataProbeCodec.parse(frame)))
        .addListener(_ -> channel.close());
  }

  /**
   * Returns the first response, followed by those of the other servers if they must be compared.
   */
  private Future<List<Response>> askOtherServers(Response first, EventLoop eventLoop) {
    if (first.metadata().clusterId().isEmpty() || !(compareServers || identity.isUndecided())) {
      return eventLoop.newSucceededFuture(List.of(first));
    }
    compareServers = false;
    var responses = new ArrayList<>(List.of(first));
    var servers = new PromiseCombiner(eventLoop);
    for (var server : new LinkedHashSet<>(brokers.bootstrapServers())) {
      Future<?> asked =
          BrokerConnector.resolve(
              server,
              eventLoop,
              addresses -> {
                var each = new PromiseCombiner(eventLoop);
                addresses.stream()
                    .filter(
                        address ->
                            !(server.equals(first.route().endpoint())
                                && address.equals(first.route().address().getAddress())))
                    .forEach(address -> each.add(ask(server, address, eventLoop, responses)));
                Promise<Void> done = eventLoop.newPromise();
                each.finish(done);
                return done;
              });
      servers.add(asked);
    }
    Promise<List<Response>> result = eventLoop.newPromise();
    Runnable complete = () -> result.trySuccess(List.copyOf(responses));
    var timer = eventLoop.schedule(complete, COMPARISON_TIMEOUT_MS, TimeUnit.MILLISECONDS);
    servers.finish(eventLoop.<Void>newPromise().addListener(_ -> complete.run()));
    return result.addListener(_ -> timer.cancel(false));
  }

  private Future<?> ask(
      Endpoint server, InetAddress address, EventLoop eventLoop, List<Response> responses) {
    Promise<Void> done = eventLoop.newPromise();
    connector
        .connect(server, address, eventLoop)
        .addListener(
            (Future<Channel> attempt) -> {
              if (!attempt.isSuccess()) {
                done.setSuccess(null);
                return;
              }
              requestMetadata(attempt.getNow())
                  .addListener(
                      (Future<Response> response) -> {
                        if (response.isSuccess()) {
                          responses.add(response.getNow());
                        }
                        done.setSuccess(null);
                      });
            });
    return done;
  }

  /** Sends a filter's request to the broker of a new channel, which the caller must close. */
  <T> Future<T> sendForFilter(Channel channel, ByteBuf request, BrokerClient.Parser<T> parser) {
    var route = BrokerRouteVerifier.of(channel);
    return send(
        channel,
        filterSaslClient,
        _ -> request,
        identity.isVerified(route)
            ? null
            : metadata -> identity.verify(route, metadata.clusterId()),
        parser);
  }

  private static <T> Future<T> send(
      Channel channel,
      @Nullable SaslBrokerClient client,
      Function<ByteBufAllocator, ByteBuf> request,
      SaslBrokerClient.@Nullable Verifier verifier,
      BrokerClient.Parser<T> parser) {
    channel.config().setAutoRead(true);
    if (client == null) {
      return verifier == null
          ? BrokerClient.probe(channel, request, parser)
          : verifyAndSend(channel, request, verifier, parser);
    }
    var server = BrokerRouteVerifier.of(channel).endpoint();
    var address = (InetSocketAddress) channel.remoteAddress();
    Promise<T> result = channel.eventLoop().newPromise();
    // Kafka's client would take another protocol's response for the length of a huge frame.
    BrokerClient.probe(channel, MetadataProbeCodec::apiVersionsRequest, _ -> true)
        .addListener(
            probe -> {
              channel.close();
              if (probe.isSuccess() && address != null) {
                var frame = request.apply(channel.alloc());
                var bytes = ByteBufUtil.getBytes(frame);
                frame.release();
                PromiseNotifier.cascade(
                    client.send(
                        server, address.getAddress(), bytes, verifier, parser, channel.eventLoop()),
                    result);
              } else if (!probe.isSuccess() && SocketChannels.isNegotiationFailure(probe.cause())) {
                result.setFailure(probe.cause());
              } else {
                result.setFailure(
                    new IOException(
                        server
                            + " does not respond to ApiVersions; check the broker and targetCluster.tls"));
              }
            });
    return result;
  }

  private static <T> Future<T> verifyAndSend(
      Channel channel,
      Function<ByteBufAllocator, ByteBuf> request,
      SaslBrokerClient.Verifier verifier,
      BrokerClient.Parser<T> parser) {
    Promise<T> result = channel.eventLoop().newPromise();
    BrokerClient.probe(channel, MetadataProbeCodec::metadataRequest, MetadataProbeCodec::parse)
        .addListener(
            (Future<ClusterMetadata> lookup) -> {
              if (!lookup.isSuccess()) {
                result.setFailure(lookup.cause());
                return;
              }
              verifier
                  .verify(lookup.getNow())
                  .ifPresentOrElse(
                      refusal -> result.setFailure(new IOException(refusal)),
                      () ->
                          PromiseNotifier.cascade(
                              BrokerClient.probe(channel, request, parser), result));
            });
    return result;
  }

  /** Records the result of an attempt with credentials, and logs it if the kind has changed. */
  private void setFailure(@Nullable Throwable next) {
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
              new TreeSet<>(liveBrokers.keySet()),
              identity.clusterId().orElse("without an ID"));
    }
  }

  private void onResponses(List<Response> responses) {
    rejected = false;
    var clusterIds = new HashMap<InetSocketAddress, String>();
    responses.forEach(
        response ->
            response
                .metadata()
                .clusterId()
                .ifPresent(id -> clusterIds.put(response.route().address(), id)));
    identity.compare(clusterIds);
    var refusals = new LinkedHashMap<Endpoint, String>();
    var accepted = new ArrayList<ClusterMetadata>();
    for (var response : responses) {
      identity
          .verify(response.route(), response.metadata().clusterId())
          .ifPresentOrElse(
              reason -> refusals.put(response.route().endpoint(), reason),
              () -> accepted.add(response.metadata()));
    }
    result = new Result(Optional.empty(), !accepted.isEmpty(), refusals);
    if (!accepted.isEmpty()) {
      onMetadata(accepted.getFirst());
    } else if (saslClient != null) {
      setFailure(new IOException(refusals.firstEntry().getValue()));
    }
  }

  private void onMetadata(ClusterMetadata metadata) {
    anonymousAllowed = !usesSasl;
    if (metadata.clusterId().isPresent()) {
      confirmed = true;
    }
    brokers.update(metadata.brokers());
    onBrokerList(metadata.brokers());
    if (saslClient != null) {
      setFailure(
          metadata.brokers().isEmpty()
              ? new IOException("the cluster's metadata lists no broker yet")
              : null);
    }
  }

  private void onFailure(Throwable cause) {
    boolean timedOut = cause instanceof SocketTimeoutException;
    if (!timedOut) {
      anonymousAllowed = false;
    }
    rejected = saslClient == null && !confirmed && !timedOut;
    result = timedOut ? Result.NONE : new Result(Optional.empty(), false, Map.of());
    if (saslClient != null) {
      setFailure(cause);
    }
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
    if (connected || tlsFailure().isPresent() || !usesTls) {
      onComplete.run();
      return;
    }
    var plaintext = new BrokerConnector(network, TlsContexts.PLAINTEXT, _ -> {});
    new BrokerProber(brokers, identity, plaintext, network)
        .connectToBootstrapServer(network.workerGroup().next())
        .addListener(
            (Future<Channel> attempt) -> {
              if (!attempt.isSuccess()) {
                onComplete.run();
                return;
              }
              var channel = attempt.getNow();
              channel.config().setAutoRead(true);
              BrokerClient.probe(channel, MetadataProbeCodec::apiVersionsRequest, _ -> true)
                  .addListener(
                      response -> {
                        if (response.isSuccess()) {
                          tlsFailure =
                              BrokerRouteVerifier.of(channel).endpoint()
                                  + " is a plaintext listener";
                        }
                        channel.close();
                        onComplete.run();
                      });
            });
  }
}
