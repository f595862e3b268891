// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.security;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.OAuthBroker;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.ports.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Logs in with OAuth client credentials at a broker that verifies signed JWTs. It runs the built
 * distribution, because the test class path also has the brokers' libraries.
 */
@Tag("acceptance")
@ExtendWith(OAuthBroker.Extension.class)
class OAuthLoginIT {

  private final OAuthBroker oauth;

  OAuthLoginIT(OAuthBroker oauth) {
    this.oauth = oauth;
  }

  @Test
  void shouldDiscoverBrokersOnlyWithValidToken(@TempDir Path dir) throws Exception {
    int port = FreePorts.allocateRange(6);
    oauth.writeProperties(dir, "/forged");
    var config =
        """
        management: { port: %d }
        virtualClusters:
          - name: orders
            targetCluster:
              bootstrapServers: "%s"
              discovery: { propertiesFile: client.properties }
            gateways:
              - name: local
                portIdentifiesNode: { bootstrapAddress: "127.0.0.1:%d", nodePortCount: 4 }
        """
            .formatted(port, oauth.bootstrapServers(), port + 1);
    var file = Files.writeString(dir.resolve("proxy.yaml"), config);
    var ready = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/readyz/orders"));
    try (var proxy = SluiceProcess.start("proxy", "-c", file.toString());
        var http = HttpClient.newHttpClient()) {
      proxy.awaitAnyOutput("Cannot discover the brokers", "jose4j");
      assertThat(proxy.output()).contains("invalid_token");

      // Another token endpoint needs no restart.
      oauth.writeProperties(dir, "/token");
      Awaitility.await()
          .atMost(JavaClients.TIMEOUT)
          .ignoreExceptionsInstanceOf(IOException.class)
          .untilAsserted(
              () ->
                  assertThat(http.send(ready.build(), BodyHandlers.ofString()).body())
                      .contains("\"ready\":true"));
      assertThat(proxy.output()).doesNotContain(OAuthBroker.SECRET);
    }
  }

  @Test
  void shouldPlanRoll(@TempDir Path dir) throws Exception {
    try (var plan = plan(dir, Map.of())) {
      plan.awaitExit();
      assertThat(plan.output())
          .contains(oauth.kafka().clusterId())
          .doesNotContain(OAuthBroker.SECRET);
    }
  }

  @Test
  void shouldKeepAllowListOfOperator(@TempDir Path dir) throws Exception {
    try (var plan =
        plan(dir, Map.of("JAVA_OPTS", "-D" + OAuthBroker.ALLOWED_URLS + "=https://other"))) {
      assertThat(plan.awaitExit()).isNotZero();
      assertThat(plan.output())
          .contains(OAuthBroker.ALLOWED_URLS)
          .doesNotContain(oauth.kafka().clusterId(), OAuthBroker.SECRET);
    }
  }

  private SluiceProcess plan(Path dir, Map<String, String> environment) throws IOException {
    return SluiceProcess.start(
        environment,
        "roll",
        "plan",
        "--bootstrap-server=SASL_PLAINTEXT://" + oauth.bootstrapServers(),
        "--command-config=" + oauth.writeProperties(dir, "/token"),
        "--state-dir=" + dir);
  }
}
