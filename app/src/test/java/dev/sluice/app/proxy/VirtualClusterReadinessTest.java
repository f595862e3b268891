// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.app.LoopbackPorts;
import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.proxy.config.ProxyConfigLoader;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import dev.sluice.app.proxy.config.TlsConfigValidator;
import dev.sluice.app.proxy.reload.ReloadableConfigFile;
import dev.sluice.proxy.runtime.cluster.RestartMode;
import dev.sluice.proxy.runtime.tls.FileReference;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests {@code /readyz/NAME}, and discovery credentials and the configuration hash through the API.
 */
@Tag("integration")
class VirtualClusterReadinessTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String TOKEN = "management-token";
  private static final String UNREACHABLE = "bootstrapServers: '127.0.0.1:1'";
  private static final String CREDENTIALS = ", discovery: { propertiesFile: discovery.properties }";
  private static final String PROPERTIES =
      """
      sasl.mechanism=PLAIN
      sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="a" password="b";
      """;

  private final HttpClient http = HttpClient.newHttpClient();
  private final int firstPort = LoopbackPorts.consecutive(4);
  private final ProxyConfigLoader loader =
      new ProxyConfigLoader(ConfigSchema.loadProxy(), _ -> Optional.empty());

  @TempDir private Path directory;

  @SuppressWarnings("NullAway.Init") // Each test starts its own.
  private ProxyServer server;

  @AfterEach
  void tearDown() throws Exception {
    server.proxy().stop("test finished");
    assertThat(server.awaitShutdown()).isPresent();
    server.close();
    http.close();
  }

  @Test
  void shouldReportEachVirtualClusterWithoutRevealingNames() throws Exception {
    start(UNREACHABLE, UNREACHABLE + CREDENTIALS);
    awaitBody("/readyz/c0", "\"ready\":true");
    awaitBody("/readyz/c1", "c1 cannot discover its brokers: 127.0.0.1:1: connection refused.");

    assertThat(get("/readyz").statusCode()).isEqualTo(503);
    assertThat(get("/api/v1/virtual-clusters/c1").body()).contains("discoveryError");
    for (var method : List.of("GET", "HEAD", "OPTIONS")) {
      assertThat(anonymous(method, "/readyz/c0").statusCode()).isEqualTo(200);
      var unready = anonymous(method, "/readyz/c1");
      var unknown = anonymous(method, "/readyz/other");
      assertThat(unready.statusCode()).isEqualTo(unknown.statusCode()).isEqualTo(503);
      assertThat(unready.body()).isEqualTo(unknown.body()).doesNotContain("reasons");
    }
    assertThat(anonymous("POST", "/readyz/c0").statusCode()).isEqualTo(401);
    assertThat(anonymous("GET", "/readyz/../api/v1/virtual-clusters").statusCode()).isEqualTo(401);
  }

  @Test
  void shouldStayReadyThroughRestartsButNotAfterDrainOrShutdown() throws Exception {
    start(UNREACHABLE, UNREACHABLE);
    awaitBody("/readyz", "\"ready\":true");

    for (var mode : RestartMode.values()) {
      var restart = server.proxy().restart("c0", mode).orElseThrow().toCompletableFuture();
      do {
        assertThat(get("/readyz/c0").statusCode()).isEqualTo(200);
      } while (!restart.isDone());
    }
    post("/api/v1/virtual-clusters/c1/drain", "");
    assertThat(get("/readyz/c1").statusCode()).isEqualTo(503);
    assertThat(get("/readyz").statusCode()).isEqualTo(200);

    server.proxy().stop("test");
    awaitBody("/readyz/c0", "The proxy is shutting down.");
  }

  @Test
  void shouldNotBeReadyUntilFirstAttemptWithoutCredentialsHasFinished() throws Exception {
    try (var hung = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
      start("bootstrapServers: '127.0.0.1:%d'".formatted(hung.getLocalPort()));
      awaitBody("/readyz", "c0 is discovering its brokers.");
    }
    awaitBody("/readyz", "\"ready\":true");
  }

  @Test
  void shouldKeepProxyReadyIfReloadAddsClusterThatCannotDiscover() throws Exception {
    start(UNREACHABLE);
    awaitBody("/readyz", "\"ready\":true");
    Files.writeString(configFile(), yaml(UNREACHABLE, UNREACHABLE + CREDENTIALS));

    assertThat(post("/api/v1/reload", "").statusCode()).isEqualTo(200);

    awaitBody("/readyz/c1", "cannot discover its brokers");
    assertThat(get("/readyz").statusCode()).isEqualTo(200);
  }

  @Test
  void shouldAllowPostedConfigOnlyTheCredentialsAndServersOfTheFile() throws Exception {
    var target = UNREACHABLE + CREDENTIALS;
    start(target);
    awaitBody("/readyz", "cannot discover its brokers");
    Files.writeString(directory.resolve("other.properties"), PROPERTIES);

    for (var forbidden :
        List.of(
            target.replace("discovery.properties", "other.properties"),
            target.replace("127.0.0.1:1", "127.0.0.1:1,127.0.0.1:2"),
            target + ", tls: { trust: { insecure: true } }")) {
      assertThat(post("/api/v1/reload?dryRun=true", yaml(forbidden)).body())
          .contains("may use discovery.propertiesFile only");
    }
    assertThat(post("/api/v1/reload?dryRun=true", yaml(target, target)).statusCode())
        .isEqualTo(200);
  }

  @Test
  void shouldValidateAndWatchPropertiesFile() throws Exception {
    start(UNREACHABLE + CREDENTIALS);
    awaitBody("/readyz", "cannot discover its brokers");

    Files.delete(directory.resolve("discovery.properties"));

    assertThat(TlsConfigValidator.validate(((Accepted) loader.load(configFile())).config()))
        .singleElement()
        .asString()
        .endsWith("discovery.properties does not exist.");
    Files.writeString(directory.resolve("discovery.properties"), "sasl.jaas.config=broken");
    awaitBody("/api/v1/reloads/last", "has no valid sasl.jaas.config");
    assertThat(get("/api/v1/virtual-clusters/c0").body()).contains("\"state\":\"serving\"");
  }

  @Test
  void shouldPublishHashOfRunningConfigurationOnly() throws Exception {
    start(UNREACHABLE);
    awaitBody("/readyz", "\"ready\":true");
    long initial = configHash();

    var changed = yaml(UNREACHABLE + ", clusterId: pinned");
    var broken = yaml(UNREACHABLE + ", tls: { trust: { storeFile: missing.pem } }");
    assertThat(reloadWith(broken)).isEqualTo(409);
    assertThat(configHash()).isEqualTo(initial).isPositive();
    assertThat(reloadWith(changed)).isEqualTo(200);
    assertThat(configHash()).isNotEqualTo(initial).isPositive();

    post("/api/v1/virtual-clusters/c0/drain", "");
    awaitBody("/metrics", "config_hash{virtual_cluster=\"c0\"} 0.0");
    assertThat(configHash()).isZero();
  }

  /** Returns the hash from the API, after checking that the metric has the same value. */
  private long configHash() throws Exception {
    var status = new ObjectMapper().readTree(get("/api/v1/virtual-clusters/c0").body());
    var sample = Pattern.compile("config_hash\\{.*} (.*)").matcher(get("/metrics").body());
    assertThat(sample.find()).isTrue();
    long hash = status.path("configHash").asLong();
    assertThat((long) Double.parseDouble(sample.group(1))).isEqualTo(hash);
    return hash;
  }

  private int reloadWith(String yaml) throws Exception {
    Files.writeString(configFile(), "reload: { watch: false }\n" + yaml);
    return post("/api/v1/reload", "").statusCode();
  }

  private Path configFile() {
    return directory.resolve("proxy.yaml");
  }

  /** Returns a configuration with a virtual cluster for each target, named c0, c1 and so on. */
  private String yaml(String... targets) {
    var yaml = new StringBuilder("management: { port: 0, tokenFile: token }\nvirtualClusters:\n");
    for (int i = 0; i < targets.length; i++) {
      yaml.append(
          """
            - name: c%d
              targetCluster: { %s }
              gateways: [ { name: local, portIdentifiesNode: { bootstrapAddress: "localhost:%d", bindAddress: 127.0.0.1, nodePortCount: 1 } } ]
          """
              .formatted(i, targets[i], firstPort + 2 * i));
    }
    return yaml.toString();
  }

  private void start(String... targets) throws IOException {
    Files.writeString(directory.resolve("token"), TOKEN);
    Files.writeString(directory.resolve("discovery.properties"), PROPERTIES);
    Files.writeString(configFile(), yaml(targets));
    var config = ((Accepted) loader.load(configFile())).config();
    var digests = new TreeMap<>(Map.of(configFile(), FileReference.digestOf(configFile())));
    server = ProxyServer.start(config, new ReloadableConfigFile(loader, configFile(), digests));
  }

  private void awaitBody(String path, String text) {
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(20))
        .untilAsserted(() -> assertThat(get(path).body()).contains(text));
  }

  private HttpResponse<String> get(String path) throws Exception {
    return send(request(path).header("Authorization", "Bearer " + TOKEN));
  }

  private HttpResponse<String> post(String path, String body) throws Exception {
    return send(
        request(path)
            .header("Authorization", "Bearer " + TOKEN)
            .POST(BodyPublishers.ofString(body)));
  }

  private HttpResponse<String> anonymous(String method, String path) throws Exception {
    return send(request(path).method(method, BodyPublishers.noBody()));
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.managementPort() + path));
  }

  private HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
    return http.send(request.build(), BodyHandlers.ofString());
  }
}
