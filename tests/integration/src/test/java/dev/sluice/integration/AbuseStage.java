package dev.sluice.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.lifecycle.FailurePolicy;
import dev.sluice.localcluster.EmbeddedCluster;
import dev.sluice.localcluster.FreePorts;
import dev.sluice.localcluster.TestCertificateAuthority;
import dev.sluice.protocol.Endpoint;
import dev.sluice.proxy.LimitsConfig;
import dev.sluice.proxy.NetworkConfig;
import dev.sluice.proxy.VirtualClusterConfig;
import dev.sluice.proxy.tls.AllowDenyList;
import dev.sluice.proxy.tls.FileReference;
import dev.sluice.proxy.tls.KeyConfig;
import dev.sluice.proxy.tls.PasswordSource;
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
 * others target a {@link MoodyUpstream} and a closed port.
 */
final class AbuseStage implements AutoCloseable {

  static final String WELL = "well";
  static final int MOST_CONNECTIONS = 100;

  private static final Duration SOON = Duration.ofSeconds(5);

  /** Timeouts that are short enough to expire during a scenario. */
  static final NetworkConfig IMPATIENT =
      new NetworkConfig(
          NetworkConfig.DEFAULT_WORKER_THREADS,
          NetworkConfig.DEFAULT_SHUTDOWN_TIMEOUT,
          NetworkConfig.DEFAULT_IDLE_TIMEOUT,
          SOON,
          SOON,
          SOON,
          SOON,
          NetworkConfig.DEFAULT_REPEATED_LOG_INTERVAL);

  private static final String ABUSED = "abused";
  private static final String SECURED = "secured";
  private static final String MOODY = "moody";
  private static final String REFUSED = "refused";
  private static final String PASSWORD = "not-secret";

  private static final LimitsConfig LIMITS =
      new LimitsConfig(LargeTopic.LARGE + (8 << 20), MOST_CONNECTIONS, 16);

  private final MoodyUpstream upstream = new MoodyUpstream();
  private final RunningProxy proxy;
  private final LargeTopic large;

  /**
   * Starts the proxy.
   *
   * @param folder the directory for TLS keys
   */
  AbuseStage(EmbeddedCluster kafka, NetworkConfig network, Path folder) throws Exception {
    proxy =
        RunningProxy.start(
            List.of(
                RunningProxy.spec(WELL, kafka),
                RunningProxy.spec(ABUSED, kafka).withLimits(LIMITS),
                showing(RunningProxy.spec(SECURED, kafka).withLimits(LIMITS), folder),
                at(upstream.endpoint(), RunningProxy.spec(MOODY, kafka)),
                at(new Endpoint("127.0.0.1", FreePorts.one()), RunningProxy.spec(REFUSED, kafka))),
            FailurePolicy.DEFAULT,
            network);
    proxy.awaitServing();
    large = new LargeTopic(kafka);
  }

  private static VirtualClusterConfig showing(VirtualClusterConfig spec, Path folder) {
    var issued = TestCertificateAuthority.create(folder, "abuse").issue("gateway", "ip:127.0.0.1");
    var pair =
        new KeyConfig.Pair(
            FileReference.now(issued.certificates(folder.resolve("gateway.crt"))),
            FileReference.now(issued.privateKey(folder.resolve("gateway.key"), PASSWORD)),
            Optional.of(new PasswordSource.Given(PASSWORD)));
    return SecureProxy.showing(
        spec,
        new TlsConfig(
            Optional.of(pair),
            new TrustConfig.Platform(),
            AllowDenyList.USUAL,
            AllowDenyList.USUAL));
  }

  private static VirtualClusterConfig at(Endpoint broker, VirtualClusterConfig spec) {
    return spec.withUpstream(List.of(broker), Optional.empty()).withLimits(LIMITS);
  }

  RunningProxy proxy() {
    return proxy;
  }

  MoodyUpstream upstream() {
    return upstream;
  }

  Targets targets() {
    return new Targets(
        bootstrap(ABUSED),
        bootstrap(SECURED),
        bootstrap(MOODY),
        bootstrap(REFUSED),
        new Endpoint(bootstrap(ABUSED).host(), bootstrap(ABUSED).port() + large.leader()),
        large.name());
  }

  private Endpoint bootstrap(String name) {
    return RunningProxy.endpoints(proxy.bootstrapServers(name)).getFirst();
  }

  /** Returns client disconnect counts by virtual cluster and cause. */
  Map<String, Long> ended() {
    var ended = new TreeMap<String, Long>();
    for (Counter counter : proxy.registry().find("sluice.disconnects").counters()) {
      var id = counter.getId();
      if (counter.count() > 0) {
        ended.merge(
            id.getTag("virtual_cluster") + " " + id.getTag("cause"),
            (long) counter.count(),
            Long::sum);
      }
    }
    return ended;
  }

  void awaitLeft() {
    await()
        .atMost(Clients.PATIENCE)
        .untilAsserted(
            () ->
                assertThat(proxy.proxy().virtualClusters())
                    .filteredOn(view -> !view.spec().name().equals(WELL))
                    .extracting(view -> view.spec().name() + " " + view.connections())
                    .as("connections")
                    .allMatch(left -> left.endsWith(" 0")));
  }

  @Override
  public void close() throws IOException {
    try (upstream;
        proxy;
        large) {}
  }
}
