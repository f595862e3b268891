// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.app.console.ExitStatus;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SharedSecuredClusters;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.ports.FreePorts;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Runs discovery against real brokers, with users that have no ACLs. */
@ExtendWith(SharedSecuredClusters.Extension.class)
@Tag("acceptance")
@Tag("tls")
class DiscoveryCredentialsIT {

  private static final String MODULES = "org.apache.kafka.common.security.";
  private static final String SCRAM_MODULE = MODULES + "scram.ScramLoginModule required";
  private static final String OAUTH_MODULE =
      MODULES + "oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub=\"a\";";
  private static final String WRONG_PASSWORD = "wrong-password";

  private final int managementPort = FreePorts.allocateRange(10);

  @TempDir private Path directory;

  @Test
  void shouldDiscoverBrokersWithEachMechanism(SharedSecuredClusters clusters) throws Exception {
    var cluster = clusters.get(KafkaVersion.V4_4);
    var user = cluster.newUser();
    addScramUser(cluster, user);
    writeCredentials(scram(user, WRONG_PASSWORD));
    try (var proxy = startProxy(cluster.bootstrapServers(), cluster.caCertificate())) {
      proxy.awaitOutput("Cannot discover the brokers");
      awaitBody("/readyz", "orders cannot discover its brokers: ");
      awaitBody("/readyz", "rejected the login in");
      try (var status =
          SluiceProcess.start("status", "--management-url", "http://127.0.0.1:" + managementPort)) {
        assertThat(status.awaitExit()).isEqualTo(ExitStatus.WARNING);
        assertThat(status.output()).contains("orders: cannot discover the brokers");
      }
      await()
          .atMost(JavaClients.TIMEOUT)
          .until(
              () ->
                  get("/metrics")
                      .body()
                      .contains("sluice_login_problems{virtual_cluster=\"orders\"} 1.0"));

      // Only sasl.* keys, so TLS comes from targetCluster.tls.
      writeCredentials(scram(user, SecuredCluster.PASSWORD));
      assertThat(command("reload")).contains("Reload applied");
      awaitBody("/readyz/orders", "\"ready\":true");
      for (int nodeId = 1; nodeId <= 3; nodeId++) {
        var config = new HashMap<String, Object>(cluster.controllerClientConfig(user));
        var address = "127.0.0.1:" + (managementPort + 2 + nodeId);
        try (var admin = Admin.create(new JavaClients(address).config(config))) {
          assertThat(JavaClients.getResult(admin.describeCluster().nodes())).hasSize(3);
        }
      }
      assertThat(get("/metrics").body()).containsPattern("cause=\"rerouted\".*} 0.0");

      for (var credentials :
          List.of(
              cluster.clientConfig(user),
              Map.of("sasl.mechanism", "OAUTHBEARER", "sasl.jaas.config", OAUTH_MODULE))) {
        writeCredentials(credentials);
        assertThat(command("reload")).contains("Reload applied");
        assertThat(command("status", "orders"))
            .contains("broker 3 at", "Configuration hash: ")
            .doesNotContain("cannot discover");
      }

      assertThat(proxy.output()).doesNotContain(WRONG_PASSWORD, SecuredCluster.PASSWORD);
    }
  }

  @Test
  void shouldStayReadyWhenDiscoveryFailsLater() throws Exception {
    try (var kafka = TlsTestBroker.start(LocalClusterConfig.combined(1))) {
      writeCredentials(kafka.saslClientConfig("PLAIN", TlsTestBroker.PASSWORD));
      var brokers = kafka.cluster().bootstrapServers(TlsTestBroker.SASL_LISTENER);
      try (var proxy = startProxy(brokers, kafka.caCertificate())) {
        awaitBody("/readyz/orders", "\"ready\":true");
        assertThat(get("/api/v1/virtual-clusters/orders").body()).doesNotContain("discoveryError");

        kafka.cluster().close();

        awaitBody("/api/v1/virtual-clusters/orders", "discoveryError");
        assertThat(get("/readyz").statusCode()).isEqualTo(200);
        assertThat(proxy.output()).doesNotContain(TlsTestBroker.PASSWORD);
      }
    }
  }

  private static void addScramUser(SecuredCluster cluster, String user) throws Exception {
    var credential =
        new UserScramCredentialUpsertion(
            user,
            new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096),
            SecuredCluster.PASSWORD);
    JavaClients.getResult(cluster.admin().alterUserScramCredentials(List.of(credential)).all());
    cluster.awaitMetadataPropagation();
  }

  private static Map<String, String> scram(String user, String password) {
    return Map.of(
        "sasl.mechanism",
        "SCRAM-SHA-512",
        "sasl.jaas.config",
        SCRAM_MODULE + " username=\"%s\" password=\"%s\";".formatted(user, password));
  }

  private void writeCredentials(Map<String, String> config) throws IOException {
    var properties = new Properties();
    properties.putAll(config);
    try (var out = Files.newOutputStream(directory.resolve("discovery.properties"))) {
      properties.store(out, null);
    }
  }

  private SluiceProcess startProxy(String brokers, Path caCertificate) throws IOException {
    var file =
        Files.writeString(
            directory.resolve("proxy.yaml"),
            """
        management: { port: %d, endpoints: { prometheus: {} } }
        reload: { watch: false }
        virtualClusters:
          - name: orders
            targetCluster:
              bootstrapServers: "%s"
              tls: { trust: { storeFile: '%s' } }
              discovery: { propertiesFile: discovery.properties }
            gateways:
              - name: local
                portIdentifiesNode: { bootstrapAddress: "127.0.0.1:%d", nodePortCount: 8 }
        """
                .formatted(
                    managementPort,
                    brokers.replace("127.0.0.1", "localhost"),
                    caCertificate,
                    managementPort + 1));
    return SluiceProcess.start(Map.of("SLUICE_LOG_LEVEL", "DEBUG"), "proxy", "-c", file.toString());
  }

  private String command(String... args) throws Exception {
    var all = new ArrayList<>(List.of(args));
    all.addAll(List.of("--management-url", "http://127.0.0.1:" + managementPort));
    return RollTestHarness.runSluice(all);
  }

  private void awaitBody(String path, String text) {
    await()
        .atMost(JavaClients.TIMEOUT)
        .ignoreException(ConnectException.class)
        .untilAsserted(() -> assertThat(get(path).body()).contains(text));
  }

  private HttpResponse<String> get(String path) throws Exception {
    try (var http = HttpClient.newHttpClient()) {
      var uri = URI.create("http://127.0.0.1:" + managementPort + path);
      return http.send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString());
    }
  }
}
