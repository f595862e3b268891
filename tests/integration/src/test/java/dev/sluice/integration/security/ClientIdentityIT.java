// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.security;

import static dev.sluice.integration.fixture.JavaClients.getResult;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.RawKafkaClient;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.protocol.Endpoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Checks whom the audit log of a proxy process names for each way to authenticate. */
@ExtendWith(TlsTestBroker.Extension.class)
@Tag("acceptance")
class ClientIdentityIT {

  private static final int MAX_CONNECTIONS = 20;

  private final int managementPort = FreePorts.allocateRange(5);
  private final int saslPort = managementPort + 1;
  private final int mutualTlsPort = managementPort + 3;

  @SuppressWarnings("NullAway.Init")
  private TlsTestBroker kafka;

  @SuppressWarnings("NullAway.Init")
  private SluiceProcess proxy;

  @TempDir private Path dir;

  @Test
  @Tag("tls")
  void shouldLogOnlyPrincipalsThatWereVerified(TlsTestBroker broker) throws Exception {
    checkPrincipals(broker);
  }

  @Test
  void shouldLogOnlyPrincipalsThatWereVerifiedOnKafka39() throws Exception {
    var config = LocalClusterConfig.combined(1).withClasspath(KafkaVersion.V3_9.classpath());
    try (var broker = TlsTestBroker.start(config)) {
      checkPrincipals(broker);
    }
  }

  private void checkPrincipals(TlsTestBroker broker) throws Exception {
    try (var process = SluiceProcess.start("proxy", "-c", writeConfig(broker).toString())) {
      kafka = broker;
      proxy = process;
      proxy.awaitOutput("serving");

      checkLoginAndReauthentication();
      checkDelegationToken();
      checkMutualTls();
      checkRejectedLogins();
      checkAnonymousFlood();
      assertThat(proxy.output())
          .doesNotContain(TlsTestBroker.PASSWORD, "a-wrong-one", "mallory", "Bearer", "\nFORGED");
    }
  }

  private void checkLoginAndReauthentication() throws Exception {
    var admins = new HashMap<String, Admin>();
    try {
      for (var mechanism : TlsTestBroker.MECHANISMS) {
        var admin = admin(saslPort, saslConfig(mechanism, TlsTestBroker.PASSWORD));
        admins.put(mechanism, admin);
        assertDeletionLogged(admin, "first-" + mechanism, identity(mechanism));
      }
      TlsTestBroker.awaitSessionExpiry();
      for (var entry : admins.entrySet()) {
        var admin = entry.getValue();
        assertDeletionLogged(admin, "second-" + entry.getKey(), identity(entry.getKey()));
        assertThat(admin.metrics().values())
            .filteredOn(
                metric -> metric.metricName().name().equals("successful-reauthentication-total"))
            .anyMatch(metric -> (double) metric.metricValue() > 0);
      }
    } finally {
      admins.values().forEach(Admin::close);
    }
  }

  private static String identity(String mechanism) {
    return "principal=\"User:alice\" mechanism=\"" + mechanism + "\"";
  }

  private void checkDelegationToken() throws Exception {
    try (var owner = admin(saslPort, saslConfig("PLAIN", TlsTestBroker.PASSWORD))) {
      var token = getResult(owner.createDelegationToken().delegationToken());
      var tokenId = token.tokenInfo().tokenId();
      var config = saslConfig("SCRAM-SHA-256", "");
      config.put(
          "sasl.jaas.config",
          "org.apache.kafka.common.security.scram.ScramLoginModule required tokenauth=true username=\"%s\" password=\"%s\";"
              .formatted(tokenId, token.hmacAsBase64String()));
      await("the broker knows the token")
          .atMost(JavaClients.TIMEOUT)
          .ignoreExceptionsInstanceOf(ExecutionException.class)
          .untilAsserted(
              () -> {
                try (var admin = admin(saslPort, config)) {
                  assertDeletionLogged(
                      admin,
                      "by-token",
                      "principal=\"UNKNOWN\" mechanism=\"SCRAM-SHA-256\" tokenId=\"" + tokenId);
                }
              });
      assertThat(proxy.output()).doesNotContain(token.hmacAsBase64String());
    }
  }

  private void checkMutualTls() throws Exception {
    var certificate = (X509Certificate) kafka.clientCertificate().chain().getFirst();
    var subject = certificate.getSubjectX500Principal().getName();
    try (var admin = admin(mutualTlsPort, kafka.mutualTlsClientConfig())) {
      assertDeletionLogged(admin, "by-certificate", "principal=\"User:" + subject + "\"");

      // A request with many names is split into records, and loses none.
      var names = new ArrayList<String>();
      for (int i = 0; i < 1_000; i++) {
        names.add("missing-topic-" + i + "x");
      }
      assertThat(admin.deleteTopics(names).all()).failsWithin(JavaClients.TIMEOUT);
      await()
          .atMost(JavaClients.TIMEOUT)
          .untilAsserted(
              () ->
                  assertThat(proxy.output())
                      .contains("part=\"2/3\"")
                      .contains(names.stream().map(name -> name + "=UNKNOWN_TOPIC").toList()));
    }
  }

