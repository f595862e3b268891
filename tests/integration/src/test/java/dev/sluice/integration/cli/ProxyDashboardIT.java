// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.app.HeadlessBrowser;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the overview and the cluster page in Chromium, with a proxy process that requires a token
 * and a real Kafka cluster. Saves screenshots in {@code target/screenshots}.
 *
 * <p>The virtual cluster {@code orders} is healthy and has a producer, {@code payments} has an
 * unreachable bootstrap server and a certificate that expires soon, and {@code billing} has failed.
 */
@ExtendWith(SharedClusterExtension.class)
@Tag("integration")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ProxyDashboardIT {

  private static final String TOKEN = "a-token-for-the-dashboard";
  private static final String KEY_PASSWORD = "the-key-password";
  private static final String HOSTILE_CLIENT_ID =
      "<img src=x onerror=alert(1)>" + Character.toString(0x202e) + "gnp." + "W".repeat(5000);
  private static final int PORTS_PER_GATEWAY = 4;

  private final List<AutoCloseable> resources = new ArrayList<>();
  private HeadlessBrowser browser;
  private LocalCluster kafka;
  private Path configFile;
  private int basePort;
  private KafkaProducer<String, String> producer;
  private String topic;
  private Map<String, Object> aliceConfig;

  @BeforeAll
  void start(LocalCluster kafka, @TempDir Path dir) throws Exception {
    this.kafka = kafka;
    browser = register(HeadlessBrowser.start(dir));
    basePort = FreePorts.allocateRange(4 * PORTS_PER_GATEWAY + 1);
    register(new ServerSocket(gatewayPort(3), 1, InetAddress.getLoopbackAddress()));
    var authority = TestCertificateAuthority.create("ca");
    authority.root().writeCertificateChain(dir.resolve("ca.pem"));
    authority
        .issue("proxy", "dns:localhost")
        .writeKeyStore(dir.resolve("proxy.p12"), "PKCS12", KEY_PASSWORD);
    Files.writeString(dir.resolve("token"), TOKEN);
    configFile = dir.resolve("proxy.yaml");
    writeConfig("[]");
    register(SluiceProcess.start("proxy", "-c", configFile.toString()));
    topic = new JavaClients(kafka.bootstrapServers()).createTopic();

    browser.awaitPage("http://127.0.0.1:" + gatewayPort(4) + "/");
    browser.awaitText("#prompt[open]", "Management token required");
    assertThat(browser.text("#prompt")).doesNotContain("rejected", "invalid");
    browser.type("wrong");
    browser.press(HeadlessBrowser.Key.ENTER);
    browser.awaitText("#prompt[open]", "The token was rejected.");
    browser.type(TOKEN);
    browser.press(HeadlessBrowser.Key.ENTER);
    browser.awaitText("#counts", "2 serving");
    producer =
        register(
            new JavaClients("127.0.0.1:" + gatewayPort(0))
                .producer(Map.of("client.id", "checkout")));
    JavaClients.produce(producer, topic, 30);

    var keyStore =
        authority.issue("alice").writeKeyStore(dir.resolve("alice.p12"), "PKCS12", KEY_PASSWORD);
    aliceConfig =
        Map.of(
            "client.id",
            "ledger",
            "security.protocol",
            "SSL",
            "ssl.truststore.type",
            "PEM",
            "ssl.truststore.location",
            dir.resolve("ca.pem").toString(),
            "ssl.keystore.location",
            keyStore.toString(),
            "ssl.keystore.password",
            KEY_PASSWORD);
  }

  @BeforeEach
  void openOverview() throws Exception {
    browser.evaluate("document.getElementById('prompt').close(); location.hash = '#/'");
    browser.resize(1440, 1500);
    browser.awaitText("#overview:not([hidden])", "orders");
  }

  @AfterAll
  void stop() throws Exception {
    for (var resource : resources.reversed()) {
      resource.close();
    }
  }

  @Test
  void shouldListProblemsFirstAndShowTraffic() throws Exception {
    browser.awaitText("[data-cluster=billing] .notice", "port " + gatewayPort(3));
    browser.awaitText("[data-cluster=payments] .column-upstream", "degraded");
    browser.awaitText("[data-cluster=orders] .column-upstream", "3 of 3 reachable");
    assertThat(browser.texts("#clusters a")).containsExactly("billing", "payments", "orders");
    assertThat(browser.text("[data-cluster=payments] .notices"))
        .contains("127.0.0.1:1 is unreachable", "certificate of gateway tls expires in");

    await()
        .atMost(JavaClients.TIMEOUT)
        .untilAsserted(
            () -> {
              JavaClients.produce(producer, topic, 3);
              assertThat(browser.texts("[data-cluster=orders] .trend"))
                  .hasSize(3)
                  .allMatch(value -> value.matches(".*[1-9].*"));
            });
    assertThat(
            browser
                .evaluate("document.querySelector('[data-cluster=orders] .line').getAttribute('d')")
                .asText())
        .startsWith("M");
    saveScreenshots("overview");
  }

  @Test
  void shouldShowWhyClusterFailed() throws Exception {
    openCluster("billing");

    assertThat(browser.text("#cluster-header"))
        .contains("failed", "port " + gatewayPort(3), "Start");
    assertThat(browser.text("#history")).contains("initializing → failed");
    assertThat(browser.text("#clients")).contains("No clients are connected.");
    saveScreenshots("cluster-failed");
  }

  @Test
  void shouldShowPathAndRedactedConfigAndCloseConnectionsOfPrincipal() throws Exception {
    try (var alice = new JavaClients("localhost:" + gatewayPort(2)).producer(aliceConfig);
        var anonymous = connect(gatewayPort(1), "anonymous")) {
      JavaClients.produce(alice, topic, 30);
      openCluster("payments");

      browser.awaitText("#path [data-key=brokers]", "3 of 4 reachable");
      assertThat(browser.text("#path [data-key=brokers] .hop"))
          .contains("127.0.0.1:1", "unreachable", "connection refused");
      assertThat(browser.text("#path [data-key=gateways] [data-tone=warning]"))
          .contains("client certificate required", "certificate expires in");
      assertThat(browser.text("#path [data-key=filters]")).contains("audit", "AuditLog");
      assertThat(browser.text("#config"))
          .contains("proxy.p12", "storePassword")
          .doesNotContain(KEY_PASSWORD);
      saveScreenshots("cluster-degraded");

      browser.click("#clients-toggles [data-key=principal]");
      browser.awaitText("#clients td.column-value", "alice");
      saveScreenshots("counts");
      browser.click("#clients [data-action=close-all]");
      browser.awaitText("#prompt[open]", "alice");
      saveScreenshots("close-dialog");
      browser.click("#prompt-confirm");

      browser.awaitText("#toast", " connections.");
      sendApiVersions(anonymous, "anonymous");
      browser.pointAt("#clients");
    }

    browser.evaluate("document.dispatchEvent(new Event('visibilitychange'))");
    browser.awaitText("#clients", "No clients are connected.");
    browser.pointAt("h1");
  }

  @Test
  void shouldShowHostileClientIdAsTextAndFlagRemovedApiVersions() throws Exception {
    try (var _ = connect(gatewayPort(0), HOSTILE_CLIENT_ID);
        var legacy = connect(gatewayPort(0), "legacy")) {
      // The request is left incomplete, because the broker would disconnect the client.
      legacy.getOutputStream().write(requestHeader(ApiKeys.FETCH, 3, "legacy", 100));
      openCluster("orders");

      browser.awaitText("#clients", "Removed in Kafka 4.0: Fetch v3");
      assertThat(browser.text("#clients"))
          .contains("<img src=x onerror=alert(1)>", "gnp.WWW", "checkout", "apache-kafka-java")
          .doesNotContain(Character.toString(0x202e));
      assertThat(browser.texts("#clients img")).isEmpty();
      saveScreenshots("cluster");

      browser.click("#clients-toggles [data-key=removed]");
      awaitClientIds("legacy");
    }

    openOverview();
    browser.awaitText("#counts", "1 with removed API versions");
    assertThat(browser.text("[data-cluster=orders]")).contains("removed API versions");
    saveScreenshots("overview-removed-apis");
  }

  @Test
  void shouldPageClientsAndCloseTheOneUnderThePointer() throws Exception {
    var sockets = new ArrayList<Socket>();
    try {
      for (int i = 10; i < 32; i++) {
        sockets.add(connect(gatewayPort(0), "worker-" + i));
      }
      openCluster("orders");
      search("worker-");
      browser.awaitText("#clients-pager", "1–20 of 22");
      browser.click("#clients [data-sort=clientId]");
      browser.awaitText("#clients tbody tr", "worker-31");
      browser.click("#clients-pager [data-action=next]");
      awaitClientIds("worker-11", "worker-10");

      var button = "#clients tbody tr [data-action=close]";
      browser.pointAt(button);
      browser.evaluate(
          "document.querySelector('"
              + button
              + "').focus(); getSelection().selectAllChildren(document.querySelector('#clients bdi'))");
      sockets.add(connect(gatewayPort(0), "worker-99"));
      browser.evaluate("document.dispatchEvent(new Event('visibilitychange'))");
      browser.awaitText("#clients-pager", "of 23");

      awaitClientIds("worker-11", "worker-10");
      assertThat(browser.evaluate("getSelection().toString()").asText()).isEqualTo("worker-11");
      browser.press(HeadlessBrowser.Key.ENTER);
      browser.awaitText("#prompt[open]", "worker-11");
      // After a restart of the proxy, the same ID would belong to another address.
      rewriteNextResponse("limit=1000", "body.connections.forEach(each => each.address += '0')");
      browser.click("#prompt-confirm");
      browser.awaitText("#toast", "is already closed.");
      sendApiVersions(sockets.get(1), "worker-11");
      awaitClientIds("worker-12", "worker-11", "worker-10");

      browser.click("#clients tbody tr:nth-child(2) [data-action=close]");
      browser.awaitText("#prompt[open]", "worker-11");
      browser.click("#prompt-confirm");
      assertThat(sockets.get(1).getInputStream().read()).isEqualTo(-1);
      sendApiVersions(sockets.get(0), "worker-10");
      sendApiVersions(sockets.get(2), "worker-12");
    } finally {
      browser.pointAt("h1");
      for (var socket : sockets) {
        socket.close();
      }
    }
  }

  @Test
  void shouldPreviewImpactAndMarkRestartInCharts() throws Exception {
    try (var client = connect(gatewayPort(0), HOSTILE_CLIENT_ID)) {
      writeConfig("[ prefix ]");
      rewriteNextResponse(
          "dryRun",
          "body.virtualClusters.find(each => each.impact).impact.warning = 'No response.'");
      browser.click("#reload-plan");
      browser.awaitText("#prompt[open] .notice", "Warning for orders: No response.");
      browser.awaitText("#prompt[open] .impact", "Clients of orders");
      assertThat(effectOn("checkout")).contains("reconnect");
      saveScreenshots("reload-dialog");
      browser.click("#prompt-cancel");

      openCluster("orders");
      browser.click("#cluster-header [data-action=drain]");
      browser.awaitText("#prompt[open]", "Drain orders?");
      assertThat(effectOn("checkout")).contains("disconnect");
      assertThat(effectOn("<img src=x"))
          .contains("disconnect")
          .doesNotContain(Character.toString(0x202e));
      saveScreenshots("drain-dialog");
      browser.click("#prompt-cancel");
      sendApiVersions(client, "still-connected");

      rewriteNextResponse("dryRun", "body.warning = 'No response.'");
      browser.click("#cluster-header [data-action=restart]");
      browser.awaitText("#prompt[open] .notice", "Warning: No response.");
      assertThat(effectOn("checkout")).contains("keep");
      browser.click("#prompt-confirm");
      browser.awaitText("#markers", "restart");
      assertThat(browser.texts("#charts canvas")).hasSize(4);
      sendApiVersions(client, "still-connected");
    }
  }

  /** Runs a script on the {@code body} of the next response whose URL contains the given text. */
  private void rewriteNextResponse(String urlPart, String script) throws Exception {
    browser.evaluate(
        """
        {
          const plainFetch = window.fetch;
          window.fetch = async (path, init) => {
            if (!path.includes('%s')) return plainFetch(path, init);
            window.fetch = plainFetch;
            const body = await (await plainFetch(path, init)).json();
            %s;
            return Response.json(body);
          };
        }"""
            .formatted(urlPart, script));
  }

  private void openCluster(String name) throws Exception {
    browser.click("[data-cluster=" + name + "] a");
    browser.awaitText("#cluster:not([hidden]) h2", name);
  }

  private void search(String text) throws Exception {
    browser.evaluate("document.getElementById('clients-search').focus()");
    browser.type(text);
    await()
        .atMost(JavaClients.TIMEOUT)
        .untilAsserted(
            () ->
                assertThat(browser.texts("#clients tbody tr"))
                    .isNotEmpty()
                    .allMatch(row -> row.contains(text)));
  }

  private void awaitClientIds(String... expected) {
    await()
        .atMost(JavaClients.TIMEOUT)
        .untilAsserted(
            () ->
                assertThat(browser.texts("#clients .column-clientId bdi"))
                    .containsExactly(expected));
  }

  /** Returns the client's row in the open dialog. */
  private String effectOn(String clientId) throws Exception {
    return browser.texts("#prompt .impact tbody tr").stream()
        .filter(row -> row.contains(clientId))
        .findFirst()
        .orElseThrow();
  }

  /** Also checks that nothing is wider than a desktop or a phone screen. */
  private void saveScreenshots(String name) throws Exception {
    for (int width : List.of(375, 1440)) {
      browser.resize(width, width == 375 ? 3000 : 1500);
      browser.setColorScheme(width == 375 ? "dark" : "light");
      browser.screenshot(Path.of("target", "screenshots", name + "-" + width + ".png"));
      assertThat(browser.evaluate("document.documentElement.scrollWidth").asInt())
          .as(name)
          .isLessThanOrEqualTo(width);
      var clipped =
          browser.evaluate(
              "[...document.querySelectorAll('.impact .table-scroll')].some(each => each.scrollWidth > each.clientWidth)");
      assertThat(clipped.asBoolean()).as("the table of clients in %s is clipped", name).isFalse();
    }
  }

  private static Socket connect(int port, String clientId) throws IOException {
    var socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setSoTimeout((int) JavaClients.TIMEOUT.toMillis());
    sendApiVersions(socket, clientId);
    return socket;
  }

  /** Fails if the connection is closed. */
  private static void sendApiVersions(Socket socket, String clientId) throws IOException {
    socket.getOutputStream().write(requestHeader(ApiKeys.API_VERSIONS, 0, clientId, 0));
    var in = new DataInputStream(socket.getInputStream());
    in.skipNBytes(in.readInt());
  }

  /** Encodes the size and a version 1 header of a request whose body has the given size. */
  private static byte[] requestHeader(ApiKeys api, int version, String clientId, int bodyBytes) {
    var id = clientId.getBytes(StandardCharsets.UTF_8);
    int headerBytes = 3 * Short.BYTES + Integer.BYTES + id.length;
    return ByteBuffer.allocate(Integer.BYTES + headerBytes)
        .putInt(headerBytes + bodyBytes)
        .putShort(api.id)
        .putShort((short) version)
        .putInt(1)
        .putShort((short) id.length)
        .put(id)
        .array();
  }

  private int gatewayPort(int index) {
    return basePort + index * PORTS_PER_GATEWAY;
  }

  private String gateway(String host, int index) {
    return "portIdentifiesNode: { bootstrapAddress: '%s:%d', bindAddress: 127.0.0.1, nodeIdRanges: [ { name: all, start: 1, end: 3 } ] }"
        .formatted(host, gatewayPort(index));
  }

  private void writeConfig(String ordersFilters) throws IOException {
    Files.writeString(
        configFile,
        """
        management: { port: %1$d, tokenFile: token }
        reload: { watch: false }
        network: { proxy: { unauthenticatedIdleTimeout: 1h, partialFrameTimeout: 1h } }
        proxy: { onVirtualClusterFailure: { serve: remaining } }
        filterDefinitions:
          - { name: audit, type: AuditLog }
          - { name: prefix, type: TopicPrefix, config: { prefix: "orders." } }
        virtualClusters:
          - name: orders
            targetCluster: { bootstrapServers: "%2$s" }
            filters: %3$s
            gateways: [ { name: local, %4$s } ]
          - name: payments
            targetCluster: { bootstrapServers: "%2$s,127.0.0.1:1" }
            filters: [ audit ]
            gateways:
              - { name: local, %5$s }
              - name: tls
                %6$s
                tls:
                  key: { storeFile: proxy.p12, storePassword: { password: %7$s } }
                  trust: { storeFile: ca.pem, trustOptions: { clientAuth: REQUIRED } }
          - name: billing
            targetCluster: { bootstrapServers: "%2$s" }
            gateways: [ { name: local, %8$s } ]
        """
            .formatted(
                gatewayPort(4),
                kafka.bootstrapServers(),
                ordersFilters,
                gateway("127.0.0.1", 0),
                gateway("127.0.0.1", 1),
                gateway("localhost", 2),
                KEY_PASSWORD,
                gateway("127.0.0.1", 3)));
  }

  private <T extends AutoCloseable> T register(T resource) {
    resources.add(resource);
    return resource;
  }
}
