// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.process;

import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.ports.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.security.scram.ScramLoginModule;

/**
 * A single broker with further listeners: one with TLS, one with SASL, and one for each variant of
 * HAProxy.
 */
public final class BenchCluster implements AutoCloseable {

  private static final int HEAP_MEGABYTES = 1024;
  private static final String TLS_LISTENER = "SECURE";
  private static final String SASL_LISTENER = "SCRAM";
  private static final List<ProxyVariant> RELAYED =
      List.of(ProxyVariant.HAPROXY, ProxyVariant.HAPROXY_SPLICE);

  /** Fixed, because TLS libraries prefer different ones. */
  private static final String CIPHER_SUITE = "TLS_AES_256_GCM_SHA384";

  /** Records are deleted soon after they have been consumed. This is more than a round produces. */
  private static final int RETENTION_BYTES = 128 << 20;

  /** A listener that advertises the port of a proxy, because HAProxy cannot rewrite addresses. */
  record Relay(int proxyPort, int brokerPort) {}

  private final LocalCluster cluster;
  private final BenchCertificates certificates;
  private final Map<ProxyVariant, Relay> relays = new HashMap<>();
  private final String tlsBootstrapServers = "127.0.0.1:" + FreePorts.allocate();
  private final Admin admin;

  /** From the controller, because the broker may not know a new topic yet. */
  private final Map<String, Uuid> topicIds = new HashMap<>();

  private BenchCluster(LocalCluster cluster) throws IOException, InterruptedException {
    this.cluster = cluster;
    this.certificates = BenchCertificates.create(Files.createDirectories(dir()));
    var broker = cluster.nodes().getFirst();
    var properties = broker.properties();
    var tlsListener = ",%s://%s".formatted(TLS_LISTENER, tlsBootstrapServers);
    var listeners = new StringBuilder(tlsListener);
    var advertised = new StringBuilder(tlsListener);
    var protocols = new StringBuilder(",%s:SSL".formatted(TLS_LISTENER));
    for (var variant : RELAYED) {
      var relay = new Relay(FreePorts.allocate(), FreePorts.allocate());
      var name = "RELAYED" + relays.size();
      relays.put(variant, relay);
      listeners.append(",%s://127.0.0.1:%d".formatted(name, relay.brokerPort()));
      advertised.append(",%s://127.0.0.1:%d".formatted(name, relay.proxyPort()));
      protocols.append(",%s:PLAINTEXT".formatted(name));
    }
    broker.updateProperties(
        Map.of(
            "listeners",
            properties.getProperty("listeners") + listeners,
            "advertised.listeners",
            properties.getProperty("advertised.listeners") + advertised,
            "listener.security.protocol.map",
            properties.getProperty("listener.security.protocol.map") + protocols,
            "ssl.cipher.suites",
            CIPHER_SUITE,
            "ssl.keystore.type",
            "PKCS12",
            "ssl.keystore.location",
            certificates.keyStore().toString(),
            "ssl.keystore.password",
            BenchCertificates.PASSWORD,
            "ssl.key.password",
            BenchCertificates.PASSWORD));
    broker.restart();
    cluster.awaitReady(LocalCluster.START_TIMEOUT);
    this.admin = Admin.create(clientConfig(bootstrapServers(), ProxyVariant.Security.NONE));
    BenchLogin.create(admin, dir());
  }

  /** Starts the broker, whose data is in the temporary directory. */
  public static BenchCluster start() throws InterruptedException, IOException {
    var cluster =
        LocalCluster.start(
            LocalClusterConfig.combined(1)
                .withHeapMegabytes(HEAP_MEGABYTES)
                .withListener(SASL_LISTENER, "SASL_PLAINTEXT")
                .withProperty("sasl.enabled.mechanisms", BenchLogin.MECHANISM)
                .withProperty(
                    "listener.name.scram.scram-sha-512.sasl.jaas.config",
                    ScramLoginModule.class.getName() + " required;")
                .withProperty("auto.create.topics.enable", "false")
                .withProperty("log.retention.bytes", Integer.toString(RETENTION_BYTES))
                .withProperty("log.segment.bytes", Integer.toString(RETENTION_BYTES))
                .withProperty("log.retention.check.interval.ms", "1000")
                .withProperty("log.segment.delete.delay.ms", "1000"));
    try {
      return new BenchCluster(cluster);
    } catch (Throwable t) {
      cluster.close();
      throw t;
    }
  }

  /** Returns the properties with which a Kafka client connects to the broker or to a proxy. */
  public Map<String, Object> clientConfig(String bootstrapServers, ProxyVariant.Security security) {
    var config = new HashMap<String, Object>();
    config.put(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG, bootstrapServers);
    config.put(CommonClientConfigs.ENABLE_METRICS_PUSH_CONFIG, false);
    if (security == ProxyVariant.Security.TLS) {
      config.put(CommonClientConfigs.SECURITY_PROTOCOL_CONFIG, "SSL");
      config.put(SslConfigs.SSL_CIPHER_SUITES_CONFIG, CIPHER_SUITE);
      config.put(SslConfigs.SSL_TRUSTSTORE_TYPE_CONFIG, "PEM");
      config.put(
          SslConfigs.SSL_TRUSTSTORE_LOCATION_CONFIG, certificates.caCertificate().toString());
    } else if (security != ProxyVariant.Security.NONE) {
      config.putAll(BenchLogin.CLIENT_CONFIG);
    }
    return config;
  }

  public void createTopics(List<String> names, int partitions)
      throws ExecutionException, InterruptedException {
    var result =
        admin.createTopics(
            names.stream().map(name -> new NewTopic(name, partitions, (short) 1)).toList());
    for (var name : names) {
      topicIds.put(name, result.topicId(name).get());
    }
  }

  public Uuid topicId(String name) {
    return Objects.requireNonNull(topicIds.get(name));
  }

  /** Returns the plaintext address of the broker. */
  public String bootstrapServers() {
    return cluster.bootstrapServers();
  }

  /** Returns the directory of the configuration files, which is deleted with the cluster. */
  public Path dir() {
    return cluster.dir().resolve("bench");
  }

  String listener(ProxyVariant.Security security) {
    return switch (security) {
      case NONE -> bootstrapServers();
      case TLS -> tlsBootstrapServers;
      case SASL, LOGINS -> cluster.bootstrapServers(SASL_LISTENER);
    };
  }

  Relay relay(ProxyVariant variant) {
    return Objects.requireNonNull(relays.get(variant));
  }

  BenchCertificates certificates() {
    return certificates;
  }

  @Override
  public void close() {
    admin.close();
    cluster.close();
  }
}
