// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.app.HttpFlood;
import dev.sluice.app.LoopbackPorts;
import dev.sluice.app.OpenApiValidator;
import dev.sluice.app.TestReloaders;
import dev.sluice.app.http.GeneratedTokens;
import dev.sluice.app.proxy.config.ManagementConfig;
import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.filter.api.Filter;
import dev.sluice.proxy.filter.api.FilterFactory;
import dev.sluice.proxy.filter.api.FilterFactoryContext;
import dev.sluice.proxy.filter.api.Setting;
import dev.sluice.proxy.filter.api.Settings;
import dev.sluice.proxy.lifecycle.Readiness;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy.Serve;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.Proxy;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.config.DrainConfig;
import dev.sluice.proxy.runtime.config.FilterConfig;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeIdRange;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeRouting;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.config.NetworkConfig;
import dev.sluice.proxy.runtime.config.ProxyConfig;
import dev.sluice.proxy.runtime.config.RedactedSource;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.LoggerFactory;

/** Tests the management API with one serving virtual cluster and one whose port is in use. */
class ManagementServerTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final ObjectMapper mapper = new ObjectMapper();
  private final HttpClient http = HttpClient.newHttpClient();

  private ServerSocket conflictingSocket;
  private volatile Runnable onTransition = () -> {};
  private Proxy proxy;
  private ManagementServer server;

  @BeforeEach
  void setUp() throws IOException {
    var basePort = LoopbackPorts.consecutive(4);
    conflictingSocket = LoopbackPorts.occupy(basePort + 2);
    var metrics = new LifecycleStateMetrics(registry);
    proxy =
        ProxyOperations.start(
            new ProxyConfig(
                NetworkConfig.DEFAULT,
                new VirtualClusterFailurePolicy(Serve.REMAINING, Optional.empty()),
                List.of(cluster("orders", basePort), cluster("payments", basePort + 2))),
            registry,
            metrics,
            (_, _, _) -> onTransition.run());
    metrics.bindTo(proxy, Clock.systemUTC());
    server =
        ManagementServer.start(
            ManagementConnector.create(
                new ManagementConfig(
                    "127.0.0.1",
                    0,
                    Optional.empty(),
                    Optional.empty(),
                    Readiness.Policy.ALL,
                    true)),
            Duration.ofSeconds(15),
            proxy,
            TestReloaders.withoutFile(proxy),
            registry::scrape);
    await("orders is serving and payments has failed")
        .atMost(TIMEOUT)
        .until(() -> states().equals(List.of("serving", "failed")));
  }

  @AfterEach
  void tearDown() throws Exception {
    server.close();
    conflictingSocket.close();
    proxy.stop("test finished").toCompletableFuture().get(60, TimeUnit.SECONDS);
    http.close();
  }

  @Test
  void shouldListClustersInConfigOrder() throws Exception {
    var body = json(get("/api/v1/virtual-clusters"));

    assertThat(body.at("/state").asText()).isEqualTo("partial");
    assertThat(body.at("/ready").asBoolean()).isFalse();
    assertThat(body.at("/virtualClusters/0/name").asText()).isEqualTo("orders");
    assertThat(body.at("/virtualClusters/1/lastFailure/message").asText()).isNotEmpty();
    assertThat(body.at("/virtualClusters/1/retry/exhausted").asBoolean()).isTrue();
  }

  @Test
  void shouldIncludeHistoryInClusterList() throws Exception {
    var body = json(get("/api/v1/virtual-clusters"));

    assertThat(body.at("/virtualClusters/0/history/0/from").asText()).isEqualTo("initializing");
    assertThat(body.at("/virtualClusters/0/transitions").asInt()).isPositive();
  }

  @Test
  void shouldDrainAndStartCluster() throws Exception {
    var drained = json(post("/api/v1/virtual-clusters/orders/drain"));
    assertThat(drained.at("/state").asText()).isIn("draining", "stopped");
    await("the drain has completed")
        .atMost(TIMEOUT)
        .until(() -> clusterStatus("orders").has("lastDrain"));
    assertThat(clusterStatus("orders").at("/state").asText()).isEqualTo("stopped");
    assertThat(clusterStatus("orders").at("/lastDrain/closed").asInt()).isZero();

    var started = json(post("/api/v1/virtual-clusters/orders/start"));
    assertThat(started.at("/state").asText()).isIn("initializing", "serving");
    await("orders is serving again")
        .atMost(TIMEOUT)
        .until(() -> states().getFirst().equals("serving"));
    assertThat(clusterStatus("orders").at("/previous/stopReason").asText()).isEqualTo("drained");
  }

  @Test
  void shouldKeepServingWithNewGenerationOnRestart() throws Exception {
    var restarted = json(post("/api/v1/virtual-clusters/orders/restart"));

    assertThat(restarted.at("/state").asText()).isEqualTo("serving");
    assertThat(restarted.at("/generation").asInt()).isEqualTo(2);
    await("the previous generation is drained")
        .atMost(TIMEOUT)
        .until(() -> clusterStatus("orders").has("lastDrain"));
    assertThat(clusterStatus("orders").at("/drain").isMissingNode()).isTrue();
  }

  @Test
  void shouldUseHandoverWhenRestartClosesConnections() throws Exception {
    var restart = "/api/v1/virtual-clusters/orders/restart";
    assertThat(post(restart + "?closeConnection=true").statusCode()).isEqualTo(400);
    assertThat(post(restart + "?closeConnections=1").statusCode()).isEqualTo(400);
    assertThat(clusterStatus("orders").at("/generation").asInt()).isEqualTo(1);

    assertThat(json(post(restart + "?closeConnections=true")).at("/generation").asInt())
        .isEqualTo(2);
    await("the previous generation is drained")
        .atMost(TIMEOUT)
        .until(() -> clusterStatus("orders").has("lastDrain"));
  }

  @Test
  void shouldChangeNothingWhenDryRunIsRequested() throws Exception {
    var orders = "/api/v1/virtual-clusters/orders/";
    for (var operation :
        List.of("drain?dryRun=true", "restart?closeConnections=true&dryRun=true")) {
      assertThat(json(post(orders + operation)).at("/connections/disconnect").isInt()).isTrue();
    }
    for (var path :
        List.of(
            orders + "drain?dryrun=true",
            orders + "drain?dryRun",
            orders + "drain?dryRun=false&dryRun=true",
            "/api/v1/virtual-clusters/payments/start?dryRun=true",
            "/api/v1/stop?dryRun=true")) {
      assertThat(post(path).statusCode()).as(path).isEqualTo(400);
    }
    assertThat(post("/api/v1/virtual-clusters/payments/drain?dryRun=true").statusCode())
        .isEqualTo(409);

    assertThat(clusterStatus("orders").at("/state").asText()).isEqualTo("serving");
    assertThat(clusterStatus("orders").at("/generation").asInt()).isEqualTo(1);
  }

  @Test
  void shouldRaiseOnlyOwnLogLevelAndOnlyIfAuthorized() throws Exception {
    var own = LoggerFactory.getLogger(ManagementServer.class);
    var path = "/api/v1/log-level?level=";
    assertThat(post(path + "debug", "Origin", "https://evil.example").statusCode()).isEqualTo(403);
    assertThat(post(path + "debug&dryRun=true").statusCode()).isEqualTo(400);
    assertThat(post(path + "trace").statusCode()).isEqualTo(400);
    assertThat(own.isDebugEnabled()).isFalse();

    try {
      assertThat(json(post(path + "debug")).path("level").asText()).isEqualTo("debug");
      assertThat(own.isDebugEnabled()).isTrue();
      assertThat(json(get("/api/v1/log-level")).path("level").asText()).isEqualTo("debug");
      assertThat(List.of("org.apache.kafka.clients", "io.netty", "com.example.LoginModule"))
          .noneMatch(library -> LoggerFactory.getLogger(library).isDebugEnabled());
    } finally {
      post(path + "reset");
    }
    assertThat(own.isDebugEnabled()).isFalse();
  }

  @Test
  void shouldReturnConflictWhenStateIsInvalid() throws Exception {
    for (var operation : List.of("payments/drain", "payments/restart", "orders/start")) {
      var response = post("/api/v1/virtual-clusters/" + operation);

      assertThat(response.statusCode()).as(operation).isEqualTo(409);
      assertThat(response.headers().firstValue("Content-Type"))
          .contains("application/problem+json");
      assertThat(json(response).at("/detail").asText())
          .matches(
              operation.replace("/", ": Cannot ") + " a virtual cluster that (is|has) [a-z]+[.]");
    }
  }

  @Test
  void shouldReturnNotFoundForOperationOnUnknownCluster() throws Exception {
    for (var operation : List.of("drain", "start", "restart")) {
      assertThat(post("/api/v1/virtual-clusters/oders/" + operation).statusCode()).isEqualTo(404);
    }
  }

  @Test
  void shouldReturnClusterWithHistory() throws Exception {
    var body = json(get("/api/v1/virtual-clusters/orders"));

    assertThat(body.at("/history/0/from").asText()).isEqualTo("initializing");
    assertThat(body.at("/history/0/to").asText()).isEqualTo("serving");
  }

  @Test
  void shouldListKnownClustersWhenNameIsUnknown() throws Exception {
    var response = get("/api/v1/virtual-clusters/nobody");

    assertThat(response.statusCode()).isEqualTo(404);
    assertThat(response.headers().firstValue("content-type")).contains("application/problem+json");
    assertThat(json(response).at("/detail").asText()).contains("orders, payments", "'nobody'");
  }

  @Test
  void shouldBeLiveButNotReadyWhenClusterHasFailed() throws Exception {
    assertThat(get("/livez").statusCode()).isEqualTo(200);

    var ready = get("/readyz");
    assertThat(ready.statusCode()).isEqualTo(503);
    assertThat(json(ready).at("/reasons/0").asText()).startsWith("payments has failed: ");
  }

  @Test
  void shouldExposeSeriesForEveryState() throws Exception {
    assertThat(get("/metrics").body())
        .contains("sluice_virtual_cluster_state{state=\"serving\",virtual_cluster=\"orders\"} 1.0")
        .contains("sluice_virtual_cluster_state{state=\"failed\",virtual_cluster=\"payments\"} 1.0")
        .contains("sluice_virtual_cluster_state{state=\"draining\",virtual_cluster=\"orders\"} 0.0")
        .contains("sluice_virtual_cluster_state_duration_seconds")
        .contains("sluice_virtual_cluster_transitions_total")
        .contains("sluice_virtual_cluster_generation")
        .contains("sluice_proxy_state{state=\"partial\"} 1.0");
  }

  @Test
  void shouldKeepConfigOfFailedClusterWhoseReloadFails() throws Exception {
    var payments = proxy.virtualCluster("payments").orElseThrow().config();
    var changed =
        new VirtualClusterConfig(
            payments.name(),
            DrainConfig.ofTimeout(Duration.ofSeconds(8)),
            payments.bootstrapServers(),
            payments.gateways(),
            payments.limits(),
            List.of(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            new RedactedSource(Map.of("drainTimeout", "8s")));

    proxy.reload(List.of(changed)).toCompletableFuture().get(60, TimeUnit.SECONDS);

    assertThat(states()).containsExactly("failed");
    assertThat(json(get("/api/v1/virtual-clusters/payments/config")).at("/yaml").asText())
        .doesNotContain("8s");
  }

  @Test
  void shouldRecoverFailedClusterOnStart() throws Exception {
    conflictingSocket.close();

    assertThat(post("/api/v1/virtual-clusters/payments/start").statusCode()).isEqualTo(200);
    await("payments is serving").atMost(TIMEOUT).until(() -> states().get(1).equals("serving"));
  }

  @Test
  void shouldNotShowOldFailureAfterRecovery() throws Exception {
    conflictingSocket.close();

    post("/api/v1/virtual-clusters/payments/start");

    await().atMost(TIMEOUT).until(() -> states().get(1).equals("serving"));
    assertHealthy("payments");
    assertThat(clusterStatus("payments").at("/history").toString()).contains("already in use");
  }

  @Test
  void shouldNotShowInternalEventAfterRestart() throws Exception {
    post("/api/v1/virtual-clusters/orders/restart");

    await().atMost(TIMEOUT).until(() -> clusterStatus("orders").has("lastDrain"));
    assertHealthy("orders");
  }

  @Test
  void shouldReportFailedRestartInResponseButNotInStatus() throws Exception {
    var orders = proxy.virtualCluster("orders").orElseThrow().config();
    var filter =
        new FilterConfig(
            "once", new SingleUseFilterFactory(), Settings.of(List.of(), Map.of()), TIMEOUT);
    var filtered =
        new VirtualClusterConfig(
            orders.name(),
            orders.drain(),
            orders.bootstrapServers(),
            orders.gateways(),
            orders.limits(),
            List.of(filter),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            RedactedSource.NONE);
    proxy.reload(List.of(filtered)).toCompletableFuture().get(60, TimeUnit.SECONDS);

    var response = post("/api/v1/virtual-clusters/orders/restart");

    assertThat(response.statusCode()).isEqualTo(409);
    assertThat(json(response).at("/detail").asText()).contains("orders", "injected failure");
    assertHealthy("orders");
  }

  @Test
  void shouldRespondWithResultOfOperationWhenAskedToWait() throws Exception {
    var failed = post("/api/v1/virtual-clusters/payments/start?wait=true");

    assertThat(failed.statusCode()).isEqualTo(409);
    assertThat(json(failed).at("/state").asText()).isEqualTo("failed");
    assertThat(json(failed).at("/detail").asText()).startsWith("payments has failed: ");

    conflictingSocket.close();
    for (var operation : List.of("start", "restart", "drain")) {
      var response = post("/api/v1/virtual-clusters/payments/" + operation + "?wait=true");

      assertThat(response.statusCode()).as(operation).isEqualTo(200);
      assertThat(json(response).at("/state").asText())
          .isEqualTo(operation.equals("drain") ? "stopped" : "serving");
    }
    assertThat(json(post("/api/v1/stop?wait=true")).at("/result/forceClosed").asInt(-1)).isZero();
  }

  @Test
  void shouldRejectChangesWithForeignOriginOrHost() throws Exception {
    assertThat(post("/api/v1/stop", "Origin", "https://evil.example").statusCode()).isEqualTo(403);
    assertThat(sendRaw("POST /api/v1/stop HTTP/1.1", "Host: evil.example")).contains(" 403 ");
    assertThat(proxy.isStopping()).isFalse();
  }

  @Test
  void shouldRejectReadsThroughDnsRebinding() throws Exception {
    var requestLine = "GET /api/v1/virtual-clusters HTTP/1.1";
    assertThat(sendRaw(requestLine, "Host: evil.example"))
        .contains(" 403 ", "application/problem+json", "Host 'evil.example'");
    assertThat(sendRaw(requestLine, "Host: evil.example", "Authorization: Bearer guess"))
        .contains(" 403 ");
    assertThat(sendRaw(requestLine, "Host: 10.1.2.3:9190")).contains(" 200 ");
    assertThat(sendRaw(requestLine, "Host: localhost")).contains(" 200 ");
  }

  @Test
  void shouldRespondToProbesWithAnyMethodAndHost() throws Exception {
    int readiness = get("/readyz").statusCode();
    assertThat(readiness).as("one virtual cluster cannot bind its port").isEqualTo(503);
    for (var method : List.of("GET", "HEAD", "OPTIONS")) {
      for (var version : List.of("HTTP/1.0", "HTTP/1.1\r\nHost: evil.example")) {
        assertThat(sendRaw(method + " /livez " + version)).contains(" 200 ");
        assertThat(sendRaw(method + " /readyz " + version))
            .contains(" 503 ")
            .doesNotContain("reasons");
        for (var path : List.of("/", "/metrics", "/api/v1/virtual-clusters", "/livez/../metrics")) {
          assertThat(sendRaw(method + " " + path + " " + version)).as(path).contains(" 403 ");
        }
      }
    }
    assertThat(sendRaw("POST /readyz HTTP/1.0")).contains(" 403 ");
    assertThat(get("/readyz").body()).contains("reasons");
  }

  @Test
  void shouldAcceptStopWithGeneratedToken() throws Exception {
    assertThat(post("/api/v1/stop").statusCode()).isEqualTo(202);
    await("the proxy is shutting down").atMost(TIMEOUT).until(proxy::isStopping);
  }

  @Test
  void shouldRejectOversizedBody() throws Exception {
    var request =
        GeneratedTokens.request(uri("/api/v1/stop"))
            .POST(BodyPublishers.ofString("x".repeat(100_000)))
            .build();

    var response = http.send(request, BodyHandlers.ofString());
    assertThat(response.statusCode()).isEqualTo(413);
    assertThat(json(response).at("/detail").asText())
        .contains("100000 bytes exceeds the limit of 16384 bytes");
    assertThat(proxy.isStopping()).isFalse();
  }

  @ParameterizedTest
  @EnumSource(names = {"BLANK_LINES", "SLOW_BODY", "KEEP_ALIVE"})
  @Tag("integration")
  void shouldAnswerProbesWhileFloodReconnects(HttpFlood.Attack attack) throws Exception {
    try (var _ = HttpFlood.fromOtherAddress(server.port(), attack)) {
      for (var probe : List.of("/livez", "/readyz/orders")) {
        var request = HttpRequest.newBuilder(uri(probe)).timeout(HttpFlood.TIMEOUT).build();
        assertThat(http.send(request, BodyHandlers.ofString()).statusCode()).isEqualTo(200);
      }
    }
  }

  @Test
  @Tag("acceptance")
  void shouldFailProbesWhileControlThreadIsStuck() throws Exception {
    var unblock = new Semaphore(0);
    onTransition = unblock::acquireUninterruptibly;
    try {
      var _ = proxy.start("payments");

      await().atMost(TIMEOUT).until(() -> get("/livez").statusCode() == 503);

      assertThat(get("/readyz/orders").body()).contains("\"ready\":false", "sluice-control");
    } finally {
      unblock.release(1000);
    }
    await().atMost(TIMEOUT).until(() -> get("/livez").statusCode() == 200);
  }

  @Test
  void shouldReturnProblemForUnknownPath() throws Exception {
    var response = get("/nowhere");

    assertThat(response.statusCode()).isEqualTo(404);
    assertThat(response.headers().firstValue("content-type")).contains("application/problem+json");
  }

  @Test
  void shouldReturnProblemForMalformedRequest() throws Exception {
    var host = "Host: localhost";
    assertProblem(400, sendRaw("GET /%zz HTTP/1.1", host));
    assertProblem(400, sendRaw("GET /%2e%2e/secret HTTP/1.1", host));
    assertProblem(400, sendRaw("GET /a%00b HTTP/1.1", host));
    assertProblem(400, sendRaw("GET /livez HTTP/1.1"));
    assertProblem(400, sendRaw("nonsense", host));
    assertProblem(400, sendRaw("POST /api/v1/stop HTTP/1.1", host, "Content-Length: many"));
    assertProblem(431, sendRaw("GET /livez HTTP/1.1", host, "X: " + "x".repeat(10_000)));
    assertProblem(505, sendRaw("GET /livez HTTP/7.0", host));
  }

  @Test
  void shouldReturnProblemForRejectedRequest() throws Exception {
    var host = "Host: localhost";
    var token = "Authorization: Bearer " + GeneratedTokens.read(uri("/"));
    assertProblem(404, sendRaw("GET /nowhere HTTP/1.1", host));
    assertProblem(405, sendRaw("DELETE /api/v1/reload HTTP/1.1", host, token));
    assertProblem(405, sendRaw("PUT /livez HTTP/1.1", host, token));
    assertProblem(400, sendRaw("POST /api/v1/reload?dryRun=perhaps HTTP/1.1", host, token));
    assertProblem(411, postStop(BodyPublishers.ofInputStream(InputStream::nullInputStream)));
    assertProblem(413, postStop(BodyPublishers.ofString("x".repeat(100_000))));
    assertProblem(401, sendRaw("POST /api/v1/reload HTTP/1.1", host));
  }

  private String postStop(BodyPublisher body) throws Exception {
    var response =
        http.send(
            GeneratedTokens.request(uri("/api/v1/stop"))
                .version(HttpClient.Version.HTTP_1_1)
                .POST(body)
                .build(),
            BodyHandlers.ofString());
    return "HTTP/1.1 %d \r\n%s\r\n\r\n%s"
        .formatted(
            response.statusCode(),
            response.headers().firstValue("Content-Type").orElse(""),
            response.body());
  }

  /** Asserts that the response is an RFC 9457 problem with the given status. */
  private void assertProblem(int status, String response) throws IOException {
    assertThat(response)
        .startsWith("HTTP/1.1 " + status + " ")
        .contains("application/problem+json");
    var problem = mapper.readTree(response.substring(response.indexOf("\r\n\r\n")));
    assertThat(problem.at("/status").asInt()).as(response).isEqualTo(status);
    assertThat(problem.at("/title").asText()).as(response).isNotEmpty();
    assertThat(problem.at("/detail").asText()).as(response).isNotEmpty();
  }

  @Test
  void shouldListAndCloseConnection() throws Exception {
    var path = "/api/v1/virtual-clusters/orders/connections";
    var gateway = proxy.virtualCluster("orders").orElseThrow().config().gateways().getFirst();
    try (var client =
        new Socket(InetAddress.getLoopbackAddress(), gateway.bootstrapAddress().port())) {
      var connection =
          await()
              .atMost(TIMEOUT)
              .until(() -> json(get(path)), page -> page.get("total").asInt() == 1)
              .at("/connections/0");
      assertThat(connection.get("address").asText())
          .isEqualTo("127.0.0.1:" + client.getLocalPort());
      assertThat(connection.get("gateway").asText()).isEqualTo("local");
      var close = path + "/" + connection.get("id") + "/close";

      for (var query :
          List.of(
              "",
              "?principal=",
              "?address=127.0.0.1&clientId=",
              "?removedApiVersions=false",
              "?address=127.0.0.1&limit=1")) {
        assertThat(post(path + "/close" + query).statusCode()).as(query).isEqualTo(400);
      }
      assertThat(json(get(path + "/counts?by=address")).get("counts").toString())
          .isEqualTo("[{\"value\":\"127.0.0.1\",\"connections\":1}]");
      assertThat(get(path + "/counts").statusCode()).isEqualTo(400);
      assertThat(post(close + "?dryRun=true").statusCode()).isEqualTo(400);
      assertThat(post(close + "?wait=yes").statusCode()).isEqualTo(400);
      assertThat(post(close.replace("orders", "payments")).statusCode()).isEqualTo(404);
      assertThat(get(path.replace("orders", "unknown")).statusCode()).isEqualTo(404);
      assertThat(post(path + "/close?address=127.0.0.1&principal=alice").body())
          .isEqualTo("{\"connections\":0}");
      assertThat(json(get(path)).at("/connections/0/closing").asBoolean(true)).isFalse();

      var response = post(close);

      assertThat(response.statusCode()).isEqualTo(202);
      assertThat(response.body()).isEqualTo("{\"connections\":1}");
      client.setSoTimeout((int) TIMEOUT.toMillis());
      assertThat(client.getInputStream().read()).isEqualTo(-1);
    }
  }

  @Test
  void shouldNoticeResponseThatDiffersFromOpenApiDocument() throws Exception {
    var body = get("/api/v1/virtual-clusters").body();
    OpenApiValidator.validateBody("Proxy", body);

    for (var change :
        Map.of("\"exhausted\"", "\"undocumented\"", "\"partial\"", "\"unknown state\"")
            .entrySet()) {
      var changed = body.replace(change.getKey(), change.getValue());
      assertThatThrownBy(() -> OpenApiValidator.validateBody("Proxy", changed))
          .isInstanceOf(AssertionError.class);
    }
  }

  @Test
  void shouldMatchOpenApiDocument() throws Exception {
    var documented = json(get("/openapi.json")).get("paths");
    for (var path : documented.properties()) {
      for (var method : path.getValue().properties()) {
        var name = method.getKey().toUpperCase(Locale.ROOT);
        assertThat(server.routes()).contains(name + " " + path.getKey());
      }
    }
    var operationCount =
        documented.properties().stream().mapToInt(path -> path.getValue().size()).sum();
    assertThat(server.routes()).hasSize(operationCount);
  }

  private JsonNode clusterStatus(String name) throws Exception {
    return json(get("/api/v1/virtual-clusters/" + name));
  }

  private void assertHealthy(String name) throws Exception {
    var status = clusterStatus(name);
    assertThat(status.at("/reason/code").asText()).isEqualTo("serving");
    assertThat(status.at("/reason/message").asText()).isEqualTo("Accepting connections.");
    assertThat(status.has("lastFailure")).isFalse();
  }

  private List<String> states() {
    return proxy.lifecycles().stream().map(snapshot -> snapshot.state().kind().label()).toList();
  }

  private static VirtualClusterConfig cluster(String name, int port) {
    var gateway =
        new GatewayConfig(
            "local",
            Optional.of("127.0.0.1"),
            new Endpoint("localhost", port),
            new NodeRouting.ByPort(port + 1, List.of(new NodeIdRange("default", 0, 0))),
            "localhost");
    return new VirtualClusterConfig(
        name,
        DrainConfig.ofTimeout(Duration.ofSeconds(1)),
        List.of(new Endpoint("127.0.0.1", 1)),
        List.of(gateway),
        LimitsConfig.DEFAULT,
        List.of(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        RedactedSource.NONE);
  }

  private HttpResponse<String> get(String path) throws Exception {
    return OpenApiValidator.validate(
        http.send(HttpRequest.newBuilder(uri(path)).build(), BodyHandlers.ofString()));
  }

  private HttpResponse<String> post(String path, String... headers) throws Exception {
    var request = GeneratedTokens.request(uri(path)).POST(BodyPublishers.noBody());
    for (int i = 0; i < headers.length; i += 2) {
      request.header(headers[i], headers[i + 1]);
    }
    return OpenApiValidator.validate(http.send(request.build(), BodyHandlers.ofString()));
  }

  /** Uses a plain socket, because {@code HttpClient} does not allow setting the Host header. */
  private String sendRaw(String... lines) throws IOException {
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
      var request =
          String.join(
              "\r\n",
              Stream.concat(Stream.of(lines), Stream.of("Connection: close", "", "")).toList());
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private URI uri(String path) {
    return URI.create("http://127.0.0.1:" + server.port() + path);
  }

  private JsonNode json(HttpResponse<String> response) throws IOException {
    return mapper.readTree(response.body());
  }

  /** Fails to create any filter after the first. */
  private static final class SingleUseFilterFactory implements FilterFactory {
    private final AtomicBoolean used = new AtomicBoolean();

    @Override
    public String type() {
      return "SingleUse";
    }

    @Override
    public List<Setting<?>> settings() {
      return List.of();
    }

    @Override
    public Filter create(Settings settings, FilterFactoryContext context) {
      if (used.getAndSet(true)) {
        throw new IllegalStateException("injected failure");
      }
      return () -> ApiSelector.NONE;
    }
  }
}
