package dev.sluice.bench.process;

import dev.sluice.bench.model.BackendType;
import dev.sluice.bench.model.BenchSettings;
import dev.sluice.bench.model.ProxyVariant;
import dev.sluice.bench.model.VariantBackendPair;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.LocalNode;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.ports.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * A single broker with a dedicated listener for each TCP-level variant. The listener advertises the
 * variant's port, so that clients keep connecting through it.
 */
public final class BenchCluster implements AutoCloseable {

  private static final int HEAP_MEGABYTES = 1024;
  private static final Duration RESTART_TIMEOUT = Duration.ofSeconds(60);

  /** Allows 1 MiB records plus protocol overhead. */
  private static final int MAX_MESSAGE_BYTES = 4 << 20;

  /** Frees disk space quickly, since every measurement creates and deletes a topic. */
  private static final int DELETE_DELAY_MS = 1_000;

  private static final VariantBackendPair DIRECT_TLS =
      new VariantBackendPair(ProxyVariant.DIRECT, BackendType.TLS_BROKER);

  private final LocalCluster cluster;
  private final BenchCertificates certificates;

  private final Map<VariantBackendPair, Integer> listenerPorts = new HashMap<>();

  private final Map<VariantBackendPair, Integer> variantPorts = new HashMap<>();

  private BenchCluster(LocalCluster cluster, BenchCertificates certificates) {
    this.cluster = cluster;
    this.certificates = certificates;
  }

  /** Starts the broker with the listeners that the bindings need. */
  public static BenchCluster start(List<VariantBackendPair> bindings)
      throws InterruptedException, IOException {
    var config =
        LocalClusterConfig.combined(1)
            .withHeapMegabytes(HEAP_MEGABYTES)
            .withProperty("message.max.bytes", Integer.toString(MAX_MESSAGE_BYTES))
            .withProperty("log.segment.delete.delay.ms", Integer.toString(DELETE_DELAY_MS));
    var cluster = LocalCluster.start(config);
    try {
      var dir = Files.createDirectories(cluster.dir().resolve("bench"));
      var started = new BenchCluster(cluster, BenchCertificates.create(dir));
      bindings.stream().filter(VariantBackendPair::needsListener).forEach(started::allocatePorts);
      started.allocatePorts(DIRECT_TLS);
      started.addListeners(cluster.nodes().getFirst());
      cluster.awaitReady(RESTART_TIMEOUT);
      return started;
    } catch (Throwable t) {
      cluster.close();
      throw t;
    }
  }

  private void allocatePorts(VariantBackendPair binding) {
    int port = FreePorts.allocate();
    listenerPorts.put(binding, port);
    variantPorts.put(binding, binding.variant().hasProcess() ? FreePorts.allocate() : port);
  }

  private void addListeners(LocalNode broker) {
    var properties = broker.properties();
    var bound = new StringBuilder(properties.getProperty("listeners"));
    var advertised = new StringBuilder(properties.getProperty("advertised.listeners"));
    var protocols = new StringBuilder(properties.getProperty("listener.security.protocol.map"));
    listenerPorts.forEach(
        (binding, port) -> {
          bound.append(formatListener(binding, port));
          advertised.append(formatListener(binding, variantPort(binding)));
          protocols.append(",%s:%s".formatted(binding.listenerName(), binding.securityProtocol()));
        });
    broker.updateProperties(
        Map.of(
            "listeners",
            bound.toString(),
            "advertised.listeners",
            advertised.toString(),
            "listener.security.protocol.map",
            protocols.toString(),
            "ssl.enabled.protocols",
            BenchSettings.TLS_PROTOCOL,
            "ssl.cipher.suites",
            BenchSettings.CIPHER_SUITE,
            "ssl.keystore.type",
            "PKCS12",
            "ssl.keystore.location",
            certificates.keyStore().toString(),
            "ssl.keystore.password",
            BenchCertificates.PASSWORD,
            "ssl.key.password",
            BenchCertificates.PASSWORD));
    broker.restart();
  }

  private static String formatListener(VariantBackendPair binding, int port) {
    return ",%s://127.0.0.1:%d".formatted(binding.listenerName(), port);
  }

  /** Returns the port on which a variant must listen. */
  int variantPort(VariantBackendPair binding) {
    return Objects.requireNonNullElseGet(variantPorts.get(binding), FreePorts::allocate);
  }

  /** Returns a variant's upstream address as {@code host:port}. */
  String addressFor(VariantBackendPair binding) {
    Integer port = listenerPorts.get(binding);
    if (port == null && binding.backend() == BackendType.TLS_BROKER) {
      port = listenerPorts.get(DIRECT_TLS);
    }
    return port == null ? bootstrapServers() : "127.0.0.1:" + port;
  }

  /** Returns the direct address of the broker. */
  public String bootstrapServers() {
    return cluster.bootstrapServers();
  }

  public BenchCertificates certificates() {
    return certificates;
  }

  public long brokerPid() {
    return cluster.nodes().getFirst().pid();
  }

  int nodeId() {
    return cluster.nodes().getFirst().id();
  }

  /** Returns a directory that is deleted with the cluster. */
  public Path dir() {
    return cluster.dir().resolve("bench");
  }

  @Override
  public void close() {
    cluster.close();
  }
}
