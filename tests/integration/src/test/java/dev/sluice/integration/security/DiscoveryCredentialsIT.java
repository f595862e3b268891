package dev.sluice.integration.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.FreePorts;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs discovery against real brokers, with users that have no ACLs. */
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
  void shouldDiscoverBrokersWithEachMechanism() throws Exception {
    try (var cluster = startCluster()) {
      writeConfig(cluster);
      writeCredentials(cluster, scram(WRONG_PASSWORD));
      try (var proxy =
          SluiceProcess.start(
              Map.of("SLUICE_LOG_LEVEL", "DEBUG"),
              "proxy",
              "-c",
              directory.resolve("proxy.yaml").toString())) {
        proxy.awaitOutput("Cannot discover the brokers");
        awaitBody("/readyz", "orders cannot discover its brokers: authentication with");
        assertThat(command("status")).contains("orders: cannot discover the brokers");

        // Only sasl.* keys, so TLS comes from targetCluster.tls.
        writeCredentials(cluster, scram(SecuredCluster.PASSWORD));
        assertThat(command("reload")).contains("Reload applied");
        awaitBody("/readyz/orders", "\"ready\":true");
        for (int nodeId = 1; nodeId <= 3; nodeId++) {
          var config = new HashMap<String, Object>(cluster.controllerClientConfig("app"));
          var address = "127.0.0.1:" + (managementPort + 2 + nodeId);
          try (var admin = Admin.create(new JavaClients(address).config(config))) {
            assertThat(JavaClients.getResult(admin.describeCluster().nodes())).hasSize(3);
          }
        }
        assertThat(get("/metrics").body()).containsPattern("cause=\"rerouted\".*} 0.0");

        for (var credentials :
            List.of(
                cluster.clientConfig("restricted"),
                Map.of("sasl.mechanism", "OAUTHBEARER", "sasl.jaas.config", OAUTH_MODULE))) {
          writeCredentials(cluster, credentials);
          assertThat(command("reload")).contains("Reload applied");
          assertThat(command("status", "orders"))
              .contains("broker 3 at", "Configuration hash: ")
              .doesNotContain("cannot discover");
        }

        cluster.kafka().close();
        awaitBody("/api/v1/virtual-clusters/orders", "discoveryError");
        assertThat(get("/readyz").statusCode()).isEqualTo(200);
        assertThat(proxy.output()).doesNotContain(WRONG_PASSWORD, SecuredCluster.PASSWORD);
      }
    }
  }

  private SecuredCluster startCluster() throws Exception {
    var cluster =
        SecuredCluster.start(
            directory,
            _ -> KafkaVersion.V4_4,
            config ->
                config
                    .withProperty(
                        "listener.name.client.sasl.enabled.mechanisms",
                        "PLAIN,SCRAM-SHA-512,OAUTHBEARER")
                    .withProperty(
                        "listener.name.client.scram-sha-512.sasl.jaas.config", SCRAM_MODULE + ";")
                    .withProperty(
                        "listener.name.client.oauthbearer.sasl.jaas.config", OAUTH_MODULE));
    try {
      var user =
          new UserScramCredentialUpsertion(
              "discovery",
              new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096),
              SecuredCluster.PASSWORD);
      JavaClients.getResult(cluster.admin().alterUserScramCredentials(List.of(user)).all());
      cluster.awaitMetadataPropagation();
      return cluster;
    } catch (Throwable t) {
      cluster.close();
      throw t;
    }
  }

  private static Map<String, String> scram(String password) {
    return Map.of(
        "sasl.mechanism",
        "SCRAM-SHA-512",
        "sasl.jaas.config",
        SCRAM_MODULE + " username=\"discovery\" password=\"" + password + "\";");
  }

  private void writeCredentials(SecuredCluster cluster, Map<String, String> properties)
      throws IOException {
    Files.move(
        cluster.writeProperties(properties),
        directory.resolve("discovery.properties"),
        StandardCopyOption.REPLACE_EXISTING);
  }

  private void writeConfig(SecuredCluster cluster) throws IOException {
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
                cluster.bootstrapServers().replace("127.0.0.1", "localhost"),
                cluster.caCertificate(),
                managementPort + 1));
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
