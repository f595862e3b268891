package dev.sluice.integration.security;

import dev.sluice.localcluster.IssuedCertificate;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.LocalClusterConfig;
import dev.sluice.localcluster.TestCertificateAuthority;
import dev.sluice.protocol.Endpoint;
import dev.sluice.proxy.tls.AllowDenyList;
import dev.sluice.proxy.tls.FileReference;
import dev.sluice.proxy.tls.KeyStoreConfig;
import dev.sluice.proxy.tls.PasswordSource;
import dev.sluice.proxy.tls.PrivateKeyConfig;
import dev.sluice.proxy.tls.TlsConfig;
import dev.sluice.proxy.tls.TrustConfig;
import dev.sluice.proxy.tls.TrustConfig.ClientAuth;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * A single-node Kafka cluster with TLS, mutual TLS and SASL listeners, and its CA. Shared by all
 * tests of a run.
 */
final class TlsTestBroker implements AutoCloseable {

  static final String TLS_LISTENER = "TLS";
  static final String MTLS_LISTENER = "MUTUAL";
  static final String SASL_LISTENER = "SASL";
  static final String PASSWORD = "not-secret";

  static final int MAX_REAUTH_MS = 3_000;

  private static final String PLAIN_LOGIN =
      "org.apache.kafka.common.security.plain.PlainLoginModule required user_alice=\"%s\";"
          .formatted(PASSWORD);
  private static final String SCRAM_LOGIN =
      "org.apache.kafka.common.security.scram.ScramLoginModule required;";
  private static final String BEARER_LOGIN =
      "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required"
          + " unsecuredLoginStringClaim_sub=\"broker\";";

  /** Injects the shared broker into tests. */
  static final class Extension implements ParameterResolver {

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
      return parameter.getParameter().getType() == TlsTestBroker.class;
    }

