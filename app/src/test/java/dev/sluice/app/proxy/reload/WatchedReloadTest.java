// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.reload;

import static dev.sluice.app.ConfigChecksums.withChecksum;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.app.LoopbackPorts;
import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.http.GeneratedTokens;
import dev.sluice.app.proxy.ProxyServer;
import dev.sluice.app.proxy.config.ProxyConfigLoader;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import dev.sluice.localcluster.tls.IssuedCertificate;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import dev.sluice.proxy.lifecycle.ProxyState;
import dev.sluice.proxy.lifecycle.VirtualClusterState;
import dev.sluice.proxy.runtime.cluster.VirtualClusterStatus;
import dev.sluice.proxy.runtime.config.FilterConfig;
import dev.sluice.proxy.runtime.tls.AllowDenyList;
import dev.sluice.proxy.runtime.tls.FileReference;
import dev.sluice.proxy.runtime.tls.PrivateKeyConfig;
import dev.sluice.proxy.runtime.tls.SslContextLoader;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import dev.sluice.proxy.runtime.tls.TrustConfig;
import java.io.IOException;
import java.net.SocketException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Changes the files of a running proxy. No Kafka cluster is needed. */
@Tag("integration")
class WatchedReloadTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String PLAINTEXT = "security.protocol=PLAINTEXT\n";

  private final int port = LoopbackPorts.consecutive(6);
  private final TestCertificateAuthority ca = TestCertificateAuthority.create("test");
  private final IssuedCertificate alice = ca.issue("alice");
  private final HttpClient http = HttpClient.newHttpClient();

  @TempDir private Path dir;
  private Path file;
  private ProxyServer server;

  @BeforeEach
  void start() throws IOException {
    renewCertificate("first");
    Files.writeString(dir.resolve("ca.pem"), ca.root().toPem());
    Files.writeString(dir.resolve("ca.crl"), ca.crl());
    file = Files.writeString(dir.resolve("proxy.yaml"), yaml(port));
    startServer();
  }

  private ReloadableConfigFile configFile() {
    return new ReloadableConfigFile(
        new ProxyConfigLoader(ConfigSchema.loadProxy(), _ -> Optional.empty()),
        file,
        FileWatcher.digests(List.of(file)));
  }

  private void startServer() {
    var source = configFile();
    server = ProxyServer.start(((Accepted) source.load()).config(), source);
    await().atMost(TIMEOUT).until(() -> server.proxy().state() == ProxyState.SERVING);
  }

  @AfterEach
  void stop() throws InterruptedException {
    http.shutdownNow();
    stopServer();
  }

  private void stopServer() throws InterruptedException {
    var _ = server.proxy().stop("test finished");
    assertThat(server.awaitShutdown()).isPresent();
    server.close();
  }

  @Test
  void shouldHoldFilterNameThatHasLostItsEndUntilReload() throws Exception {
    Files.writeString(file, yaml(port).replace("- tenant-10\n", "- tenant-1"));

    awaitWatchers();
    awaitUnapplied(file);
    assertThat(orders().config().filters()).map(FilterConfig::name).containsExactly("tenant-10");

    assertThat(send("POST", "/api/v1/reload").path("outcome").asText()).isEqualTo("applied");
    assertThat(orders().config().filters()).map(FilterConfig::name).containsExactly("tenant-1");
  }

  @Test
  void shouldAddVirtualClusterOnlyFromFileWithChecksum() throws Exception {
    var appended = yaml(port) + cluster("audit", port + 2);
    Files.writeString(file, appended);

    awaitWatchers();
    assertThat(server.proxy().virtualCluster("audit")).isEmpty();

    Files.writeString(file, withChecksum(appended + "    filters: [ tenant-1 ]\n"));
    await().atMost(TIMEOUT).until(() -> server.proxy().virtualCluster("audit").isPresent());
  }

  @Test
  void shouldNotStartDrainedVirtualClusterAfterWatchedChange() throws Exception {
    send("POST", "/api/v1/virtual-clusters/orders/drain?wait=true");

    Files.writeString(file, withChecksum(yaml(port) + "    drainTimeout: 3s\n"));

    awaitOutcome("applied");
    assertThat(orders().config().drainTimeout()).hasSeconds(3);
    assertThat(orders().lifecycle().state()).isInstanceOf(VirtualClusterState.Stopped.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {"waiting", "invalid", "restart_required", "failed"})
  void shouldRenewAndRevokeWhileFileIsNotApplied(String outcome) throws Exception {
    try (var _ = LoopbackPorts.occupy(port + 4);
        var client = connect()) {
      Files.writeString(
          file,
          switch (outcome) {
            case "waiting" -> yaml(port).replace("filters:\n      - tenant-10\n", "filters: []\n");
            case "invalid" -> withChecksum(yaml(port) + "typo");
            case "restart_required" -> withChecksum(yaml(port) + "shutdown: { delay: 1s }\n");
            default -> withChecksum(yaml(port + 4));
          });
      if (!outcome.equals("waiting")) {
        awaitOutcome(outcome);
      }

      renewCertificate("second");
      await().atMost(TIMEOUT).until(() -> subject().contains("second"));
      Files.writeString(dir.resolve("ca.crl"), ca.crl(alice));

      assertClosed(client);
      awaitUnapplied(file);
      assertThat(orders().config().filters()).hasSize(1);
    }
  }

  @Test
  void shouldRevokeWhileGatewayKeyIsUnusableAndClearErrorAfterRevert() throws Exception {
    var key = Files.readString(dir.resolve("server.key"));
    try (var client = connect()) {
      Files.writeString(dir.resolve("server.key"), "broken");
      awaitOutcome("failed");

      Files.writeString(dir.resolve("ca.crl"), ca.crl(alice));

      assertClosed(client);
    }
    Files.writeString(dir.resolve("server.key"), key);
    awaitUnapplied();
  }

  @Test
  void shouldRenewGatewayCertificateWhileTargetFileIsUnusable() throws Exception {
    var trust = Files.writeString(dir.resolve("brokers.pem"), ca.root().toPem());
    stopServer();
    Files.writeString(
        file, yaml(port).replace(":1\" }", ":1\", tls: { trust: { storeFile: brokers.pem } } }"));
    startServer();

    Files.writeString(trust, "broken");
    awaitOutcome("failed");

    renewCertificate("second");

    await().atMost(TIMEOUT).until(() -> subject().equals("CN=second"));
    awaitUnapplied(trust);
  }

  @Test
  void shouldRenewGatewayWhileAnotherWithSameKeyHasUnusableCrl() throws Exception {
    var crl = Files.writeString(dir.resolve("other.crl"), ca.crl());
    var other =
        cluster("orders", port + 2)
            .replaceFirst("(?s).*gateways:\n", "")
            .replace("local", "other")
            .replace("ca.crl", "other.crl");
    stopServer();
    Files.writeString(file, yaml(port).replace("gateways:\n", "gateways:\n" + other));
    startServer();
    Files.writeString(crl, "broken");

    renewCertificate("second");

    await().atMost(TIMEOUT).until(() -> subject().equals("CN=second"));
    await().atMost(TIMEOUT).until(() -> get("/api/v1/unapplied-files").contains("gateway other"));
  }

  @Test
  void shouldRetryReloadUntilPortIsFree() throws Exception {
    try (var _ = LoopbackPorts.occupy(port + 4)) {
      Files.writeString(file, withChecksum(yaml(port + 4)));
      awaitOutcome("failed");
    }

    awaitOutcome("applied");
    assertThat(orders().config().gateways().getFirst().bootstrapAddress().port())
        .isEqualTo(port + 4);
  }

  @Test
  void shouldClearErrorWhenFailedChangeIsReverted() throws Exception {
    try (var _ = LoopbackPorts.occupy(port + 4)) {
      Files.writeString(file, yaml(port + 4));
      assertThat(send("POST", "/api/v1/reload").path("outcome").asText()).isEqualTo("failed");

      assertThat(get("/api/v1/unapplied-files")).contains("in use");

      Files.writeString(file, yaml(port));

      assertThat(get("/api/v1/unapplied-files")).isEqualTo("{\"files\":[],\"failures\":[]}");
      assertThat(send("GET", "/api/v1/virtual-clusters").toString()).doesNotContain("in use");
    }
  }

  @Test
  void shouldHoldChangedLoginUntilReload() throws Exception {
    startWithLogin();
    var loaded = orders().config().logins();
    var login = Files.writeString(dir.resolve("a.properties"), "# for someone else, and invalid");

    awaitWatchers();
    send("POST", "/api/v1/virtual-clusters/orders/drain?wait=true");
    send("POST", "/api/v1/virtual-clusters/orders/start?wait=true");

    assertThat(orders().lifecycle().state()).isInstanceOf(VirtualClusterState.Serving.class);
    assertThat(orders().config().logins()).isEqualTo(loaded);
    awaitUnapplied(login);
    assertThat(send("POST", "/api/v1/reload").toString()).contains("has no sasl.jaas.config");
    Files.writeString(login, PLAINTEXT);
    awaitUnapplied();
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void shouldNotTakeOverWithChangedLogin() throws Exception {
    var running = startWithLogin();
    stopServer();
    Files.writeString(file, withChecksum(running.replace("port: 0", "port: " + (port + 5))));
    startServer();
    Files.writeString(dir.resolve("a.properties"), PLAINTEXT + "# for someone else");
    var source = configFile();

    assertThatThrownBy(() -> ProxyServer.beginTakeOver(((Accepted) source.load()).config(), source))
        .hasMessageContainingAll("a.properties", "sluice reload");
  }

  @Test
  void shouldNotLoadDiscoveryCredentialsThatAreMeantForOtherBrokers() throws Exception {
    var running = startWithTarget("discovery: { propertiesFile: a.properties }");
    var loaded = orders().config().discoveryProperties();
    Files.writeString(file, running.replace(":1\"", ":2\""));

    // Reading this would fail the renewal.
    Files.writeString(dir.resolve("a.properties"), "security.protocol=SASL_SSL");
    renewCertificate("second");
    await().atMost(TIMEOUT).until(() -> subject().contains("second"));
    Files.writeString(dir.resolve("a.properties"), PLAINTEXT + "# for the other brokers");
    for (var name : List.of("third", "fourth")) { // The second follows all steps of the first.
      renewCertificate(name);
      await().atMost(TIMEOUT).until(() -> subject().contains(name));
    }

    assertThat(orders().config().discoveryProperties()).isEqualTo(loaded);
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void shouldTakeOverWithLoginThatFailsInBothProcesses() throws Exception {
    var running = startWithLogin();
    stopServer();
    Files.writeString(file, running.replace("port: 0", "port: " + (port + 5)));
    startServer();
    await().atMost(TIMEOUT).until(() -> !orders().loginProblems().isEmpty());
    var source = configFile();

    try (var old = server) {
      server = ProxyServer.beginTakeOver(((Accepted) source.load()).config(), source);
      server.completeTakeOver();
      assertThat(old.awaitShutdown()).isPresent();
    }
  }

  private String startWithLogin() throws Exception {
    return startWithTarget(
        "logins: [ { certificates: [ CN=alice, CN=bob ], propertiesFile: a.properties } ]");
  }

  private String startWithTarget(String keys) throws Exception {
    stopServer();
    Files.writeString(dir.resolve("a.properties"), PLAINTEXT);
    var yaml = yaml(port).replace(":1\" }", ":1\", " + keys + " }");
    Files.writeString(file, yaml);
    startServer();
    return yaml;
  }

  private void renewCertificate(String name) {
    var certificate = ca.issue(name, "ip:127.0.0.1");
    certificate.writeCertificateChain(dir.resolve("server.crt"));
    certificate.writePrivateKey(dir.resolve("server.key"));
  }

  private SSLSocket connect() throws Exception {
    var key =
        new PrivateKeyConfig.PemFiles(
            FileReference.read(alice.writeCertificateChain(dir.resolve("alice.crt"))),
            FileReference.read(alice.writePrivateKey(dir.resolve("alice.key"))),
            Optional.empty());
    var context =
        SslContextLoader.forJdkClient(
            new TlsConfig(
                Optional.of(key),
                new TrustConfig.Insecure(),
                AllowDenyList.DEFAULT,
                AllowDenyList.DEFAULT));
    var socket = (SSLSocket) context.getSocketFactory().createSocket("127.0.0.1", port);
    socket.setSoTimeout((int) TIMEOUT.toMillis());
    socket.startHandshake();
    return socket;
  }

  private void assertClosed(SSLSocket client) throws Exception {
    try {
      assertThat(client.getInputStream().read()).isNegative();
    } catch (SocketException | SSLException _) {
      // A reset closes it too.
    }
    await()
        .atMost(TIMEOUT)
        .until(
            () ->
                get("/metrics")
                    .lines()
                    .anyMatch(
                        line -> line.matches("sluice_disconnects_total.*\"untrusted\".* 1.0")));
  }

  private String subject() {
    return Objects.requireNonNull(orders().gatewayTls().get("local")).certificate().subject();
  }

  private VirtualClusterStatus orders() {
    return server.proxy().virtualCluster("orders").orElseThrow();
  }

  /** Gives both watchers the time to see all earlier changes. */
  private void awaitWatchers() {
    for (var name : List.of("polled", "polled-again")) {
      renewCertificate(name);
      await().atMost(TIMEOUT).until(() -> subject().equals("CN=" + name));
    }
  }

  private void awaitUnapplied(Path... files) {
    await()
        .atMost(TIMEOUT)
        .untilAsserted(
            () ->
                assertThat(
                        send("GET", "/api/v1/unapplied-files")
                            .path("files")
                            .valueStream()
                            .map(it -> Path.of(it.asText())))
                    .containsExactly(files));
  }

  private JsonNode awaitReload() {
    return await()
        .atMost(TIMEOUT)
        .until(() -> send("GET", "/api/v1/reloads/last"), last -> last.has("outcome"));
  }

  private void awaitOutcome(String outcome) {
    await()
        .atMost(TIMEOUT)
        .untilAsserted(
            () -> {
              var last = awaitReload();
              assertThat(last.path("outcome").asText()).as("%s", last).isEqualTo(outcome);
            });
  }

  private JsonNode send(String method, String path) throws Exception {
    return new ObjectMapper().readTree(exchange(method, path));
  }

  private String get(String path) throws Exception {
    return exchange("GET", path);
  }

  private String exchange(String method, String path) throws Exception {
    var uri = URI.create("http://127.0.0.1:" + server.managementPort() + path);
    return http.send(
            GeneratedTokens.request(uri).method(method, BodyPublishers.noBody()).build(),
            BodyHandlers.ofString())
        .body();
  }

  private static String yaml(int gatewayPort) {
    return """
        management: { port: 0 }
        network: { proxy: { unauthenticatedIdleTimeout: 1h } }
        filterDefinitions:
          - { name: tenant-1, type: TopicPrefix, config: { prefix: one. } }
          - { name: tenant-10, type: TopicPrefix, config: { prefix: ten. } }
        virtualClusters:
        """
        + cluster("orders", gatewayPort)
        + "    filters:\n      - tenant-10\n";
  }

  private static String cluster(String name, int gatewayPort) {
    return """
          - name: %s
            targetCluster: { bootstrapServers: "127.0.0.1:1" }
            gateways:
              - name: local
                portIdentifiesNode:
                  bootstrapAddress: 127.0.0.1:%d
                  nodeIdRanges: [ { name: all, start: 0, end: 0 } ]
                tls:
                  key: { certificateFile: server.crt, privateKeyFile: server.key }
                  trust: { storeFile: ca.pem, crlFile: ca.crl }
        """
        .formatted(name, gatewayPort);
  }
}
