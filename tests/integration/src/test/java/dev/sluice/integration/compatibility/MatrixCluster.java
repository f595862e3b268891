// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.compatibility;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.ZooKeeperCluster;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;

/**
 * Three brokers with two listeners for each {@link Security} mode: one for direct clients and one
 * for the proxy.
 *
 * <p>The proxy's listeners advertise {@link #UPSTREAM_HOST}, which only the proxy can resolve. A
 * proxied client therefore cannot reach a broker even if the proxy reveals its address.
 */
final class MatrixCluster implements AutoCloseable {

  static final String UPSTREAM_HOST = "kafka.invalid";

  private static final int BROKERS = 3;
  private static final ScramMechanism MECHANISM = ScramMechanism.SCRAM_SHA_256;
  private static final String USER = "app";
  private static final String PASSWORD = "test-password";

  /** Keeps a busy machine from moving leaders, which duplicates non-idempotent records. */
  private static final String SESSION_TIMEOUT_MS = "60000";

  private final Path directory;
  private final UnaryOperator<String> bootstrapServersByListener;
  private final Runnable stopBrokers;
  private final JavaClients clients;
  private final Admin admin;

  private MatrixCluster(
      Path directory, UnaryOperator<String> bootstrapServersByListener, Runnable stopBrokers) {
    this.directory = directory;
    this.bootstrapServersByListener = bootstrapServersByListener;
    this.stopBrokers = stopBrokers;
    this.clients = new JavaClients(bootstrapServers(Security.PLAINTEXT.directListener()));
    this.admin = clients.admin();
  }

  /**
   * Starts a cluster. The directory receives {@code ca.crt}, and a certificate and key for {@code
   * client} and {@code proxy}.
   */
  static MatrixCluster start(Path directory, KafkaVersion version) throws Exception {
    var protocols = new TreeMap<String, String>();
    var advertised = new ArrayList<String>();
    var properties = new HashMap<>(writeCertificates(directory));
    for (var security : Security.values()) {
      protocols.put(security.directListener(), security.protocol());
      protocols.put(security.upstreamListener(), security.protocol());
      // Kafka replaces port 0 with the listener's port.
      advertised.add(security.directListener() + "://127.0.0.1:0");
      advertised.add(security.upstreamListener() + "://" + UPSTREAM_HOST + ":0");
    }
    properties.put("advertised.listeners", String.join(",", advertised));
    properties.put("auto.create.topics.enable", "false");
    properties.put("min.insync.replicas", "2");
    properties.put("sasl.enabled.mechanisms", MECHANISM.mechanismName());
    for (var listener : List.of("scram", "upstream_scram")) {
      properties.put(
          "listener.name." + listener + ".scram-sha-256.sasl.jaas.config",
          "org.apache.kafka.common.security.scram.ScramLoginModule required;");
    }
    protocols.remove(Security.PLAINTEXT.directListener()); // Every cluster has this listener.
    // KRaft supports SCRAM from Kafka 3.5.
    var cluster =
        version == KafkaVersion.V2_8
            ? startWithZooKeeper(directory, version, protocols, properties)
            : startWithKRaft(directory, version, protocols, properties);
    try {
      cluster.prepare();
      return cluster;
    } catch (Throwable t) {
      cluster.close();
      throw t;
    }
  }

  /** Returns the brokers' TLS settings. */
  private static Map<String, String> writeCertificates(Path directory) {
    var authority = TestCertificateAuthority.create("compatibility");
    authority.root().writeCertificateChain(directory.resolve("ca.crt"));
    for (var name : List.of("client", "proxy")) {
      var certificate = authority.issue(name, "ip:127.0.0.1");
      certificate.writeCertificateChain(directory.resolve(name + ".crt"));
      certificate.writePrivateKey(directory.resolve(name + ".key"));
    }
    var keyStore =
        authority
            .issue("broker", "ip:127.0.0.1", "dns:" + UPSTREAM_HOST)
            .writeKeyStore(directory.resolve("broker.p12"), "PKCS12", PASSWORD);
    return Map.of(
        "ssl.keystore.location",
        keyStore.toString(),
        "ssl.keystore.password",
        PASSWORD,
        "ssl.truststore.type",
        "PEM",
        "ssl.truststore.location",
        directory.resolve("ca.crt").toString(),
        "listener.name.mtls.ssl.client.auth",
        "required",
        "listener.name.upstream_mtls.ssl.client.auth",
        "required");
  }

  private static MatrixCluster startWithZooKeeper(
      Path directory,
      KafkaVersion version,
      Map<String, String> protocols,
      Map<String, String> properties)
      throws Exception {
    properties.put(
        "listener.security.protocol.map",
        protocols.entrySet().stream()
            .map(listener -> listener.getKey() + ":" + listener.getValue())
            .collect(Collectors.joining(",", "PLAINTEXT:PLAINTEXT,", "")));
    properties.put("zookeeper.session.timeout.ms", SESSION_TIMEOUT_MS);
    var kafka =
        ZooKeeperCluster.start(
            directory, version, BROKERS, List.copyOf(protocols.keySet()), properties);
    return new MatrixCluster(directory, kafka::bootstrapServers, kafka::close);
  }

  private static MatrixCluster startWithKRaft(
      Path directory,
      KafkaVersion version,
      Map<String, String> protocols,
      Map<String, String> properties)
      throws InterruptedException {
    properties.put("broker.session.timeout.ms", SESSION_TIMEOUT_MS);
    var config =
        LocalClusterConfig.combined(BROKERS).withClasspath(version.classpath()).withStaticQuorum();
    for (var listener : protocols.entrySet()) {
      config = config.withListener(listener.getKey(), listener.getValue());
    }
    for (var property : properties.entrySet()) {
      config = config.withProperty(property.getKey(), property.getValue());
    }
    var kafka = LocalCluster.start(config);
    return new MatrixCluster(directory, kafka::bootstrapServers, kafka::close);
  }

  /** Creates the SCRAM user and the offsets topic, so that the first clients need no retries. */
  private void prepare() throws Exception {
    var credential =
        new UserScramCredentialUpsertion(USER, new ScramCredentialInfo(MECHANISM, 4096), PASSWORD);
    JavaClients.getResult(admin.alterUserScramCredentials(List.of(credential)).all());
    JavaClients.getResult(admin.listConsumerGroupOffsets("none").all());
    JavaClients.awaitTopicOnAllBrokers(admin, "__consumer_offsets");
  }

  String bootstrapServers(String listener) {
    return bootstrapServersByListener.apply(listener);
  }

  /** Returns the {@code security} field of a client's start command, or empty for plaintext. */
  Map<String, String> credentials(Security security) {
    var ca = directory.resolve("ca.crt").toString();
    return switch (security) {
      case PLAINTEXT -> Map.of();
      case SCRAM ->
          Map.of(
              "ca", ca, "mechanism", MECHANISM.mechanismName(), "user", USER, "password", PASSWORD);
      case MTLS ->
          Map.of(
              "ca", ca,
              "certificate", directory.resolve("client.crt").toString(),
              "key", directory.resolve("client.key").toString());
    };
  }

  /** Returns a factory of direct clients, with which to verify the clients under test. */
  JavaClients clients() {
    return clients;
  }

  /** Returns a direct client, which is closed with the cluster. */
  Admin admin() {
    return admin;
  }

  @Override
  public void close() {
    admin.close(Duration.ZERO);
    stopBrokers.run();
  }
}
