// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.sluice.app.HeadlessBrowser;
import dev.sluice.app.LoopbackPorts;
import dev.sluice.app.TestReloaders;
import dev.sluice.app.cli.client.ManagementClient;
import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.proxy.api.ManagementConnector;
import dev.sluice.app.proxy.api.ManagementServer;
import dev.sluice.app.proxy.config.ManagementConfig;
import dev.sluice.app.proxy.config.ProxyConfigLoader;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import dev.sluice.app.proxy.reload.ConfigReloader;
import dev.sluice.app.proxy.reload.ReloadableConfigFile;
import dev.sluice.proxy.lifecycle.Readiness;
import dev.sluice.proxy.runtime.Proxy;
import dev.sluice.proxy.runtime.ProxyOperations;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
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
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

@Tag("integration")
class ManagementAuthorizerTest {

  private static final String SECRET = "hunter2secret";
  private static final String RELOAD = "/api/v1/reload";
  private static final String CLUSTERS = "/api/v1/virtual-clusters";
  private static final String[] TOKEN = {"Authorization", "Bearer test-token"};

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  @TempDir private Path directory;
  private int port;
  private Proxy proxy;
  private ConfigReloader reloader;
  private ManagementServer server;

  @BeforeEach
  void setUp() throws IOException {
    port = LoopbackPorts.consecutive(2);
    Files.writeString(directory.resolve("token"), "test-token\n");
    var file = Files.writeString(directory.resolve("proxy.yaml"), config("name: local"));
    var loader = new ProxyConfigLoader(ConfigSchema.loadProxy(), _ -> Optional.of(SECRET));
    var config = ((Accepted) loader.load(file)).config();
    proxy = ProxyOperations.start(config.proxy(), new SimpleMeterRegistry());
    reloader =
        new ConfigReloader(
            proxy,
            new ReloadableConfigFile(loader, Optional.of(file)),
            config,
            Clock.systemUTC(),
            TestReloaders.NO_MANAGEMENT_TLS);
    server = startServer(config.management().tokenFile());
    await().atMost(Duration.ofMinutes(1)).until(() -> status("GET", "/readyz") == 200);
  }

  @AfterEach
  void tearDown() throws Exception {
    server.close();
    proxy.stop("test finished").toCompletableFuture().get(60, TimeUnit.SECONDS);
    http.close();
  }

  @Test
  void shouldRequireTokenOnEveryRouteExceptProbes() throws Exception {
    assertThat(server.routes()).isNotEmpty();
    for (var route : server.routes()) {
      var parts = route.replaceAll("[{}]", "").split(" ", 2);
      boolean probe = List.of("/livez", "/readyz").contains(parts[1]);
      int expected = parts[1].equals("/readyz/name") ? 503 : probe ? 200 : 401;
      assertThat(status(parts[0], parts[1])).as(route).isEqualTo(expected);
    }
    for (var path : List.of("/metrics/", "/livez/../metrics", "/metrics?/livez", "/%6detrics")) {
      assertThat(status("GET", path)).as(path).isEqualTo(401);
    }
    assertThat(status("GET", "/")).isEqualTo(200);
    assertThat(status("GET", CLUSTERS, TOKEN)).isEqualTo(200);
  }

  @Test
  void shouldAcceptRotatedTokenUnlessItIsCutOff() throws Exception {
    Files.writeString(directory.resolve("token"), "n");
    assertThat(status("GET", CLUSTERS, "Authorization", "Bearer n")).isEqualTo(401);

    Files.writeString(directory.resolve("token"), "next-token");
    assertThat(status("GET", CLUSTERS, "Authorization", "Bearer next-token")).isEqualTo(200);
  }

  @Test
  void shouldRejectWrongToken() throws Exception {
    for (var header : List.of("Bearer test", "Bearer test-token2", "Basic test-token")) {
      assertThat(status("POST", RELOAD, "Authorization", header)).isEqualTo(401);
    }
    assertThat(status("POST", RELOAD, TOKEN)).isEqualTo(200);
  }

