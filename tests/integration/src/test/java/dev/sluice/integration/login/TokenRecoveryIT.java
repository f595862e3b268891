// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.login;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.OAuthBroker;
import dev.sluice.integration.fixture.RawKafkaClient;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.ports.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** The proxy's OAuth logins recover without a command, and the roller says why its login fails. */
@ExtendWith(OAuthBroker.Extension.class)
@Tag("acceptance")
@Order(1)
class TokenRecoveryIT {

  private static final Duration LIFETIME = Duration.ofSeconds(30);
  private static final Duration OUTAGE = Duration.ofMinutes(2);

  private final OAuthBroker oauth;
  private final int managementPort = FreePorts.allocateRange(9);
  private HttpServer provider;
  private volatile boolean hangs;
  @TempDir private Path directory;

  TokenRecoveryIT(OAuthBroker oauth) {
    this.oauth = oauth;
  }

  @BeforeEach
  void startProvider() throws IOException {
    provider = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    provider.createContext("/steady", this::issueToken);
    provider.createContext(
        "/hanging",
        exchange -> {
          if (!hangs) {
            issueToken(exchange);
          }
        });
    provider.createContext(
        "/refusing",
        exchange ->
            respond(
                exchange,
                401,
                "{\"error\": \"invalid_client\", \"error_description\": \"%s has expired\"}"
                    .formatted(OAuthBroker.SECRET)));
    provider.start();
  }

  @AfterEach
  void stopProvider() {
    provider.stop(0);
  }

  @Test
  void shouldServeOtherVirtualClusterWhileProviderHangs() throws Exception {
    try (var proxy = startProxy(url("/hanging"), url("/steady"))) {
      assertServed(0);
      hangs = true;

      await()
          .during(OUTAGE)
          .atMost(OUTAGE.plus(SluiceProcess.TIMEOUT))
          .pollInterval(Duration.ofSeconds(1))
          .failFast(() -> assertServed(1))
          .until(() -> true);
      proxy.awaitOutput("the identity provider has issued no token or ticket");
      assertThat(proxy.output()).contains("timed out").doesNotContain("rejected the login");

      hangs = false;
      awaitServed(0);
    }
  }

  @Test
  void shouldReplaceTokensThatBrokerRejects() throws Exception {
    var expired = directory.resolve("expired.jwt");
    var foreign = directory.resolve("foreign.jwt");
    Files.writeString(expired, oauth.token("a", OAuthBroker.AUDIENCE, Duration.ofMinutes(-10)));
    Files.writeString(foreign, oauth.token("b", "other-audience", Duration.ofDays(1)));
    try (var proxy = startProxy("file:" + expired, "file:" + foreign)) {
      proxy.awaitOutput("rejected the login in " + directory.resolve("login-0.properties"));
      proxy.awaitOutput("rejected the login in " + directory.resolve("login-1.properties"));

      Files.writeString(expired, oauth.issuedToken());
      Files.writeString(foreign, oauth.issuedToken());

      awaitServed(0);
      awaitServed(1);
    }
  }

  @Test
  void shouldQuoteTokenEndpointInRoller() throws Exception {
    try (var plan =
        SluiceProcess.start(
            "roll",
            "plan",
            "--bootstrap-server=" + oauth.bootstrapServers(),
            "--command-config=" + writeLogin("roller", url("/refusing")),
            "--state-dir=" + directory)) {
      assertThat(plan.awaitExit()).isOne();
      assertThat(plan.output())
          .contains("Sluice's login for the brokers", "401", "invalid_client", "has expired")
          .doesNotContain(OAuthBroker.SECRET, "\tat ");
    }
  }

  /** Starts a virtual cluster for each token URL, which gives its login to every client. */
  private SluiceProcess startProxy(String... tokenUrls) throws IOException {
    var config = new StringBuilder("management: { port: " + managementPort + " }\n");
    config.append("virtualClusters:\n");
    for (int i = 0; i < tokenUrls.length; i++) {
      config.append(
          """
            - name: cluster-%d
              targetCluster:
                bootstrapServers: "%s"
                logins: [ { anonymous: true, propertiesFile: "%s" } ]
              gateways: [ { name: local, portIdentifiesNode: %s } ]
          """
              .formatted(
                  i,
                  oauth.bootstrapServers(),
                  writeLogin("login-" + i, tokenUrls[i]),
                  LoginProxy.ports(port(i))));
    }
    var file = Files.writeString(directory.resolve("proxy.yaml"), config);
    var proxy = SluiceProcess.start("proxy", "-c", file.toString());
    proxy.awaitOutput("management");
    return proxy;
  }

  private Path writeLogin(String name, String tokenUrl) throws IOException {
    var template = Files.readString(oauth.writeProperties(directory, "/token"));
    return Files.writeString(
        directory.resolve(name + ".properties"), template.replace(oauth.url("/token"), tokenUrl));
  }

  private int port(int virtualCluster) {
    return managementPort + 1 + 4 * virtualCluster;
  }

  /** Uses a new connection, and does not retry. */
  private void assertServed(int virtualCluster) throws IOException {
    try (var client =
        new RawKafkaClient(new Socket(InetAddress.getLoopbackAddress(), port(virtualCluster)))) {
      LoginProxy.assertServed(client);
    }
  }

  private void awaitServed(int virtualCluster) {
    await()
        .atMost(JavaClients.TIMEOUT)
        .ignoreExceptions()
        .untilAsserted(() -> assertServed(virtualCluster));
  }

  private String url(String path) {
    return "http://127.0.0.1:" + provider.getAddress().getPort() + path;
  }

  private void issueToken(HttpExchange exchange) throws IOException {
    try {
      var token = oauth.token("sluice", OAuthBroker.AUDIENCE, LIFETIME);
      respond(exchange, 200, "{\"access_token\": \"" + token + "\"}");
    } catch (GeneralSecurityException e) {
      throw new IOException(e);
    }
  }

  private static void respond(HttpExchange exchange, int status, String body) throws IOException {
    try (exchange) {
      exchange.getRequestBody().readAllBytes();
      exchange.sendResponseHeaders(status, body.length());
      exchange.getResponseBody().write(body.getBytes(UTF_8));
    }
  }
}
