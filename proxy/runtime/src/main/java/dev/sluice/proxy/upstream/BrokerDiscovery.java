package dev.sluice.proxy.upstream;

import dev.sluice.protocol.Endpoint;
import dev.sluice.protocol.MetadataProbeCodec;
import dev.sluice.protocol.MetadataProbeCodec.ClusterMetadata;
import dev.sluice.proxy.net.ProxyContext;
import dev.sluice.proxy.net.SocketChannels;
import dev.sluice.proxy.net.TlsContexts;
import io.netty.channel.Channel;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.net.SocketTimeoutException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches broker addresses and the cluster ID over a connection without credentials. This fails on
 * a SASL listener; addresses are then learned over clients' connections (see {@link
 * BrokerRouteVerifier}).
 */
final class BrokerDiscovery {

  /** Minimum delay between attempts, whether or not they succeed. */
  private static final long REFRESH_BACKOFF_SECONDS = 5;

  private static final Logger LOG = LoggerFactory.getLogger(BrokerDiscovery.class);

  private final String virtualCluster;
  private final ProxyContext network;
  private final BrokerAddressCache brokers;
  private final BrokerProber prober;
  private final boolean usesTls;

  private volatile @Nullable String tlsFailure;
  private volatile @Nullable String clusterId;
  private volatile boolean connected;
  private volatile boolean rejected;
  private volatile Map<Integer, Endpoint> liveBrokers = Map.of();

  private @Nullable Promise<Void> pendingRefresh;
  private long lastRefreshNanos;
  private boolean hasRefreshed;

  BrokerDiscovery(
      String virtualCluster,
      ProxyContext network,
      BrokerAddressCache brokers,
      BrokerProber prober,
      boolean usesTls) {
    this.virtualCluster = virtualCluster;
    this.network = network;
    this.brokers = brokers;
    this.prober = prober;
    this.usesTls = usesTls;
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
    hasRefreshed = true;
    Promise<Void> promise = network.controlExecutor().newPromise();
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
  }

  private void requestMetadata(Future<Channel> connectFuture, Promise<Void> promise) {
    tlsFailure =
        connectFuture.cause() instanceof UpstreamTlsException failure ? failure.getMessage() : null;
    connected = connectFuture.isSuccess();
    if (!connectFuture.isSuccess()) {
      LOG.atDebug()
          .addKeyValue("virtualCluster", virtualCluster)
          .addKeyValue("cause", connectFuture.cause().getMessage())
          .log("Cannot connect to any bootstrap server of the target cluster; clients will retry");
      promise.trySuccess(null);
      return;
    }
    var channel = connectFuture.getNow();
    channel.config().setAutoRead(true);
    BrokerClient.probe(channel, MetadataProbeCodec::metadataRequest, MetadataProbeCodec::parse)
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

  private void onMetadata(Future<ClusterMetadata> response) {
    rejected =
        !response.isSuccess()
            && clusterId == null
            && !(response.cause() instanceof SocketTimeoutException);
    if (response.isSuccess()) {
      clusterId = response.getNow().clusterId().orElse(clusterId);
      brokers.update(response.getNow().brokers());
      onBrokerList(response.getNow().brokers());
      return;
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
