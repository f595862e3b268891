package dev.sluice.bench;

import dev.sluice.localcluster.EmbeddedCluster;
import dev.sluice.localcluster.EmbeddedServer;
import dev.sluice.localcluster.FreePorts;
import dev.sluice.localcluster.LocalClusterConfig;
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
final class BenchCluster implements AutoCloseable {

  private static final int HEAP_MEGABYTES = 1024;
  private static final Duration RESTART_LIMIT = Duration.ofSeconds(60);

  /** Allows 1 MiB records plus protocol overhead. */
  private static final int MAX_MESSAGE_BYTES = 4 << 20;

  /** Frees disk space quickly, since every measurement creates and deletes a topic. */
  private static final int DELETE_DELAY_MILLIS = 1_000;

  private static final VariantBinding DIRECT_TLS =
      new VariantBinding(Variant.DIRECT, BackendType.TLS_BROKER);

  private final EmbeddedCluster cluster;
  private final BenchCertificates keys;

  private final Map<VariantBinding, Integer> listeners = new HashMap<>();

  private final Map<VariantBinding, Integer> armPorts = new HashMap<>();

  private BenchCluster(EmbeddedCluster cluster, BenchCertificates keys) {
    this.cluster = cluster;
    this.keys = keys;
  }

  /** Starts the broker with the listeners that the bindings need. */
  static BenchCluster start(List<VariantBinding> places) throws InterruptedException, IOException {
    var plan =
        LocalClusterConfig.combined(1)
            .withHeapMegabytes(HEAP_MEGABYTES)
            .withProperty("message.max.bytes", Integer.toString(MAX_MESSAGE_BYTES))
            .withProperty("log.segment.delete.delay.ms", Integer.toString(DELETE_DELAY_MILLIS));
    var cluster = EmbeddedCluster.start(plan);
    try {
      var folder = Files.createDirectories(cluster.folder().resolve("bench"));
      var started = new BenchCluster(cluster, BenchCertificates.create(folder));
      places.stream().filter(VariantBinding::needsListener).forEach(started::prepare);
      started.prepare(DIRECT_TLS);
      started.addListeners(cluster.servers().getFirst());
      cluster.awaitReady(RESTART_LIMIT);
      return started;
    } catch (Throwable t) {
      cluster.close();
      throw t;
    }
  }

  private void prepare(VariantBinding place) {
    int port = FreePorts.one();
    listeners.put(place, port);
    armPorts.put(place, place.arm().isBetween() ? FreePorts.one() : port);
  }

  private void addListeners(EmbeddedServer server) {
    var properties = server.properties();
    var bound = new StringBuilder(properties.getProperty("listeners"));
    var advertised = new StringBuilder(properties.getProperty("advertised.listeners"));
    var protocols = new StringBuilder(properties.getProperty("listener.security.protocol.map"));
    listeners.forEach(
        (place, port) -> {
          bound.append(listener(place, port));
          advertised.append(listener(place, armPort(place)));
          protocols.append(",%s:%s".formatted(place.listener(), place.protocol()));
        });
    server.changeProperties(
        Map.of(
            "listeners", bound.toString(),
            "advertised.listeners", advertised.toString(),
            "listener.security.protocol.map", protocols.toString(),
            "ssl.keystore.type", "PKCS12",
            "ssl.keystore.location", keys.store().toString(),
            "ssl.keystore.password", BenchCertificates.PASSWORD,
            "ssl.key.password", BenchCertificates.PASSWORD));
    server.restart();
  }

  private static String listener(VariantBinding place, int port) {
    return ",%s://127.0.0.1:%d".formatted(place.listener(), port);
  }

  /** Returns the port on which a variant must listen. */
  int armPort(VariantBinding place) {
    return Objects.requireNonNullElseGet(armPorts.get(place), FreePorts::one);
  }

  /** Returns a variant's upstream address as {@code host:port}. */
  String addressFor(VariantBinding place) {
    Integer port = listeners.get(place);
    if (port == null && place.upstream() == BackendType.TLS_BROKER) {
      port = listeners.get(DIRECT_TLS);
    }
    return port == null ? bootstrapServers() : "127.0.0.1:" + port;
  }

  /** Returns the direct address of the broker. */
  String bootstrapServers() {
    return cluster.bootstrapServers();
  }

  BenchCertificates keys() {
    return keys;
  }

  long brokerPid() {
    return cluster.servers().getFirst().pid();
  }

  int serverId() {
    return cluster.servers().getFirst().id();
  }

  /** Returns a directory that is deleted with the cluster. */
  Path folder() {
    return cluster.folder().resolve("bench");
  }

  @Override
  public void close() {
    cluster.close();
  }
}
