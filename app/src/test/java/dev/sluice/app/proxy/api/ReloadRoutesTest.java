// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.app.LoopbackPorts;
import dev.sluice.app.OpenApiValidator;
import dev.sluice.app.TestReloaders;
import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.proxy.config.ProxyConfigLoader;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import dev.sluice.app.proxy.reload.ConfigReloader;
import dev.sluice.app.proxy.reload.ReloadMetrics;
import dev.sluice.app.proxy.reload.ReloadableConfigFile;
import dev.sluice.proxy.runtime.Proxy;
import dev.sluice.proxy.runtime.ProxyOperations;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests reloads through the management API. No Kafka cluster is needed. */
class ReloadRoutesTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final ObjectMapper mapper = new ObjectMapper();
  private final HttpClient http = HttpClient.newHttpClient();

  @TempDir private Path directory;
  private Path file;
  private int basePort;
  private Proxy proxy;
  private ManagementServer server;

  @BeforeEach
  void setUp() throws IOException {
    basePort = LoopbackPorts.consecutive(6);
    Files.writeString(directory.resolve("token"), "test-token");
    file =
        writeConfig(cluster("orders", basePort, "10s") + cluster("payments", basePort + 2, "10s"));
    var loader = new ProxyConfigLoader(ConfigSchema.loadProxy(), _ -> Optional.empty());
    var config = ((Accepted) loader.load(file)).config();
    proxy = ProxyOperations.start(config.proxy(), registry);
    var configFile = new ReloadableConfigFile(loader, Optional.of(file));
    var reloader =
        new ConfigReloader(
            proxy, configFile, config, Clock.systemUTC(), TestReloaders.NO_MANAGEMENT_TLS);
    reloader.addListener(new ReloadMetrics(registry, reloader)::onReloadCompleted);
    server =
        ManagementServer.start(
            ManagementConnector.create(config.management()),
            Duration.ofSeconds(15),
            proxy,
            reloader,
            registry::scrape);
    await("both virtual clusters are serving")
        .atMost(TIMEOUT)
        .until(() -> states().equals("serving serving"));
  }

  @AfterEach
  void tearDown() throws Exception {
    server.close();
    proxy.stop("test finished").toCompletableFuture().get(60, TimeUnit.SECONDS);
    http.close();
  }

  @Test
  void shouldChangeNothingWhenFileIsUnchanged() throws Exception {
    assertThat(json(post("")).at("/outcome").asText()).isEqualTo("unchanged");
    assertThat(generation("orders")).isEqualTo(1);
  }

  @Test
  void shouldReloadOnlyChangedCluster() throws Exception {
    writeConfig(cluster("orders", basePort, "7s") + cluster("payments", basePort + 2, "10s"));
    var result = json(post(""));

    assertThat(result.at("/outcome").asText()).isEqualTo("applied");
    assertThat(result.at("/virtualClusters/0/name").asText()).isEqualTo("orders");
    assertThat(result.at("/virtualClusters/0/changedSections/0").asText())
        .isEqualTo("drainTimeout");
    assertThat(result.at("/virtualClusters/0/message").asText()).isEqualTo("Changed drainTimeout.");
    assertThat(result.at("/virtualClusters/1/change").asText()).isEqualTo("unchanged");
    assertThat(generation("orders")).isEqualTo(2);
    assertThat(generation("payments")).isEqualTo(1);
    assertThat(json(get("/api/v1/reloads/last"))).isEqualTo(result);
  }

  @Test
  void shouldReturnPlanWithoutApplyingItOnDryRun() throws Exception {
    writeConfig(cluster("orders", basePort, "7s") + cluster("refunds", basePort + 4, "10s"));
    var result = json(post("?dryRun=true"));

    assertThat(result.at("/outcome").asText()).isEqualTo("planned");
    assertThat(result.at("/virtualClusters/0/message").asText()).isEqualTo("Changed drainTimeout.");
    assertThat(result.findValues("impact")).hasSize(2);
    assertThat(result.findValuesAsText("change")).containsExactly("changed", "removed", "added");
    assertThat(states()).isEqualTo("serving serving");
    assertThat(generation("orders")).isEqualTo(1);
    assertThat(get("/api/v1/reloads/last").statusCode()).isEqualTo(404);
  }

  @Test
  void shouldShowRunningConfigInsteadOfFileAfterPartialReload() throws Exception {
    try (var _ = LoopbackPorts.occupy(basePort + 4)) {
      writeConfig(cluster("orders", basePort, "7s") + cluster("payments", basePort + 4, "8s"));
      post("");
    }

    assertThat(runningConfig("orders")).contains("drainTimeout: 7s").doesNotContain("payments");
    assertThat(runningConfig("payments")).contains("drainTimeout: 10s", ":" + (basePort + 2));
    assertThat(get("/api/v1/virtual-clusters/refunds/config").statusCode()).isEqualTo(404);
  }

  @Test
  void shouldKeepTrafficHistoryOfRemainingClustersAcrossReload() throws Exception {
    var path = "/api/v1/virtual-clusters/orders/traffic";
    try (var _ = new Socket(InetAddress.getLoopbackAddress(), basePort)) {
      await()
          .atMost(TIMEOUT)
          .until(
              () -> {
                server.sampleTraffic();
                return json(get(path)).at("/connections").toString().endsWith(",1]");
              });
    }
    var before = json(get(path));

    writeConfig(cluster("orders", basePort, "7s") + cluster("refunds", basePort + 4, "10s"));
    post("");
    server.sampleTraffic();

    var after = json(get(path));
    assertThat(after.at("/intervalMs").asInt()).isEqualTo(5_000);
    for (var series : List.of("timestamps", "requestsPerSecond", "latencyP99Ms", "connections")) {
      assertThat(after.get(series))
          .hasSameSizeAs(after.get("timestamps"))
          .hasSizeGreaterThan(before.get(series).size())
          .containsSequence(before.get(series));
    }
    assertThat(json(get("/api/v1/traffic")).findValuesAsText("name"))
        .containsExactly("orders", "refunds");
    assertThat(get("/api/v1/virtual-clusters/payments/traffic").statusCode()).isEqualTo(404);
  }

  @Test
  void shouldNumberReloadsExceptDryRuns() throws Exception {
    post("?dryRun=true");
    var first = json(post(""));
    post("");

    assertThat(first.at("/number").asLong()).isEqualTo(1);
    assertThat(json(get("/api/v1/reloads/1"))).isEqualTo(first);
    assertThat(json(get("/api/v1/reloads/last")).at("/number").asLong()).isEqualTo(2);
    assertThat(get("/api/v1/reloads/3").statusCode()).isEqualTo(404);
    assertThat(get("/api/v1/reloads/first").statusCode()).isEqualTo(404);
  }

  @Test
  void shouldRejectMisspelledDryRunParameter() throws Exception {
    writeConfig(cluster("orders", basePort, "7s"));
    var response = post("?dryrun=true");

    assertThat(response.statusCode()).isEqualTo(400);
    assertThat(response.body()).contains("dryRun", "'dryrun'");
    assertThat(generation("orders")).isEqualTo(1);
  }

  @Test
  void shouldAddAndRemoveClusters() throws Exception {
    writeConfig(cluster("orders", basePort, "10s") + cluster("refunds", basePort + 4, "10s"));

    assertThat(json(post("")).at("/outcome").asText()).isEqualTo("applied");
    assertThat(proxy.lifecycles())
        .extracting(snapshot -> snapshot.name())
        .containsExactly("orders", "refunds");
    assertThat(states()).isEqualTo("serving serving");
  }

  @Test
  void shouldReusePortsAndWarnWhenClusterIsRenamed() throws Exception {
    writeConfig(
        cluster("bestellungen", basePort, "10s") + cluster("payments", basePort + 2, "10s"));
    var result = json(post(""));

    assertThat(result.at("/outcome").asText()).isEqualTo("applied");
    assertThat(result.at("/warnings/0").asText()).contains("bestellungen", "orders");
    assertThat(states()).isEqualTo("serving serving");
  }

  @Test
  void shouldRejectInvalidConfigWithErrorPositions() throws Exception {
    writeConfig(cluster("orders", basePort, "soon") + cluster("orders", basePort, "10s"));
    var response = post("");

    assertThat(response.statusCode()).isEqualTo(422);
    assertThat(response.headers().firstValue("content-type")).contains("application/problem+json");
    var issues = json(response).at("/issues");
    assertThat(issues.size()).isGreaterThan(2);
    assertThat(issues.at("/0/line").asInt()).isEqualTo(4);
    assertThat(issues.at("/0/path").asText()).isEqualTo("virtualClusters[0].drainTimeout");
    assertThat(generation("orders")).isEqualTo(1);
  }

  @Test
  void shouldRejectChangeToNonReloadableSetting() throws Exception {
    Files.writeString(
        file, Files.readString(file).replace("management: { port: 0", "management: { port: 9999"));
    var response = post("");

    assertThat(response.statusCode()).isEqualTo(422);
    assertThat(json(response).at("/detail").asText()).contains("management.port");
  }

  @Test
  void shouldKeepPreviousGenerationUntilNewPortIsFree() throws Exception {
    try (var _ = LoopbackPorts.occupy(basePort + 4)) {
      writeConfig(
          cluster("orders", basePort + 4, "10s") + cluster("payments", basePort + 2, "10s"));
      var response = post("");
      assertThat(response.statusCode()).isEqualTo(409);
      assertThat(response.headers().firstValue("content-type"))
          .contains("application/problem+json");
      var result = json(response);
      assertThat(result.at("/outcome").asText()).isEqualTo("failed");
      assertThat(result.at("/detail").asText())
          .contains("failed for these virtual clusters: orders.");
      assertThat(result.at("/virtualClusters/0/outcome").asText()).isEqualTo("failed");
      assertThat(result.at("/virtualClusters/0/message").asText()).contains("" + (basePort + 4));
      assertThat(states()).isEqualTo("serving serving");
      assertThat(generation("orders")).isEqualTo(1);
    }
    var result = json(post(""));
    assertThat(result.at("/outcome").asText()).isEqualTo("applied");
    assertThat(result.at("/virtualClusters/0/message").asText())
        .contains("reconnect because gateways changed");
  }

  @Test
  void shouldKeepRunningWhenAddedClusterFails() throws Exception {
    try (ServerSocket _ = LoopbackPorts.occupy(basePort + 4)) {
      writeConfig(
          cluster("orders", basePort, "10s")
              + cluster("payments", basePort + 2, "10s")
              + cluster("refunds", basePort + 4, "10s"));
      var result = json(post(""));

      assertThat(result.at("/virtualClusters/2/message").asText()).startsWith("Not added: ");
      assertThat(states()).isEqualTo("serving serving");
      assertThat(proxy.isStopping()).isFalse();
    }
  }

  @Test
  void shouldAcceptPostedConfigOnlyForDryRun() throws Exception {
    var body = yaml(cluster("orders", basePort, "7s") + cluster("payments", basePort + 2, "10s"));

    assertThat(post("", body).statusCode()).isEqualTo(400);
    assertThat(json(post("?dryRun=true", body)).at("/source").asText()).isEqualTo("request body");

    assertThat(configSource().at("/source").asText()).isEqualTo(file.toString());
    assertThat(generation("orders")).isEqualTo(1);
  }

  @Test
  void shouldChangeOnlyClustersThatUseChangedDefinition() throws Exception {
    assertThat(
            json(post("?dryRun=true", configWithDefinition("127.0.0.1:1")))
                .findValuesAsText("change"))
        .containsOnly("unchanged");
    var plan = json(post("?dryRun=true", configWithDefinition("127.0.0.1:2")));

    assertThat(plan.findValuesAsText("change")).containsExactly("changed", "unchanged");
    assertThat(plan.at("/virtualClusters/0/changedSections/0").asText())
        .isEqualTo("upstream addresses");
  }

  private String configWithDefinition(String servers) {
    var orders =
        cluster("orders", basePort, "10s")
            .replace(
                "targetCluster: { bootstrapServers: \"127.0.0.1:1\" }",
                "target: { cluster: east }");
    return yaml(orders + cluster("payments", basePort + 2, "10s"))
        + "clusterDefinitions: [ { name: east, bootstrapServers: \"%s\" } ]\n".formatted(servers);
  }

  @Test
  void shouldRejectCrossOriginReload() throws Exception {
    var request =
        request("/api/v1/reload")
            .header("Origin", "https://evil.example")
            .POST(BodyPublishers.noBody())
            .build();

    assertThat(http.send(request, BodyHandlers.ofString()).statusCode()).isEqualTo(403);
  }

  @Test
  void shouldRejectUnsupportedBodyFormats() throws Exception {
    for (var header : Map.of("Content-Type", "image/png", "Content-Encoding", "gzip").entrySet()) {
      var request =
          request("/api/v1/reload")
              .header(header.getKey(), header.getValue())
              .POST(BodyPublishers.ofString("x"))
              .build();
      try (var client = HttpClient.newHttpClient()) {
        assertThat(json(client.send(request, BodyHandlers.ofString())).at("/status").asInt())
            .isEqualTo(415);
      }
    }
  }

  @Test
  void shouldCountOutcomesFromZero() throws Exception {
    assertThat(registry.scrape()).contains("sluice_reloads_total{outcome=\"failed\"} 0.0");
    post("");

    assertThat(registry.scrape())
        .contains("sluice_reloads_total{outcome=\"unchanged\"} 1.0")
        .contains("sluice_reload_duration_seconds_count 1")
        .contains(
            "sluice_reload_clusters_total{operation=\"unchanged\",outcome=\"unchanged\"} 2.0");
  }

  private String states() {
    return String.join(
        " ", proxy.lifecycles().stream().map(snapshot -> snapshot.state().kind().label()).toList());
  }

  private String runningConfig(String name) throws Exception {
    return json(get("/api/v1/virtual-clusters/" + name + "/config")).at("/yaml").asText();
  }

  private int generation(String name) {
    return proxy.virtualCluster(name).orElseThrow().lifecycle().generation();
  }

  private JsonNode configSource() throws Exception {
    return json(get("/api/v1/virtual-clusters")).at("/configuration");
  }

  private Path writeConfig(String clusters) throws IOException {
    return Files.writeString(directory.resolve("proxy.yaml"), yaml(clusters));
  }

  private static String yaml(String clusters) {
    return "management: { port: 0, tokenFile: token }\nvirtualClusters:\n" + clusters;
  }

  private static String cluster(String name, int port, String drainTimeout) {
    return """
      - name: %s
        drainTimeout: %s
        targetCluster: { bootstrapServers: "127.0.0.1:1" }
        gateways:
          - name: local
            portIdentifiesNode:
              bootstrapAddress: "localhost:%d"
              bindAddress: 127.0.0.1
              nodeIdRanges: [ { name: all, start: 0, end: 0 } ]
    """
        .formatted(name, drainTimeout, port);
  }

  private HttpResponse<String> get(String path) throws Exception {
    return OpenApiValidator.validate(http.send(request(path).build(), BodyHandlers.ofString()));
  }

  private HttpResponse<String> post(String query) throws Exception {
    return post(query, "");
  }

  private HttpResponse<String> post(String query, String body) throws Exception {
    var request =
        request("/api/v1/reload" + query)
            .POST(body.isEmpty() ? BodyPublishers.noBody() : BodyPublishers.ofString(body))
            .build();
    return OpenApiValidator.validate(http.send(request, BodyHandlers.ofString()));
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + path))
        .header("Authorization", "Bearer test-token");
  }

  private JsonNode json(HttpResponse<String> response) throws IOException {
    return mapper.readTree(response.body());
  }
}
