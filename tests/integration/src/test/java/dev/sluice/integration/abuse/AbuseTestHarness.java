package dev.sluice.integration.abuse;

import static dev.sluice.proxy.ConfigOverrides.withLimits;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.TlsProxyConfigs;
import dev.sluice.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.localcluster.FreePorts;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.TestCertificateAuthority;
import dev.sluice.protocol.Endpoint;
import dev.sluice.proxy.ConfigOverrides;
import dev.sluice.proxy.config.LimitsConfig;
import dev.sluice.proxy.config.NetworkConfig;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.tls.AllowDenyList;
import dev.sluice.proxy.tls.FileReference;
import dev.sluice.proxy.tls.PasswordSource;
import dev.sluice.proxy.tls.PrivateKeyConfig;
import dev.sluice.proxy.tls.TlsConfig;
import dev.sluice.proxy.tls.TrustConfig;
import io.micrometer.core.instrument.Counter;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * An in-process proxy with one healthy virtual cluster and four that are abused.
 *
 * <p>Two of the four target the same Kafka cluster, through a plaintext and a TLS gateway. The
 * others target a {@link FaultyBroker} and a closed port.
 */
final class AbuseTestHarness implements AutoCloseable {

  static final String HEALTHY = "healthy";
  static final int MAX_CONNECTIONS = 100;

  private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(5);

  /** Timeouts that are short enough to expire during a scenario. */
  static final NetworkConfig SHORT_TIMEOUT_NETWORK =
      new NetworkConfig(
          NetworkConfig.DEFAULT_WORKER_THREADS,
          NetworkConfig.DEFAULT_SHUTDOWN_TIMEOUT,
          NetworkConfig.DEFAULT_IDLE_TIMEOUT,
          SHORT_TIMEOUT,
          SHORT_TIMEOUT,
          SHORT_TIMEOUT,
          SHORT_TIMEOUT,
          NetworkConfig.DEFAULT_LOG_RATE_LIMIT_INTERVAL);

  private static final String ABUSED = "abused";
  private static final String SECURED = "secured";
  private static final String FAULTY = "faulty";
  private static final String UNREACHABLE = "unreachable";
  private static final String PASSWORD = "not-secret";

  private static final LimitsConfig LIMITS =
      new LimitsConfig(LargeTopic.SIZE_BYTES + (8 << 20), MAX_CONNECTIONS, 16);

  private final FaultyBroker faultyBroker = new FaultyBroker();
  private final EmbeddedProxy proxy;
  private final LargeTopic largeTopic;

  /**
   * Starts the proxy.
   *
   * @param dir the directory for TLS keys
   */
  AbuseTestHarness(LocalCluster kafka, NetworkConfig network, Path dir) throws Exception {
    proxy =
        EmbeddedProxy.start(
            List.of(
                EmbeddedProxy.virtualClusterConfig(HEALTHY, kafka),
                withLimits(EmbeddedProxy.virtualClusterConfig(ABUSED, kafka), LIMITS),
                withGatewayTls(
                    withLimits(EmbeddedProxy.virtualClusterConfig(SECURED, kafka), LIMITS), dir),
                withUpstream(
                    faultyBroker.endpoint(), EmbeddedProxy.virtualClusterConfig(FAULTY, kafka)),
                withUpstream(
                    new Endpoint("127.0.0.1", FreePorts.allocate()),
                    EmbeddedProxy.virtualClusterConfig(UNREACHABLE, kafka))),
            VirtualClusterFailurePolicy.DEFAULT,
            network);
    proxy.awaitServing();
    largeTopic = new LargeTopic(kafka);
  }

  private static VirtualClusterConfig withGatewayTls(VirtualClusterConfig config, Path dir) {
    var certificate = TestCertificateAuthority.create("abuse").issue("gateway", "ip:127.0.0.1");
    var pair =
        new PrivateKeyConfig.PemFiles(
            FileReference.read(certificate.writeCertificateChain(dir.resolve("gateway.crt"))),
            FileReference.read(certificate.writePrivateKey(dir.resolve("gateway.key"), PASSWORD)),
            Optional.of(new PasswordSource.Inline(PASSWORD)));
    return TlsProxyConfigs.withGatewayTls(
        config,
        new TlsConfig(
            Optional.of(pair),
            new TrustConfig.Platform(),
            AllowDenyList.DEFAULT,
            AllowDenyList.DEFAULT));
  }

  private static VirtualClusterConfig withUpstream(Endpoint broker, VirtualClusterConfig config) {
    return withLimits(
        ConfigOverrides.withUpstream(config, List.of(broker), Optional.empty()), LIMITS);
  }

  EmbeddedProxy proxy() {
    return proxy;
  }

  FaultyBroker faultyBroker() {
    return faultyBroker;
  }

  AbuseTargets targets() {
    return new AbuseTargets(
        bootstrap(ABUSED),
        bootstrap(SECURED),
        bootstrap(FAULTY),
        bootstrap(UNREACHABLE),
        new Endpoint(bootstrap(ABUSED).host(), bootstrap(ABUSED).port() + largeTopic.leaderId()),
        largeTopic.name());
  }

  private Endpoint bootstrap(String name) {
    return EmbeddedProxy.parseEndpoints(proxy.bootstrapServers(name)).getFirst();
  }

  /** Returns client disconnect counts by virtual cluster and cause. */
  Map<String, Long> disconnectCounts() {
    var disconnectCounts = new TreeMap<String, Long>();
    for (Counter counter : proxy.registry().find("sluice.disconnects").counters()) {
      var id = counter.getId();
      if (counter.count() > 0) {
        disconnectCounts.merge(
            id.getTag("virtual_cluster") + " " + id.getTag("cause"),
            (long) counter.count(),
            Long::sum);
      }
    }
    return disconnectCounts;
  }

  void awaitAbusiveConnectionsClosed() {
    await()
        .atMost(JavaClients.TIMEOUT)
        .untilAsserted(
            () ->
                assertThat(proxy.proxy().virtualClusters())
                    .filteredOn(status -> !status.config().name().equals(HEALTHY))
                    .extracting(status -> status.config().name() + " " + status.connections())
                    .as("connections")
                    .allMatch(remaining -> remaining.endsWith(" 0")));
  }

  @Override
  public void close() throws IOException {
    try (faultyBroker;
        proxy;
        largeTopic) {}
  }
}
