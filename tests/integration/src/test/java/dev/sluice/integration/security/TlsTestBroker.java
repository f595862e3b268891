// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.security;

import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.tls.IssuedCertificate;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.tls.AllowDenyList;
import dev.sluice.proxy.runtime.tls.FileReference;
import dev.sluice.proxy.runtime.tls.KeyStoreConfig;
import dev.sluice.proxy.runtime.tls.PasswordSource;
import dev.sluice.proxy.runtime.tls.PrivateKeyConfig;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import dev.sluice.proxy.runtime.tls.TrustConfig;
import dev.sluice.proxy.runtime.tls.TrustConfig.ClientAuth;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * A single-node Kafka cluster with TLS, mutual TLS and SASL listeners, and its CA. Shared by all
 * tests of a run. It has an authorizer, and every user is a super user.
 */
public final class TlsTestBroker implements AutoCloseable {

  static final String TLS_LISTENER = "TLS";
  static final String MTLS_LISTENER = "MUTUAL";
  static final String SASL_LISTENER = "SASL";

  /** Like {@link #SASL_LISTENER}, but its sessions expire. */
  static final String REAUTH_LISTENER = "REAUTH";

  static final String PASSWORD = "not-secret";
  static final List<String> MECHANISMS = List.of("PLAIN", "SCRAM-SHA-256", "OAUTHBEARER");

  private static final Duration SESSION_LIFETIME = Duration.ofSeconds(10);

  private static final String PLAIN_LOGIN =
      "org.apache.kafka.common.security.plain.PlainLoginModule required user_alice=\"%s\";"
          .formatted(PASSWORD);
  private static final String SCRAM_LOGIN =
      "org.apache.kafka.common.security.scram.ScramLoginModule required;";
  private static final String BEARER_LOGIN =
      "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required"
          + " unsecuredLoginStringClaim_sub=\"broker\";";

  /** Injects the shared broker into tests. */
  public static final class Extension implements ParameterResolver {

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
  private final PrivateKeyConfig gatewayKey;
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

    this.clientCertificate = authority.issue("client", "dns:client.sluice.test");

