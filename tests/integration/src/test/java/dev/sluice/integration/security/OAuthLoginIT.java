package dev.sluice.integration.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.ports.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.interfaces.RSAPublicKey;
import java.time.Instant;
import java.util.Base64;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Logs in with OAuth client credentials at a broker that verifies signed JWTs. It runs the built
 * distribution, because the test class path also has the brokers' libraries.
 */
@Tag("acceptance")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class OAuthLoginIT {

  private static final String OAUTH = "org.apache.kafka.common.security.oauthbearer.OAuthBearer";
  private static final String ALLOWED_URLS = "org.apache.kafka.sasl.oauthbearer.allowed.urls";
  private static final String LISTENER = "OAUTH";
  private static final String SECRET = "client-s3cret";

  private HttpServer provider;
  private LocalCluster kafka;

  @BeforeAll
  void start() throws Exception {
    var generator = KeyPairGenerator.getInstance("RSA");
    generator.initialize(2048);
    startProvider(generator.generateKeyPair(), generator.generateKeyPair().getPrivate());
    var prefix = "listener.name.oauth.";
    kafka =
        LocalCluster.start(
            LocalClusterConfig.combined(1)
                .withListener(LISTENER, "SASL_PLAINTEXT")
                .withProperty(prefix + "sasl.enabled.mechanisms", "OAUTHBEARER")
                .withProperty(
                    prefix + "oauthbearer.sasl.jaas.config", OAUTH + "LoginModule required;"));
    // The broker needs a JVM option to fetch the keys, and its argument file exists only now.
    try (var files = Files.find(kafka.dir(), 3, (path, _) -> path.endsWith("java.args"))) {
      var file = files.findFirst().orElseThrow();
      Files.writeString(
          file, "-D%s=%s\n%s".formatted(ALLOWED_URLS, url("/jwks"), Files.readString(file)));
    }
    var node = kafka.nodes().getFirst();
    node.updateProperties(
        Map.of(
            prefix + "oauthbearer.sasl.server.callback.handler.class",
            OAUTH + "ValidatorCallbackHandler",
            "sasl.oauthbearer.jwks.endpoint.url",
            url("/jwks"),
            "sasl.oauthbearer.expected.audience",
            "kafka",
            "sasl.oauthbearer.expected.issuer",
            "test"));
    node.restart();
    kafka.awaitReady(LocalCluster.START_TIMEOUT);
  }

  @AfterAll
  void stop() {
    provider.stop(0);
    if (kafka != null) {
      kafka.close();
    }
  }

  @Test
  void shouldDiscoverBrokersOnlyWithValidToken(@TempDir Path dir) throws Exception {
    int port = FreePorts.allocateRange(6);
    writeProperties(dir, "/forged");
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
            .formatted(port, kafka.bootstrapServers(LISTENER), port + 1);
    var file = Files.writeString(dir.resolve("proxy.yaml"), config);
    var ready = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/readyz/orders"));
    try (var proxy = SluiceProcess.start("proxy", "-c", file.toString());
        var http = HttpClient.newHttpClient()) {
      proxy.awaitAnyOutput("Cannot discover the brokers", "jose4j");
      assertThat(proxy.output()).contains("invalid_token");

      // Another token endpoint needs no restart.
      writeProperties(dir, "/token");
      Awaitility.await()
          .atMost(JavaClients.TIMEOUT)
          .ignoreExceptionsInstanceOf(IOException.class)
          .untilAsserted(
              () ->
                  assertThat(http.send(ready.build(), BodyHandlers.ofString()).body())
                      .contains("\"ready\":true"));
      assertThat(proxy.output()).doesNotContain(SECRET);
    }
  }

  @Test
  void shouldPlanRoll(@TempDir Path dir) throws Exception {
    try (var plan = plan(dir, Map.of())) {
      plan.awaitExit();
      assertThat(plan.output()).contains(kafka.clusterId()).doesNotContain(SECRET);
    }
  }

  @Test
  void shouldKeepAllowListOfOperator(@TempDir Path dir) throws Exception {
    try (var plan = plan(dir, Map.of("JAVA_OPTS", "-D" + ALLOWED_URLS + "=https://other"))) {
      assertThat(plan.awaitExit()).isNotZero();
      assertThat(plan.output()).contains(ALLOWED_URLS).doesNotContain(kafka.clusterId(), SECRET);
    }
  }

  private SluiceProcess plan(Path dir, Map<String, String> environment) throws IOException {
    return SluiceProcess.start(
        environment,
        "roll",
        "plan",
        "--bootstrap-server=SASL_PLAINTEXT://" + kafka.bootstrapServers(LISTENER),
        "--command-config=" + writeProperties(dir, "/token"),
        "--state-dir=" + dir);
  }

  private Path writeProperties(Path dir, String tokenPath) throws IOException {
    return Files.writeString(
        dir.resolve("client.properties"),
        """
        security.protocol=SASL_PLAINTEXT
        sasl.mechanism=OAUTHBEARER
        sasl.jaas.config=%1$sLoginModule required;
        sasl.login.callback.handler.class=%1$sLoginCallbackHandler
        sasl.oauthbearer.token.endpoint.url=%2$s
        sasl.oauthbearer.client.credentials.client.id=sluice
        sasl.oauthbearer.client.credentials.client.secret=%3$s
        """
            .formatted(OAUTH, url(tokenPath), SECRET));
  }

  private void startProvider(KeyPair keys, PrivateKey forgedKey) throws Exception {
    var key = (RSAPublicKey) keys.getPublic();
    var jwks =
        """
        {"keys": [{"kty": "RSA", "kid": "1", "n": "%s", "e": "%s"}]}"""
            .formatted(
                base64(key.getModulus().toByteArray()),
                base64(key.getPublicExponent().toByteArray()));
    provider = HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    Map.of("/jwks", jwks, "/token", token(keys.getPrivate()), "/forged", token(forgedKey))
        .forEach((path, body) -> provider.createContext(path, exchange -> respond(exchange, body)));
    provider.start();
  }

  private static String token(PrivateKey key) throws GeneralSecurityException {
    long now = Instant.now().getEpochSecond();
    var claims =
        """
        {"sub": "sluice", "aud": "kafka", "iss": "test", "iat": %d, "exp": %d}"""
            .formatted(now, now + 3_600);
    var content =
        base64("{\"alg\": \"RS256\", \"kid\": \"1\"}".getBytes(UTF_8))
            + "."
            + base64(claims.getBytes(UTF_8));
    var signature = Signature.getInstance("SHA256withRSA");
    signature.initSign(key);
    signature.update(content.getBytes(UTF_8));
    return "{\"access_token\": \"%s.%s\"}".formatted(content, base64(signature.sign()));
  }

  private static void respond(HttpExchange exchange, String body) throws IOException {
    try (exchange) {
      exchange.getRequestBody().readAllBytes();
      exchange.sendResponseHeaders(200, body.length());
      exchange.getResponseBody().write(body.getBytes(UTF_8));
    }
  }

  private static String base64(byte[] bytes) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }

  private String url(String path) {
    return "http://127.0.0.1:" + provider.getAddress().getPort() + path;
  }
}
