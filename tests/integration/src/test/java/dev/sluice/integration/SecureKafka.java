package dev.sluice.integration;

import dev.sluice.localcluster.EmbeddedCluster;
import dev.sluice.localcluster.IssuedCertificate;
import dev.sluice.localcluster.LocalClusterConfig;
import dev.sluice.localcluster.TestCertificateAuthority;
import dev.sluice.protocol.Endpoint;
import dev.sluice.proxy.tls.AllowDenyList;
import dev.sluice.proxy.tls.FileReference;
import dev.sluice.proxy.tls.KeyConfig;
import dev.sluice.proxy.tls.PasswordSource;
import dev.sluice.proxy.tls.StoreConfig;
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
final class SecureKafka implements AutoCloseable {

  static final String TLS = "TLS";
  static final String MUTUAL = "MUTUAL";
  static final String SASL = "SASL";
  static final String PASSWORD = "not-secret";

  static final int REAUTHENTICATION_MILLIS = 3_000;

  private static final String PLAIN_LOGIN =
      "org.apache.kafka.common.security.plain.PlainLoginModule required user_alice=\"%s\";"
          .formatted(PASSWORD);
  private static final String SCRAM_LOGIN =
      "org.apache.kafka.common.security.scram.ScramLoginModule required;";
  private static final String BEARER_LOGIN =
      "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required"
          + " unsecuredLoginStringClaim_sub=\"broker\";";

  /** Injects the shared broker into tests. */
  static final class Given implements ParameterResolver {

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext test) {
      return parameter.getParameter().getType() == SecureKafka.class;
    }