    @Override
    public TlsTestBroker resolveParameter(ParameterContext parameter, ExtensionContext context) {
      return context
          .getRoot()
          .getStore(Namespace.create(TlsTestBroker.class))
          .computeIfAbsent(
              "secure", _ -> start(LocalClusterConfig.combined(1)), TlsTestBroker.class);
    }
  }

  private final Path dir;
  private final TestCertificateAuthority authority;
  private final LocalCluster cluster;
  private final IssuedCertificate brokerCertificate;
  private final IssuedCertificate gatewayCertificate;
  private final IssuedCertificate clientCertificate;

  private TlsTestBroker(
      Path dir,
      TestCertificateAuthority authority,
      IssuedCertificate brokerCertificate,
      LocalCluster cluster) {
    this.brokerCertificate = brokerCertificate;
    this.dir = dir;
    this.authority = authority;
    this.cluster = cluster;
    this.gatewayCertificate =
        authority.issue("gateway", "ip:127.0.0.1", "dns:localhost", "dns:*.sluice.test");
    this.clientCertificate = authority.issue("client", "dns:client.sluice.test");
  }

  /** Starts a broker that the caller closes. */
  static TlsTestBroker start(LocalClusterConfig singleNode) {
    try {
      var dir = Files.createTempDirectory("sluice-tls");
      var authority = TestCertificateAuthority.create("integration");
      var trust = authority.root().writeTrustStore(dir.resolve("trust.p12"), "PKCS12", PASSWORD);
      var brokerCertificate = authority.issue("server", "ip:127.0.0.1", "dns:localhost");
      var clusterConfig =
          singleNode
              .withListener(TLS_LISTENER, "SSL")
              .withListener(MTLS_LISTENER, "SSL")
              .withListener(SASL_LISTENER, "SASL_SSL");
      for (var property :
          brokerProperties(
                  brokerCertificate.writeKeyStore(dir.resolve("server.p12"), "PKCS12", PASSWORD),
                  trust)
              .entrySet()) {
        clusterConfig = clusterConfig.withProperty(property.getKey(), property.getValue());
      }
      return new TlsTestBroker(
          dir, authority, brokerCertificate, LocalCluster.start(clusterConfig));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted while starting the cluster", e);
    }
  }

  private static Map<String, String> brokerProperties(Path keyStore, Path trust) {
    var sasl = "listener.name.sasl.";
    var properties = new HashMap<String, String>();
    properties.put("ssl.keystore.location", keyStore.toString());
    properties.put("ssl.keystore.password", PASSWORD);
    properties.put("ssl.key.password", PASSWORD);
    properties.put("ssl.truststore.location", trust.toString());
    properties.put("ssl.truststore.password", PASSWORD);
    properties.put("listener.name.mutual.ssl.client.auth", "required");
    properties.put(sasl + "sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,OAUTHBEARER");
    properties.put(sasl + "connections.max.reauth.ms", Integer.toString(MAX_REAUTH_MS));
    properties.put(sasl + "plain.sasl.jaas.config", PLAIN_LOGIN);
    properties.put(sasl + "scram-sha-256.sasl.jaas.config", SCRAM_LOGIN);
    properties.put(sasl + "oauthbearer.sasl.jaas.config", BEARER_LOGIN);
    return properties;
  }

  LocalCluster cluster() {
    return cluster;
  }

  TestCertificateAuthority authority() {
    return authority;
  }

  /** Returns a temporary directory that tests may write files to. */
  Path dir() {
    return dir;
  }

  List<Endpoint> endpoints(String listener) {
    return Arrays.stream(cluster.bootstrapServers(listener).split(",", -1))
        .map(address -> address.split(":", 2))
        .map(parts -> new Endpoint(parts[0], Integer.parseInt(parts[1])))
        .toList();
  }

  /** Returns gateway settings with a PEM certificate and an encrypted private key. */
  TlsConfig gatewayTls() {
    return gatewayTls(new TrustConfig.Platform());
  }

  TlsConfig gatewayTlsWithProtocol(String protocol) {
    var config = gatewayTls();
    return new TlsConfig(
        config.key(),
        config.trust(),
        new AllowDenyList(List.of(protocol), List.of()),
        AllowDenyList.DEFAULT);
  }

  TlsConfig gatewayMutualTls() {
    return gatewayTls(new TrustConfig.Store(trustStoreConfig(), ClientAuth.REQUIRED));
  }

  private TlsConfig gatewayTls(TrustConfig trust) {
    var pair =
        new PrivateKeyConfig.PemFiles(
            FileReference.read(
                gatewayCertificate.writeCertificateChain(dir.resolve("gateway.crt"))),
            FileReference.read(
                gatewayCertificate.writePrivateKey(dir.resolve("gateway.key"), PASSWORD)),
            Optional.of(new PasswordSource.Inline(PASSWORD)));
    return new TlsConfig(Optional.of(pair), trust, AllowDenyList.DEFAULT, AllowDenyList.DEFAULT);
  }

  /** Returns upstream settings that trust the test CA and present no certificate. */
  TlsConfig upstreamTls() {
    return new TlsConfig(
        Optional.empty(),
        new TrustConfig.Store(trustStoreConfig(), ClientAuth.NONE),
        AllowDenyList.DEFAULT,
        AllowDenyList.DEFAULT);
  }

  /** Returns upstream settings that skip certificate verification. */
  TlsConfig insecureUpstreamTls() {
    return new TlsConfig(
        Optional.empty(), new TrustConfig.Insecure(), AllowDenyList.DEFAULT, AllowDenyList.DEFAULT);
  }

  /**
   * Returns upstream settings that trust the test CA and present a certificate from a JKS key
   * store.
   */
  TlsConfig upstreamMutualTls() {
    var keyStore = clientCertificate.writeKeyStore(dir.resolve("proxy.jks"), "JKS", PASSWORD);
    var store =
        new KeyStoreConfig(
            FileReference.read(keyStore),
            KeyStoreConfig.Type.JKS,
            Optional.of(new PasswordSource.Inline(PASSWORD)));
    return new TlsConfig(
        Optional.of(new PrivateKeyConfig.Store(store, Optional.empty())),
        new TrustConfig.Store(trustStoreConfig(), ClientAuth.NONE),
        AllowDenyList.DEFAULT,
        AllowDenyList.DEFAULT);
  }

  private KeyStoreConfig trustStoreConfig() {
    return new KeyStoreConfig(
        FileReference.read(trustStore()),
        KeyStoreConfig.Type.PKCS12,
        Optional.of(new PasswordSource.Inline(PASSWORD)));
  }

  IssuedCertificate brokerCertificate() {
    return brokerCertificate;
  }

  IssuedCertificate clientCertificate() {
    return clientCertificate;
  }

  Path trustStore() {
    return dir.resolve("trust.p12");
  }

  /** Returns Java client settings that trust the test CA. */
  Map<String, String> tlsClientConfig() {
    return Map.of(
        "security.protocol",
        "SSL",
        "ssl.truststore.location",
        trustStore().toString(),
        "ssl.truststore.password",
        PASSWORD);
  }

  /** Returns Java client settings that trust the test CA and present a certificate. */
  Map<String, String> mutualTlsClientConfig() {
    var config = new HashMap<>(tlsClientConfig());
    config.put(
        "ssl.keystore.location",
        clientCertificate.writeKeyStore(dir.resolve("client.p12"), "PKCS12", PASSWORD).toString());
    config.put("ssl.keystore.password", PASSWORD);
    config.put("ssl.key.password", PASSWORD);
    return config;
  }

  @Override
  public void close() throws IOException {
    cluster.close();
    try (var files = Files.list(dir)) {
      for (var file : files.toList()) {
        Files.delete(file);
      }
    }
    Files.delete(dir);
  }
}