  private void checkRejectedLogins() throws Exception {
    for (var mechanism : List.of("PLAIN", "SCRAM-SHA-256")) {
      try (var admin = admin(saslPort, saslConfig(mechanism, "a-wrong-one"))) {
        assertThatThrownBy(() -> getResult(admin.deleteTopics(List.of("mallory")).all()))
            .hasRootCauseInstanceOf(SaslAuthenticationException.class);
      }
    }
    var base64 = Base64.getUrlEncoder().withoutPadding();
    var expiredJwt =
        base64.encodeToString("{\"alg\":\"none\"}".getBytes(UTF_8))
            + "."
            + base64.encodeToString("{\"sub\":\"mallory\",\"exp\":1}".getBytes(UTF_8))
            + ".";
    // Both get a challenge with error code NONE, and then skip the rest of the exchange.
    var unfinished =
        Map.of(
            "SCRAM-SHA-256",
            "n,,n=alice,r=nonce",
            "OAUTHBEARER",
            "n,,\1auth=Bearer " + expiredJwt + "\1\1");
    for (var entry : unfinished.entrySet()) {
      try (var client = connect()) {
        client.sendAndReceive(
            new SaslHandshakeRequestData().setMechanism(entry.getKey()), (short) 1);
        var token =
            new SaslAuthenticateRequestData().setAuthBytes(entry.getValue().getBytes(UTF_8));
        var response = (SaslAuthenticateResponseData) client.sendAndReceive(token, (short) 2);
        assertThat(response.errorCode()).isZero();
        assertDeletionRefused(client);
      }
    }
    try (var client = connect()) {
      assertDeletionRefused(client);
    }
    proxy.awaitOutput("the client sent DeleteTopics without authenticating");
  }

  private static void assertDeletionRefused(RawKafkaClient client) {
    var request = new DeleteTopicsRequestData().setTopicNames(List.of("mallory"));
    assertThatThrownBy(() -> client.sendAndReceive(request, (short) 4))
        .isInstanceOf(IOException.class);
  }

  private void checkAnonymousFlood() throws Exception {
    var anonymous = new ArrayList<RawKafkaClient>();
    try {
      for (int i = 0; i < MAX_CONNECTIONS; i++) {
        anonymous.add(connect());
        anonymous.getLast().sendAndReceive(new ApiVersionsRequestData(), (short) 0);
      }
      try (var admin = admin(saslPort, saslConfig("PLAIN", TlsTestBroker.PASSWORD))) {
        assertDeletionLogged(admin, "during-flood", "principal=\"User:alice\"");
      }
      assertThat(proxy.output()).doesNotContain("limits.maxConnections");
    } finally {
      for (var client : anonymous) {
        client.close();
      }
    }
  }

  private void assertDeletionLogged(Admin admin, String topic, String identity) throws Exception {
    getResult(admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1))).all());
    getResult(admin.deleteTopics(List.of(topic)).all());
    await()
        .atMost(JavaClients.TIMEOUT)
        .untilAsserted(
            () ->
                assertThat(proxy.output().lines())
                    .filteredOn(
                        line -> line.contains("api=\"DeleteTopics\"") && line.contains(topic))
                    .hasSize(2)
                    .allMatch(line -> line.contains(identity))
                    .anyMatch(line -> line.matches(".*results=\"\\[" + topic + ".*=NONE]\"")));
  }

  private RawKafkaClient connect() throws IOException {
    return new RawKafkaClient(new Endpoint("127.0.0.1", saslPort));
  }

  private Map<String, String> saslConfig(String mechanism, String password) {
    var config = new HashMap<>(kafka.saslClientConfig(mechanism, password));
    config.put("security.protocol", "SASL_PLAINTEXT");
    return config;
  }

  private static Admin admin(int port, Map<String, String> security) {
    var config = new HashMap<String, Object>(security);
    config.put("bootstrap.servers", "127.0.0.1:" + port);
    config.put("client.id", "admin\nFORGED");
    return Admin.create(config);
  }

  private Path writeConfig(TlsTestBroker broker) throws IOException {

    broker.authority().root().writeCertificateChain(dir.resolve("ca.crt"));
    var certificate = broker.authority().issue("proxy", "ip:127.0.0.1");
    certificate.writeCertificateChain(dir.resolve("proxy.crt"));
    certificate.writePrivateKey(dir.resolve("proxy.key"));
    return Files.writeString(
        dir.resolve("proxy.yaml"),
        """
        management: { port: %d }
        filterDefinitions: [{ name: audit, type: AuditLog, timeout: 60s }]
        defaultFilters: [audit]
        virtualClusters:
          - name: sasl
            targetCluster: { bootstrapServers: "%s", tls: { trust: { storeFile: ca.crt } } }
            limits: { maxConnections: %d }
            gateways:
              - name: plain
                portIdentifiesNode:
                  bootstrapAddress: "127.0.0.1:%d"
                  nodeIdRanges: [{ name: brokers, start: 1, end: 1 }]
          - name: mutual
            targetCluster: { bootstrapServers: "%s" }
            gateways:
              - name: tls
                portIdentifiesNode:
                  bootstrapAddress: "127.0.0.1:%d"
                  nodeIdRanges: [{ name: brokers, start: 1, end: 1 }]
                tls:
                  key: { certificateFile: proxy.crt, privateKeyFile: proxy.key }
                  trust: { storeFile: ca.crt, trustOptions: { clientAuth: REQUIRED } }
        """
            .formatted(
                managementPort,
                broker.cluster().bootstrapServers(TlsTestBroker.REAUTH_LISTENER),
                MAX_CONNECTIONS,
                saslPort,
                broker.cluster().bootstrapServers(),
                mutualTlsPort));
  }
}
