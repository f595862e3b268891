// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.login;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SharedSecuredClusters;
import dev.sluice.localcluster.ports.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Logs in with client certificates, which the brokers' ACLs tell apart. */
@ExtendWith(SharedSecuredClusters.Extension.class)
@Tag("acceptance")
class CertificateLoginIT {

  private static final String STORE_PASSWORD = "store-s3cret";

  @TempDir private Path directory;

  @Test
  void shouldPresentCertificateOfEachClientsLogin(SharedSecuredClusters clusters) throws Exception {
    var cluster = clusters.get(KafkaVersion.V4_4);
    var aliceTopic = createLogin(cluster, "alice");
    var billingTopic = createLogin(cluster, "billing");
    var own = cluster.authority().issue("proxy-without-acls");
    own.writeCertificateChain(directory.resolve("proxy.crt"));
    own.writePrivateKey(directory.resolve("proxy.key"));
    int mtlsPort = FreePorts.allocateRange(4);
    try (var proxy = new LoginProxy(directory, "alice")) {
      proxy.configure(
          LoginProxy.USERS_FILE,
          LoginProxy.target(cluster, SharedSecuredClusters.MTLS_LISTENER)
              .replace(
                  "trust:",
                  "key: { certificateFile: proxy.crt, privateKeyFile: proxy.key }, trust:"),
          "{ users: [alice], propertiesFile: alice.properties },"
              + " { certificates: ['CN=billing'], propertiesFile: billing.properties }");
      proxy.addGateway(
          """
          - name: mtls
            portIdentifiesNode: %s
            tls:
              key: { certificateFile: gateway.crt, privateKeyFile: gateway.key }
              trust: { storeFile: ca.crt, trustOptions: { clientAuth: REQUIRED } }
          """
              .formatted(LoginProxy.ports(mtlsPort)));
      proxy.start();
      var keyStore =
          proxy
              .authority()
              .issue("billing")
              .writeKeyStore(directory.resolve("client.p12"), "PKCS12", STORE_PASSWORD);
      var billing = proxy.clientConfig("unused");
      billing.put("security.protocol", "SSL");
      billing.put("ssl.keystore.location", keyStore.toString());
      billing.put("ssl.keystore.password", STORE_PASSWORD);

      assertAccess(proxy.bootstrap().port(), proxy.clientConfig("alice"), aliceTopic, billingTopic);
      assertAccess(mtlsPort, billing, billingTopic, aliceTopic);
      proxy.assertNoSecretShown(STORE_PASSWORD);
    }
  }

  /** Returns a topic that only this login may write to. */
  private String createLogin(SecuredCluster cluster, String client) throws Exception {
    var name = "certificate-for-" + client;
    var keyStore =
        cluster
            .authority()
            .issue(name)
            .writeKeyStore(directory.resolve(client + ".p12"), "PKCS12", STORE_PASSWORD);
    Files.write(
        directory.resolve(client + ".properties"),
        List.of(
            "security.protocol=SSL",
            "ssl.keystore.location=" + keyStore,
            "ssl.keystore.password=" + STORE_PASSWORD));
    cluster.createTopic(name);
    cluster.allow("CN=" + name, SecuredCluster.topic(name), AclOperation.WRITE);
    return name;
  }

  private static void assertAccess(
      int port, Map<String, String> config, String allowed, String denied) throws Exception {
    try (var producer = new JavaClients("127.0.0.1:" + port).producer(Map.copyOf(config))) {
      JavaClients.produce(producer, allowed, 30);
      assertThatThrownBy(() -> JavaClients.produce(producer, denied, 1))
          .hasCauseInstanceOf(TopicAuthorizationException.class);
    }
  }
}