    // Tests run concurrently, so each file is written only once.
    authority.root().writeCertificateChain(dir.resolve("ca.crt"));
    clientCertificate.writeKeyStore(dir.resolve("client.p12"), "PKCS12", PASSWORD);
    clientCertificate.writeKeyStore(dir.resolve("client.jks"), "JKS", PASSWORD);
    var gateway = authority.issue("gateway", "ip:127.0.0.1", "dns:localhost", "dns:*.sluice.test");
    this.gatewayKey =
        new PrivateKeyConfig.PemFiles(
            FileReference.read(gateway.writeCertificateChain(dir.resolve("gateway.crt"))),
            FileReference.read(gateway.writePrivateKey(dir.resolve("gateway.key"), PASSWORD)),
            Optional.of(new PasswordSource.Inline(PASSWORD)));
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
              .withListener(SASL_LISTENER, "SASL_SSL")
              .withListener(REAUTH_LISTENER, "SASL_SSL");
      for (var property :
          brokerProperties(
                  brokerCertificate.writeKeyStore(dir.resolve("server.p12"), "PKCS12", PASSWORD),
                  trust)
              .entrySet()) {
        clusterConfig = clusterConfig.withProperty(property.getKey(), property.getValue());
      }
      var broker =
          new TlsTestBroker(dir, authority, brokerCertificate, LocalCluster.start(clusterConfig));
      broker.addScramUser();
      return broker;
    } catch (Exception e) {
      throw new IllegalStateException("Cannot start the TLS broker", e);
    }
  }

  private void addScramUser() throws Exception {
    var credential =
        new UserScramCredentialUpsertion(
            "alice", new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096), PASSWORD);
    try (var admin = new JavaClients(cluster.bootstrapServers()).admin()) {
      JavaClients.getResult(admin.alterUserScramCredentials(List.of(credential)).all());
    }
    var config =
        new JavaClients(cluster.bootstrapServers(SASL_LISTENER))
            .config(Map.copyOf(saslClientConfig("SCRAM-SHA-256", PASSWORD)));
    await("the SCRAM user can authenticate")
        .atMost(JavaClients.TIMEOUT)
        .ignoreExceptionsInstanceOf(ExecutionException.class)
        .untilAsserted(
            () -> {
              try (var admin = Admin.create(config)) {
                JavaClients.getResult(admin.describeCluster().nodes());
              }
            });
  }

  /**
   * Waits until the current sessions on {@link #REAUTH_LISTENER} have expired. Clients must be idle
   * meanwhile, because the broker disconnects one whose request arrives just after the expiry.
   */
  static void awaitSessionExpiry() throws InterruptedException {
    Thread.sleep(SESSION_LIFETIME);
  }

  private static Map<String, String> brokerProperties(Path keyStore, Path trust) {

    var properties = new HashMap<String, String>();
    properties.put("ssl.keystore.location", keyStore.toString());
    properties.put("ssl.keystore.password", PASSWORD);
    properties.put("ssl.key.password", PASSWORD);
    properties.put("ssl.truststore.location", trust.toString());
    properties.put("ssl.truststore.password", PASSWORD);
    properties.put("listener.name.mutual.ssl.client.auth", "required");
    for (var sasl : List.of("listener.name.sasl.", "listener.name.reauth.")) {
      properties.put(sasl + "sasl.enabled.mechanisms", String.join(",", MECHANISMS));
      properties.put(sasl + "plain.sasl.jaas.config", PLAIN_LOGIN);
      properties.put(sasl + "scram-sha-256.sasl.jaas.config", SCRAM_LOGIN);
      properties.put(sasl + "oauthbearer.sasl.jaas.config", BEARER_LOGIN);
    }
    properties.put(
        "listener.name.reauth.connections.max.reauth.ms",
        Long.toString(SESSION_LIFETIME.toMillis()));
    properties.put("delegation.token.secret.key", "test-key");
    properties.put(
        "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    properties.put("super.users", "User:ANONYMOUS;User:alice;User:CN=client");
    properties.put("broker.session.timeout.ms", "120000");
    return properties;
  }

  public LocalCluster cluster() {
    return cluster;
  }

  TestCertificateAuthority authority() {
    return authority;
  }

  /** Returns the CA certificate in PEM format. */
  Path caCertificate() {
    return dir.resolve("ca.crt");
  }

  List<Endpoint> endpoints(String listener) {
    return EmbeddedProxy.parseEndpoints(cluster.bootstrapServers(listener));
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
    return new TlsConfig(
        Optional.of(gatewayKey), trust, AllowDenyList.DEFAULT, AllowDenyList.DEFAULT);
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

    var store =
        new KeyStoreConfig(
            FileReference.read(dir.resolve("client.jks")),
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
    config.put("ssl.keystore.location", dir.resolve("client.p12").toString());
    config.put("ssl.keystore.password", PASSWORD);
    config.put("ssl.key.password", PASSWORD);
    return config;
  }

  /** Returns Java client settings that trust the test CA and log in as alice. */
  Map<String, String> saslClientConfig(String mechanism, String password) {
    var config = new HashMap<>(tlsClientConfig());
    config.put("security.protocol", "SASL_SSL");
    config.put("sasl.mechanism", mechanism);
    config.put(
        "sasl.jaas.config",
        switch (mechanism) {
          case "PLAIN" ->
              "org.apache.kafka.common.security.plain.PlainLoginModule required username=alice"
                  + " password=\"%s\";".formatted(password);
          case "OAUTHBEARER" ->
              "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required"
                  + " unsecuredLoginStringClaim_sub=alice;";
          default ->
              "org.apache.kafka.common.security.scram.ScramLoginModule required username=alice"
                  + " password=\"%s\";".formatted(password);
        });
    return config;
  }

  @Override
  public void close() throws IOException {
    cluster.close();
    Utils.delete(dir.toFile());
  }
}