    @Override
    public SecureKafka resolveParameter(ParameterContext parameter, ExtensionContext test) {
      return test.getRoot()
          .getStore(Namespace.create(SecureKafka.class))
          .computeIfAbsent("secure", _ -> start(), SecureKafka.class);
    }
  }

  private final Path folder;
  private final TestCertificateAuthority authority;
  private final EmbeddedCluster cluster;
  private final IssuedCertificate gateway;
  private final IssuedCertificate client;

  private SecureKafka(Path folder, TestCertificateAuthority authority, EmbeddedCluster cluster) {
    this.folder = folder;
    this.authority = authority;
    this.cluster = cluster;
    this.gateway = authority.issue("gateway", "ip:127.0.0.1", "dns:localhost", "dns:*.sluice.test");
    this.client = authority.issue("client", "dns:client.sluice.test");
  }

  private static SecureKafka start() {
    try {
      var folder = Files.createTempDirectory("sluice-tls");
      var authority = TestCertificateAuthority.create(folder, "integration");
      var trust = authority.root().trustStore(folder.resolve("trust.p12"), "PKCS12", PASSWORD);
      var server = authority.issue("server", "ip:127.0.0.1", "dns:localhost");
      var plan =
          LocalClusterConfig.combined(1)
              .withListener(TLS, "SSL")
              .withListener(MUTUAL, "SSL")
              .withListener(SASL, "SASL_SSL");
      for (var property :
          properties(server.store(folder.resolve("server.p12"), "PKCS12", PASSWORD), trust)
              .entrySet()) {
        plan = plan.withProperty(property.getKey(), property.getValue());
      }
      return new SecureKafka(folder, authority, EmbeddedCluster.start(plan));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while a cluster started", e);
    }
  }

  private static Map<String, String> properties(Path keys, Path trust) {
    var sasl = "listener.name.sasl.";
    var properties = new HashMap<String, String>();
    properties.put("ssl.keystore.location", keys.toString());
    properties.put("ssl.keystore.password", PASSWORD);
    properties.put("ssl.key.password", PASSWORD);
    properties.put("ssl.truststore.location", trust.toString());
    properties.put("ssl.truststore.password", PASSWORD);
    properties.put("listener.name.mutual.ssl.client.auth", "required");
    properties.put(sasl + "sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,OAUTHBEARER");
    properties.put(sasl + "connections.max.reauth.ms", Integer.toString(REAUTHENTICATION_MILLIS));
    properties.put(sasl + "plain.sasl.jaas.config", PLAIN_LOGIN);
    properties.put(sasl + "scram-sha-256.sasl.jaas.config", SCRAM_LOGIN);
    properties.put(sasl + "oauthbearer.sasl.jaas.config", BEARER_LOGIN);
    return properties;
  }

  EmbeddedCluster cluster() {
    return cluster;
  }

  TestCertificateAuthority authority() {
    return authority;
  }

  /** Returns a temporary directory that tests may write files to. */
  Path folder() {
    return folder;
  }

  List<Endpoint> at(String listener) {
    return Arrays.stream(cluster.bootstrapServers(listener).split(",", -1))
        .map(server -> server.split(":", 2))
        .map(parts -> new Endpoint(parts[0], Integer.parseInt(parts[1])))
        .toList();
  }

  /** Returns gateway settings with a PEM certificate and an encrypted private key. */
  TlsConfig shown() {
    return shown(new TrustConfig.Platform());
  }

  TlsConfig shownWith(String protocol) {
    var spec = shown();
    return new TlsConfig(
        spec.key(),
        spec.trust(),
        new AllowDenyList(List.of(protocol), List.of()),
        AllowDenyList.USUAL);
  }

  TlsConfig shownAndAsked() {
    return shown(new TrustConfig.Stored(trusted(), ClientAuth.REQUIRED));
  }

  private TlsConfig shown(TrustConfig trust) {
    var pair =
        new KeyConfig.Pair(
            FileReference.now(gateway.certificates(folder.resolve("gateway.crt"))),
            FileReference.now(gateway.privateKey(folder.resolve("gateway.key"), PASSWORD)),
            Optional.of(new PasswordSource.Given(PASSWORD)));
    return new TlsConfig(Optional.of(pair), trust, AllowDenyList.USUAL, AllowDenyList.USUAL);
  }

  /** Returns upstream settings that trust the test CA and present no certificate. */
  TlsConfig trusting() {
    return new TlsConfig(
        Optional.empty(),
        new TrustConfig.Stored(trusted(), ClientAuth.NONE),
        AllowDenyList.USUAL,
        AllowDenyList.USUAL);
  }

  /** Returns upstream settings that skip certificate verification. */
  TlsConfig trustingAnybody() {
    return new TlsConfig(
        Optional.empty(), new TrustConfig.Insecure(), AllowDenyList.USUAL, AllowDenyList.USUAL);
  }

  /**
   * Returns upstream settings that trust the test CA and present a certificate from a JKS key
   * store.
   */
  TlsConfig trustingAndShowing() {
    var keys = client.store(folder.resolve("proxy.jks"), "JKS", PASSWORD);
    var store =
        new StoreConfig(
            FileReference.now(keys),
            StoreConfig.Type.JKS,
            Optional.of(new PasswordSource.Given(PASSWORD)));
    return new TlsConfig(
        Optional.of(new KeyConfig.Stored(store, Optional.empty())),
        new TrustConfig.Stored(trusted(), ClientAuth.NONE),
        AllowDenyList.USUAL,
        AllowDenyList.USUAL);
  }

  private StoreConfig trusted() {
    return new StoreConfig(
        FileReference.now(trustStore()),
        StoreConfig.Type.PKCS12,
        Optional.of(new PasswordSource.Given(PASSWORD)));
  }

  IssuedCertificate client() {
    return client;
  }

  Path trustStore() {
    return folder.resolve("trust.p12");
  }

  /** Returns Java client settings that trust the test CA. */
  Map<String, String> trustingClient() {
    return Map.of(
        "security.protocol",
        "SSL",
        "ssl.truststore.location",
        trustStore().toString(),
        "ssl.truststore.password",
        PASSWORD);
  }

  /** Returns Java client settings that trust the test CA and present a certificate. */
  Map<String, String> showingClient() {
    var settings = new HashMap<>(trustingClient());
    settings.put(
        "ssl.keystore.location",
        client.store(folder.resolve("client.p12"), "PKCS12", PASSWORD).toString());
    settings.put("ssl.keystore.password", PASSWORD);
    settings.put("ssl.key.password", PASSWORD);
    return settings;
  }

  @Override
  public void close() throws IOException {
    cluster.close();
    try (var files = Files.list(folder)) {
      for (var file : files.toList()) {
        Files.delete(file);
      }
    }
    Files.delete(folder);
  }
}