  @Test
  void shouldKeepDashboardLiveWithToken() throws Exception {
    try (var browser = HeadlessBrowser.start(directory)) {
      browser.open(url() + "/");
      for (var token : List.of("wrong", "test-token")) {
        browser.awaitText("#prompt[open]", "Enter the token");
        browser.type(token);
        browser.press(HeadlessBrowser.Key.ENTER);
      }
      browser.awaitText("#counts", "1 serving");
      browser.awaitText("#live[data-live=yes]", "live");

      assertThat(status("POST", RELOAD, TOKEN)).isEqualTo(200);
      browser.awaitText("#reload-body strong", "unchanged");
    }
  }

  @Test
  void shouldOmitProbeDetailsWithoutToken() throws Exception {
    assertThat(send("GET", "/readyz", "").body()).isEqualTo("{\"ready\":true}");
    assertThat(send("GET", "/readyz", "", TOKEN).body()).contains("reasons");
  }

  @Test
  void shouldRejectEveryCallerWhenTokenFileIsUnusable() throws Exception {
    var file = directory.resolve("token");
    for (var content : List.of(new byte[0], new byte[] {'\n'}, new byte[] {-1})) {
      Files.write(file, content);
      assertThat(status("GET", CLUSTERS)).isEqualTo(401);
      assertThat(status("GET", CLUSTERS, "Authorization", "Bearer ")).isEqualTo(401);
      assertThat(status("GET", CLUSTERS, TOKEN)).isEqualTo(401);
    }
    Files.delete(file);
    assertThat(status("GET", CLUSTERS, TOKEN)).isEqualTo(401);
  }

  @Test
  void shouldRequireGeneratedTokenForEveryChange() throws Exception {
    disableToken();

    for (var route : server.routes()) {
      var parts = route.replaceAll("[{}]", "").split(" ", 2);
      boolean change = parts[0].equals("POST");
      assertThat(status(parts[0], parts[1]) == 401).as(route).isEqualTo(change);
      assertThat(status(parts[0], parts[1], TOKEN) == 401).as(route).isEqualTo(change);
    }
    assertThat(proxy.isStopping()).isFalse();
    try (var client = new ManagementClient(URI.create(url()), Optional.empty())) {
      var preview =
          client.postForOutcome(
              RELOAD + "?dryRun=true", config("name: other") + "#".repeat(500_000));
      assertThat(preview.path("source").asText()).isEqualTo("request body");
    }
    try (var client = new ManagementClient(URI.create(url()), Optional.empty())) {
      assertThat(client.postAndWait(CLUSTERS + "/orders/drain", () -> {}).path("state").asText())
          .isEqualTo("stopped");
    }
  }

  @Test
  void shouldAskForGeneratedTokenAtFirstChangeInDashboard() throws Exception {
    disableToken();
    try (var browser = HeadlessBrowser.start(directory)) {
      browser.open(url() + "/");
      browser.awaitText("#counts", "1 serving");

      browser.click("[data-cluster=orders] [data-action=drain]");
      browser.awaitText("#prompt[open]", "Enter the token from");
      var token = Files.readString(Path.of(browser.text("#prompt code"))).strip();
      browser.evaluate("window.field = document.querySelector('#prompt input'); true");
      browser.type(token);
      browser.press(HeadlessBrowser.Key.ENTER);

      browser.awaitText("#prompt[open]", "Drain orders?");
      assertThat(browser.evaluate("field.value").asText()).isEmpty();
      browser.click("#prompt-confirm");
      browser.awaitText("#counts", "1 stopped");
    }
  }

  @Test
  void shouldRequireExactOrigin() throws Exception {
    disableToken();
    for (var origin :
        List.of(
            "http://127.0.0.1:1",
            "http://127.0.0.1",
            "null",
            url().replace("http", "https"),
            url().replace("127.0.0.1", "localhost"))) {
      assertThat(status("POST", RELOAD, "Origin", origin)).as(origin).isEqualTo(403);
    }
    var token = "Bearer " + GeneratedTokens.read(URI.create(url()));
    assertThat(status("POST", RELOAD, "Origin", url(), "Authorization", token)).isEqualTo(200);
  }

