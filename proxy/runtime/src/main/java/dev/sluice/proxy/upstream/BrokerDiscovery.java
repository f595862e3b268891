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
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import io.netty.util.concurrent.PromiseNotifier;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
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

  private static final Logger LOG = LoggerFactory.getLogger(BrokerDiscovery.class);

  private final String virtualCluster;
  private final ProxyContext network;
  private final BrokerAddressCache brokers;
  private final BrokerProber prober;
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
  private volatile @Nullable String clusterId;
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
      boolean usesTls,
      Optional<DiscoveryCredentials> credentials) {
    this.virtualCluster = virtualCluster;
    this.network = network;
    this.brokers = brokers;
    this.prober = prober;
    this.usesTls = usesTls;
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
    if (saslClient == null || credentialsRejected()) {
      return refresh();
    }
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

  /** Returns the last reported cluster ID, if any. Thread-safe. */
  Optional<String> clusterId() {
    return Optional.ofNullable(clusterId);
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
      if (saslClient != null) {
        setFailure(connectFuture.cause());
      }
      promise.trySuccess(null);
      return;
    }
    var channel = connectFuture.getNow();
    send(channel, saslClient, MetadataProbeCodec::metadataRequest, MetadataProbeCodec::parse)
        .addListener(
            (Future<ClusterMetadata> response) -> {
              try {
                onMetadata(response);
              } finally {
                promise.trySuccess(null);
                channel.close();
              }
            });
  }

  /** Sends a filter's request to the broker of a new channel, which the caller must close. */
  <T> Future<T> sendForFilter(Channel channel, ByteBuf request, BrokerClient.Parser<T> parser) {
    return send(channel, filterSaslClient, _ -> request, parser);
  }

  private static <T> Future<T> send(
      Channel channel,
      @Nullable SaslBrokerClient client,
      Function<ByteBufAllocator, ByteBuf> request,
      BrokerClient.Parser<T> parser) {
    channel.config().setAutoRead(true);
    if (client == null) {
      return BrokerClient.probe(channel, request, parser);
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
                    client.send(server, address.getAddress(), bytes, parser, channel.eventLoop()),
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
              clusterId);
    }
  }

  private void onMetadata(Future<ClusterMetadata> response) {
    if (!(response.cause() instanceof SocketTimeoutException)) {
      anonymousAllowed = response.isSuccess() && !usesSasl;
    }
    rejected =
        saslClient == null
            && !response.isSuccess()
            && clusterId == null
            && !(response.cause() instanceof SocketTimeoutException);
    if (response.isSuccess()) {
      clusterId = response.getNow().clusterId().orElse(clusterId);
      brokers.update(response.getNow().brokers());
      onBrokerList(response.getNow().brokers());
      if (saslClient != null) {
        setFailure(
            response.getNow().brokers().isEmpty()
                ? new IOException("the cluster's metadata lists no broker yet")
                : null);
      }
      return;
    }
    if (saslClient != null) {
      setFailure(response.cause());
    }
    if (SocketChannels.isNegotiationFailure(response.cause())) {
      tlsFailure = UpstreamTlsException.rejectedAfterHandshake(response.cause()).getMessage();
    }
    LOG.atDebug()
        .addKeyValue("virtualCluster", virtualCluster)
        .setCause(response.cause())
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
    new BrokerProber(brokers, plaintext, network)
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
