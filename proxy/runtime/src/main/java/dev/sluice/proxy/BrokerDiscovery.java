package dev.sluice.proxy;

import dev.sluice.protocol.MetadataProbe;
import dev.sluice.protocol.MetadataProbe.ClusterMetadata;
import io.netty.channel.Channel;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches broker addresses and the cluster ID over a connection without credentials. This fails on
 * a SASL listener; addresses are then learned over clients' connections (see {@link BrokerRoute}).
 */
final class BrokerDiscovery {

  /** Minimum delay between attempts, whether or not they succeed. */
  private static final long PAUSE_SECONDS = 5;

  private static final Logger LOG = LoggerFactory.getLogger(BrokerDiscovery.class);

  private final String virtualCluster;
  private final NetworkContext engine;
  private final BrokerAddressCache brokers;
  private final BrokerConnector dialler;

  private volatile @Nullable String distrust;
  private volatile @Nullable String clusterId;
  private volatile boolean connected;

  private @Nullable Promise<Void> underWay;
  private long endedAt;
  private boolean everAsked;

  BrokerDiscovery(
      String virtualCluster,
      NetworkContext engine,
      BrokerAddressCache brokers,
      BrokerConnector dialler) {
    this.virtualCluster = virtualCluster;
    this.engine = engine;
    this.brokers = brokers;
    this.dialler = dialler;
  }

  /**
   * Fetches metadata unless a refresh is in progress or has just completed. Thread-safe.
   *
   * @return a future that succeeds when the refresh completes, even if it failed
   */
  synchronized Future<Void> refresh() {
    var running = underWay;
    if (running != null) {
      return running;
    }
    if (everAsked && System.nanoTime() - endedAt < TimeUnit.SECONDS.toNanos(PAUSE_SECONDS)) {
      return engine.control().newSucceededFuture(null);
    }
    everAsked = true;
    Promise<Void> promise = engine.control().newPromise();
    underWay = promise;
    promise.addListener(_ -> ended());
    var loop = engine.loops().next();
    dialler
        .to(brokers.bootstrapServers(), loop)
        .addListener((Future<Channel> dialled) -> ask(dialled, promise));
    return promise;
  }

  /** Returns the last reported cluster ID, if any. Thread-safe. */
  Optional<String> clusterId() {
    return Optional.ofNullable(clusterId);
  }

  /** Returns why TLS negotiation failed in the last attempt, if it did. Thread-safe. */
  Optional<String> distrust() {
    return Optional.ofNullable(distrust);
  }

  private synchronized void ended() {
    underWay = null;
    endedAt = System.nanoTime();
  }

  private void ask(Future<Channel> dialled, Promise<Void> promise) {
    distrust =
        dialled.cause() instanceof UpstreamTlsException failure ? failure.getMessage() : null;
    connected = dialled.isSuccess();
    if (!dialled.isSuccess()) {
      LOG.atWarn()
          .addKeyValue("virtualCluster", virtualCluster)
          .addKeyValue("cause", dialled.cause().getMessage())
          .log("No bootstrap server of the Kafka cluster can be reached now; clients will retry");
      promise.trySuccess(null);
      return;
    }
    var channel = dialled.getNow();
    SingleResponseHandler.send(channel, MetadataProbe::frame, MetadataProbe::parse)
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
    if (response.isSuccess()) {
      clusterId = response.getNow().clusterId().orElse(clusterId);
      brokers.update(response.getNow().brokers());
      return;
    }
    if (TlsChannels.isNegotiationFailure(response.cause())) {
      // With TLS 1.3, a broker rejects the client certificate only after the handshake.
      distrust = "the broker rejected the connection: " + response.cause().getMessage();
    }
    LOG.atDebug()
        .addKeyValue("virtualCluster", virtualCluster)
        .setCause(response.cause())
        .log("Discovery failed");
  }

  /**
   * Reports a TLS failure if TLS is configured, the last discovery could not connect, and a
   * bootstrap server responds in plaintext. A plaintext listener drops a TLS handshake just as a
   * restarting broker does, so the handshake alone cannot distinguish them.
   */
  void detectPlaintextListener(Runnable onComplete) {
    if (connected || distrust != null || dialler.encryption().towardsBrokers() == null) {
      onComplete.run();
      return;
    }
    new BrokerConnector(engine, _ -> {})
        .to(brokers.bootstrapServers(), engine.loops().next())
        .addListener(
            (Future<Channel> attempt) -> {
              if (!attempt.isSuccess()) {
                onComplete.run();
                return;
              }
              var channel = attempt.getNow();
              SingleResponseHandler.send(channel, MetadataProbe::apiVersionsFrame, _ -> true)
                  .addListener(
                      response -> {
                        if (response.isSuccess()) {
                          distrust =
                              BrokerRoute.of(channel).endpoint() + " is a plaintext listener";
                        }
                        channel.close();
                        onComplete.run();
                      });
            });
  }
}