  @Test
  void shouldNotExpandEnvironmentInPostedConfig() throws Exception {
    for (var name : List.of("'${env:SECRET}'", "'a${env:SECRET:-b}'", "\"\\x24{env:SECRET}\"")) {
      var response = send("POST", RELOAD + "?dryRun=true", config("name: " + name), TOKEN);
      assertThat(response.body() + send("GET", CLUSTERS, "", TOKEN).body()).doesNotContain(SECRET);
      assertThat(response.statusCode()).isEqualTo(422);
    }
  }

  @Test
  void shouldNotQuoteFilesThatPostedConfigNames() throws Exception {
    Files.writeString(directory.resolve("private"), SECRET);
    for (var key :
        List.of(
            "certificateFile: private, privateKeyFile: private",
            "storeFile: private, storeType: PEM",
            "storeFile: private, storeType: JKS",
            "storeFile: private, storePassword: { passwordFile: private }")) {
      var response =
          send(
              "POST",
              RELOAD + "?dryRun=true",
              config("name: local, tls: { key: { " + key + " } }"),
              TOKEN);
      assertThat(response.body()).contains("would fail");
      assertThat(response.body() + send("GET", CLUSTERS + "/orders", "", TOKEN).body())
          .doesNotContain(SECRET)
          .doesNotContainPattern("[0-9a-f]{64}");
    }
  }

  @Test
  void shouldLogChangesWithRemoteAddressAndDryRunFlag() throws Exception {
    var logger = (Logger) LoggerFactory.getLogger(ManagementAuthorizer.class);
    var appender = new ListAppender<ILoggingEvent>();
    appender.start();
    logger.addAppender(appender);
    try {
      assertThat(status("POST", CLUSTERS + "/orders/drain?dryRun=true", TOKEN)).isEqualTo(200);
      assertThat(status("POST", CLUSTERS + "/orders/drain", TOKEN)).isEqualTo(200);
    } finally {
      logger.detachAppender(appender);
    }
    assertThat(appender.list)
        .extracting(event -> String.valueOf(event.getKeyValuePairs()))
        .anyMatch(fields -> fields.contains("/orders/drain\", dryRun=\"true"))
        .anyMatch(fields -> fields.contains("/orders/drain\", dryRun=\"false"));
    assertThat(appender.list)
        .anySatisfy(
            event ->
                assertThat(String.valueOf(event.getKeyValuePairs()))
                    .contains("127.0.0.1", "/orders/drain")
                    .doesNotContain("test-token"));
  }

  private void disableToken() {
    server.close();
    server = startServer(Optional.empty());
  }

  private ManagementServer startServer(Optional<Path> tokenFile) {
    var config =
        new ManagementConfig(
            "127.0.0.1", 0, Optional.empty(), tokenFile, Readiness.Policy.ALL, true);
    return ManagementServer.start(
        ManagementConnector.create(config), Duration.ofSeconds(15), proxy, reloader, () -> "");
  }

  private String config(String gateway) {
    return """
        management: { port: 0, tokenFile: token }
        virtualClusters:
          - name: orders
            targetCluster: { bootstrapServers: "127.0.0.1:1" }
            gateways:
              - { %s, portIdentifiesNode: { bootstrapAddress: "127.0.0.1:%d", bindAddress: 127.0.0.1,
                  nodeIdRanges: [ { name: all, start: 0, end: 0 } ] } }
        """
        .formatted(gateway, port);
  }

  private String url() {
    return "http://127.0.0.1:" + server.port();
  }

  private int status(String method, String path, String... headers) throws Exception {
    return send(method, path, "", headers).statusCode();
  }

  private HttpResponse<String> send(String method, String path, String body, String... headers)
      throws Exception {
    return http.send(request(method, path, body, headers), BodyHandlers.ofString());
  }

  private HttpRequest request(String method, String path, String body, String... headers) {
    var request =
        HttpRequest.newBuilder(URI.create(url() + path))
            .method(method, BodyPublishers.ofString(body));
    return (headers.length == 0 ? request : request.headers(headers)).build();
  }
}
