// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.availability;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.AuditRunId;
import dev.sluice.audit.config.ExternalClientCredentials;
import dev.sluice.integration.fixture.RawKafkaClient;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.localcluster.LocalCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.List;
import javax.net.SocketFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;

/** The Kafka cluster behind the proxy, and the settings that the proxy and clients need for it. */
sealed interface TargetCluster {

  /** Returns the {@code targetCluster} setting as a YAML flow mapping. */
  String targetClusterYaml();

  /** Returns the gateway's {@code tls} setting, or an empty string. */
  String gatewayTlsYaml();

  /** Returns the configuration of an audit whose clients connect to the given address. */
  AuditConfig auditConfig(String bootstrapServers);

  /** Opens a connection to a gateway port without authenticating. */
  RawKafkaClient connect(int port) throws IOException;

  /** A cluster without TLS or authentication. */
  record Plaintext(LocalCluster kafka) implements TargetCluster {

    @Override
    public String targetClusterYaml() {
      return "{ bootstrapServers: '%s' }".formatted(kafka.bootstrapServers());
    }

    @Override
    public String gatewayTlsYaml() {
      return "";
    }

    @Override
    public AuditConfig auditConfig(String bootstrapServers) {
      return AuditConfig.of(bootstrapServers).withDirectBootstrapServers(kafka.bootstrapServers());
    }

    @Override
    public RawKafkaClient connect(int port) throws IOException {
      return new RawKafkaClient(new Socket(InetAddress.getLoopbackAddress(), port));
    }
  }

  /**
   * A cluster with SASL and ACLs, and TLS on both sides of the proxy. The discovery user has no
   * ACLs.
   */
  final class Secured implements TargetCluster {

    private static final String USER = "app";
    private static final String DISCOVERY_USER = "restricted";

    private final SecuredCluster cluster;
    private final Path directory;
    private final Path discoveryProperties;
    private final SocketFactory sockets;

    Secured(SecuredCluster cluster, Path directory) throws Exception {
      this.cluster = cluster;
      this.directory = directory;
      for (var type :
          List.of(ResourceType.TOPIC, ResourceType.GROUP, ResourceType.TRANSACTIONAL_ID)) {
        cluster.allow(
            USER,
            new ResourcePattern(type, AuditRunId.PREFIX, PatternType.PREFIXED),
            AclOperation.ALL);
      }
      for (var name : List.of("gateway", "client")) {
        var certificate = cluster.authority().issue(name, "ip:" + ProxyDeployment.CLIENT_HOST);
        certificate.writeCertificateChain(directory.resolve(name + ".crt"));
        certificate.writePrivateKey(directory.resolve(name + ".key"));
      }
      discoveryProperties = cluster.writeProperties(cluster.clientConfig(DISCOVERY_USER));
      sockets = trusting(cluster.caCertificate());
    }

    private static SocketFactory trusting(Path caCertificate)
        throws IOException, GeneralSecurityException {
      var store = KeyStore.getInstance("PKCS12");
      store.load(null, null);
      try (var in = Files.newInputStream(caCertificate)) {
        store.setCertificateEntry(
            "ca", CertificateFactory.getInstance("X.509").generateCertificate(in));
      }
      var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(store);
      var context = SSLContext.getInstance("TLS");
      context.init(null, trust.getTrustManagers(), null);
      return context.getSocketFactory();
    }

    SecuredCluster cluster() {
      return cluster;
    }

    /** Lists only broker 1, so that an instance has to discover the others. */
    @Override
    public String targetClusterYaml() {
      return "{ bootstrapServers: '%s', tls: { trust: { storeFile: '%s' } }, discovery: { propertiesFile: '%s' } }"
          .formatted(
              cluster.bootstrapServers().split(",", -1)[0],
              cluster.caCertificate(),
              discoveryProperties);
    }

    @Override
    public String gatewayTlsYaml() {
      return "tls: { key: { certificateFile: '%s', privateKeyFile: '%s' } }"
          .formatted(directory.resolve("gateway.crt"), directory.resolve("gateway.key"));
    }

    @Override
    public AuditConfig auditConfig(String bootstrapServers) {
      return AuditConfig.of(bootstrapServers)
          .withDirectBootstrapServers(cluster.kafka().bootstrapServers())
          .withClientConfigs(cluster.clientConfig(USER))
          .withSecurity(
              new ExternalClientCredentials(
                  cluster.caCertificate(),
                  directory.resolve("client.crt"),
                  directory.resolve("client.key"),
                  "PLAIN",
                  USER,
                  SecuredCluster.PASSWORD));
    }

    @Override
    public RawKafkaClient connect(int port) throws IOException {
      var socket = sockets.createSocket(ProxyDeployment.CLIENT_HOST, port);
      socket.setTcpNoDelay(true);
      return new RawKafkaClient(socket);
    }

    void authenticate(RawKafkaClient client) throws IOException {
      var _ =
          client.sendAndReceive(new SaslHandshakeRequestData().setMechanism("PLAIN"), (short) 1);
      var token = String.join("\0", "", USER, SecuredCluster.PASSWORD);
      var response =
          (SaslAuthenticateResponseData)
              client.sendAndReceive(
                  new SaslAuthenticateRequestData()
                      .setAuthBytes(token.getBytes(StandardCharsets.UTF_8)),
                  (short) 1);
      assertThat(Errors.forCode(response.errorCode())).isEqualTo(Errors.NONE);
    }
  }
}
