// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import dev.sluice.app.HeadlessBrowser;
import dev.sluice.app.LoopbackPorts;
import dev.sluice.app.TestReloaders;
import dev.sluice.app.proxy.api.ManagementConnector;
import dev.sluice.app.proxy.api.ManagementServer;
import dev.sluice.app.proxy.config.ManagementConfig;
import dev.sluice.proxy.lifecycle.Readiness;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy.Serve;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.protocol.MetadataProbeCodec;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.config.DrainConfig;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeIdRange;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeRouting;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.config.NetworkConfig;
import dev.sluice.proxy.runtime.config.ProxyConfig;
import dev.sluice.proxy.runtime.config.RedactedSource;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the dashboard in a real browser. Saves screenshots in {@code target/screenshots}. */
@Tag("integration")
class DashboardTest {

  /** Reserved for documentation by RFC 5737. */
  private static final String UNBINDABLE_ADDRESS = "192.0.2.1";

  private static final Path SCREENSHOT_DIR = Path.of("target", "screenshots");

  private static HeadlessBrowser browser;

  private final List<AutoCloseable> resources = new ArrayList<>();

  @BeforeAll
  static void startBrowser(@TempDir Path directory) throws Exception {
    browser = HeadlessBrowser.start(directory);
  }

  @AfterEach
  void stopProxy() throws Exception {
    browser.open("about:blank");
    browser.resize(1280, 900);
    for (var resource : resources.reversed()) {
      resource.close();
    }
  }

  @AfterAll
  static void stopBrowser() {
    if (browser != null) {
      browser.close();
    }
  }

  @Test
  void shouldShowFailureReasonAndStartCluster() throws Exception {
    var basePort = LoopbackPorts.consecutive(4);
    var conflictingSocket = LoopbackPorts.occupy(basePort + 2);
    resources.add(conflictingSocket);
    browser.open(
        startProxy(List.of(cluster("orders", basePort), cluster("payments", basePort + 2))));

    browser.awaitText("[data-cluster=payments]", "failed");
    browser.awaitText("[data-cluster=payments] .notice", Integer.toString(basePort + 2));
    browser.awaitText("#proxy", "1 of 2 serving");
    browser.awaitText("#live[data-live=yes]", "live");
    assertThat(browser.text("#clusters tbody"))
        .as("failed clusters are listed first")
        .contains("payments");

    conflictingSocket.close();
    browser.useGeneratedToken();
    browser.click("[data-cluster=payments] [data-action=start]");
    browser.awaitText("#prompt-title", "Start payments?");
    browser.click("#prompt button[value=yes]");

    browser.awaitText("[data-cluster=payments] .badge", "serving");
    browser.awaitText("#proxy[data-state=serving]", "serving");
    browser.awaitText("[data-cluster=payments] .column-upstream", "0 of 1 reachable");
    browser.click("[data-cluster=payments] a");
    browser.awaitText("#cluster:not([hidden]) #path", "connection refused");
    browser.awaitText("#history", "failed → initializing");
    assertThat(browser.text("#history")).doesNotContain("_");
    assertThat(browser.text(".diagram .current")).isEqualTo("serving");
    assertThat(diagramTransitions()).containsExactlyInAnyOrderElementsOf(documentedTransitions());
    assertThat(browser.text("#live")).isEqualTo("live");
    for (int width : List.of(375, 1280)) {
      browser.resize(width, 900);
      assertThat(clippedElements()).as("clipped at a width of %d", width).isEmpty();
    }
  }

  @Test
  void shouldShowBrokerLoginOfConnectionAndFailingLogin() throws Exception {

    browser.open(startProxy(List.of(cluster("orders", LoopbackPorts.consecutive(2)))));
    browser.awaitText("#clusters", "orders");
    browser.evaluate(
        """
        {
          const original = window.fetch;
          const connection = { id: 1, address: '10.0.0.7:5000', principal: 'alice', brokerLogin: '<b>shop',
              ageMs: 0, requestsInFlight: 0, requestBytes: 0, responseBytes: 0 };
          window.fetch = async (path, options) => path.includes('/reloads/') ? original(path, options) : Response.json({
            ...await (await original(path, options)).json(),
            ...(path.includes('/connections') ? { total: 1, matched: 1, connections: [connection] } : { loginProblems: ['cannot serve user alice: rejected'] }),
          });
          location.hash = '#/clusters/orders';
        }""");

    browser.awaitText("#cluster-header", "orders cannot serve user alice: rejected");
    browser.awaitText("#clients td.column-principal", "as <b>shop");
    assertThat(browser.text("#clients td.column-principal")).startsWith("alice");
  }

  @Test
  void shouldTellFailingWritesFromHarmlessLossOfBrokerOnPhone() throws Exception {
    int port = LoopbackPorts.consecutive(8);
    var brokerPorts = List.of(port + 6, port + 7);
    var writeError = new AtomicReference<>(Errors.NOT_ENOUGH_REPLICAS);
    startBroker(port + 6, brokerPorts, writeError);
    browser.resize(390, 844);
    browser.open(
        startProxy(
            List.of(
                clusterOfTwoBrokers("orders", port, port + 6),
                clusterOfTwoBrokers("payments", port + 3, port + 6))));
    browser.awaitText("#counts", "2 serving");
    var producer = new TestSocket(connect(port + 3));

    produceUntil(producer, () -> browser.text("#troubles").contains("Writes are failing"));

    assertThat(browser.texts("#troubles [data-tone=error]"))
        .singleElement()
        .asString()
        .startsWith("payments: Writes are failing")
        .contains("NOT_ENOUGH_REPLICAS");
    assertThat(browser.texts("#troubles [data-tone=warning]"))
        .containsExactly("orders: 1 of 2 brokers is unreachable.");
    assertThat(browser.texts("#troubles a")).containsExactly("payments", "orders");
    assertThat(browser.texts("#clusters a")).containsExactly("payments", "orders");
    assertThat(browser.text("#proxy[data-tone=error]")).contains("writes failing");
    assertThat(browser.text("#overview .page-title")).doesNotContain("Ready");
    assertThat(browser.title()).isEqualTo("writes failing · Sluice");
    var headlineBottom = "document.getElementById('proxy').getBoundingClientRect().bottom";
    assertThat(browser.evaluate(headlineBottom).asInt()).isLessThan(844);
    browser.screenshot(SCREENSHOT_DIR.resolve("trouble-overview.png"));

    browser.click("#troubles a");
    produceUntil(
        producer, () -> browser.text("#cluster:not([hidden])").startsWith("Writes are failing"));
    assertThat(browser.text("#cluster-header .badge[data-tone=error]")).contains("writes failing");
    assertThat(browser.title()).isEqualTo("payments · writes failing · Sluice");
    browser.screenshot(SCREENSHOT_DIR.resolve("trouble-cluster.png"));
    browser.pointAt("#clients");
    browser.awaitText("#clients .tag", "Produce: NOT_ENOUGH_REPLICAS");
    assertThat(browser.overflowing("html")).isEmpty();
    browser.screenshot(SCREENSHOT_DIR.resolve("trouble-connections.png"));

    writeError.set(Errors.NONE);
    startBroker(port + 7, brokerPorts, writeError);
    browser.click("#breadcrumb a");
    produceUntil(producer, () -> browser.title().equals("serving · Sluice"));
    assertThat(browser.text("#troubles")).isEmpty();
    assertThat(browser.text("#proxy[data-tone='']")).isEqualTo("serving");
    assertThat(browser.text("#overview .page-title")).contains("Ready");
  }

  @Test
  void shouldNotLookHealthyWhileNoBrokerIsReachable() throws Exception {
    browser.open(startProxy(List.of(cluster("orders", LoopbackPorts.consecutive(2)))));
    browser.awaitText("#overview:not([hidden]) td.column-upstream", "unreachable");

    assertThat(browser.title()).isEqualTo("brokers unreachable · Sluice");
    assertThat(browser.text("#proxy[data-tone=error]")).contains("brokers unreachable");
    assertThat(browser.text("#overview")).startsWith("orders: ").doesNotContain("Ready");
  }

  @Test
  void shouldBoundTroublesAndEscapeClientId() throws Exception {
    browser.open(startProxy(List.of(cluster("orders", LoopbackPorts.consecutive(2)))));
    browser.awaitText("#clusters", "orders");
    browser.evaluate(
        """
        {
          const plainFetch = window.fetch;
          const message = 'From <b>' + String.fromCodePoint(0x202e) + 'W'.repeat(200);
          window.fetch = async (path, init) => {
            if (path !== 'api/v1/virtual-clusters') return plainFetch(path, init);
            const status = await (await plainFetch(path, init)).json();
            const virtualClusters = [...'abcdefg'].map(name => ({
              ...status.virtualClusters[0],
              name,
              trouble: { severity: name === 'g' ? 'error' : 'warning', summary: 'reads failing', message },
            }));
            return Response.json({ ...status, virtualClusters });
          };
          document.dispatchEvent(new Event('visibilitychange'));
        }""");
    browser.resize(390, 844);
    browser.awaitText("#counts", "7 serving");

    assertThat(browser.text("#troubles [data-tone=error]")).startsWith("g: ");
    assertThat(browser.texts("#troubles a")).containsExactly("g", "a", "b", "c", "d");
    assertThat(browser.text("#troubles"))
        .contains("From <b>")
        .doesNotContain(Character.toString(0x202e))
        .endsWith("and 2 more");
    assertThat(browser.title()).contains("reads failing");
    assertThat(browser.overflowing("html")).isEmpty();
  }

  @Test
  void shouldShowRefusedClientsAndEndLeak() throws Exception {
    int port = LoopbackPorts.consecutive(2);
    var url =
        startProxy(
            List.of(
                cluster(
                    "orders",
                    "127.0.0.1",
                    port,
                    new LimitsConfig(1_000, 100, 32, 2, OptionalLong.empty()))));
    browser.open(url + "#/clusters/orders");
    browser.awaitText("#cluster:not([hidden]) #cluster-header", "Accepting connections.");

    var tlsClient = connect(port);
    tlsClient
        .getOutputStream()
        .write(HexFormat.of().parseHex("16030100a5010000a10303" + "00".repeat(32)));
    browser.awaitText(
        "[data-key=bad_request]",
        "1 from 127.0.0.1: Invalid Kafka request: received a TLS handshake");
    assertThat(browser.texts("#cluster-header [data-tone=error]"))
        .noneMatch(text -> text.contains("limit"));
    tlsClient.close();
    browser.evaluate("document.getElementById('clients').scrollIntoView()");
    browser.awaitText("#clients", "No clients are connected.");

    var leaked = List.of(connect(port), connect(port));
    browser.awaitText("#cluster-header", "limits.maxConnectionsPerAddress of 2 is reached");
    connect(port);
    browser.awaitText("[data-key=too_many_connections]", "1 connection in the last 5 minutes");
    assertThat(browser.text("#cluster-header .badge[data-tone]")).startsWith("serving");
    assertThat(browser.text("#cluster-header")).doesNotContain("Accepting connections.");
    assertThat(browser.evaluate("fetch('readyz').then(response => response.status)").asInt())
        .isEqualTo(200);
    browser.screenshot(SCREENSHOT_DIR.resolve("refused.png"));

    browser.click("#clients-toggles [data-key=address]");
    browser.awaitText("#clients td.column-value", "127.0.0.1");
    browser.useGeneratedToken();
    browser.click("#clients [data-action=close-all]");
    browser.awaitText("#prompt[open]", "127.0.0.1");
    browser.click("#prompt-confirm");
    for (var socket : leaked) {
      assertThat(socket.getInputStream().read()).isEqualTo(-1);
    }
  }

  @Test
  void shouldLoadOnlySameOriginResourcesAndLabelAllControls() throws Exception {
    var port = LoopbackPorts.consecutive(2);
    browser.open(startProxy(List.of(cluster("orders", port))));
    browser.awaitText("#clusters", "orders");

    var sameOrigin =
        browser.evaluate(
            "performance.getEntriesByType('resource').every("
                + "each => new URL(each.name).origin === location.origin)");
    assertThat(sameOrigin.asBoolean()).isTrue();
    // Every control must have an accessible name.
    var unlabeled =
        browser.evaluate(
            "[...document.querySelectorAll('button, input')].filter(each => !("
                + "each.textContent || each.getAttribute('aria-label') || each.labels?.length))"
                + ".length");
    assertThat(unlabeled.asInt()).isZero();
  }

  @Test
  void shouldShowAndFilterFiveHundredClusters() throws Exception {
    var port = LoopbackPorts.consecutive(2);
    var clusters = new ArrayList<VirtualClusterConfig>();
    for (int i = 0; i < 500; i++) {
      clusters.add(cluster("tenant-%03d".formatted(i), UNBINDABLE_ADDRESS, port));
    }
    browser.open(startProxy(clusters));

    browser.awaitText("#counts", "500 failed");
    assertThat(browser.texts("#clusters a")).hasSize(25).startsWith("tenant-000");
    browser.click("#clusters-pager [data-action=next]");
    assertThat(browser.text("#clusters-pager")).contains("26–50 of 500");
    assertThat(browser.texts("#clusters a")).startsWith("tenant-025");
    browser.screenshot(SCREENSHOT_DIR.resolve("many.png"));

    browser.evaluate("document.getElementById('filter').focus()");
    browser.type("tenant-42");
    assertThat(browser.texts("#clusters a")).hasSize(10).startsWith("tenant-420");
    browser.type("x");
    assertThat(browser.text("#clusters")).contains("No virtual cluster matches.");
  }

  @Test
  void shouldRequestOnlyWhatIsVisible() throws Exception {
    var port = LoopbackPorts.consecutive(2);
    browser.open(startProxy(List.of(cluster("orders", port))) + "#/clusters/orders");
    browser.awaitText("#cluster:not([hidden]) #cluster-header", "Accepting connections.");

    // Timers fire in order, so a refresh of the hidden page would start before nextTask returns.
    var requests =
        browser.evaluate(
            """
            (async () => {
              const nextTask = () => new Promise(done => setTimeout(done));
              const plainFetch = window.fetch;
              const requests = { hidden: [], visible: [] };
              window.fetch = (path, init) => {
                requests[document.hidden ? 'hidden' : 'visible'].push(path);
                return plainFetch(path, init);
              };
              const setHidden = value => {
                Object.defineProperty(document, 'hidden', { value, configurable: true });
                document.dispatchEvent(new Event('visibilitychange'));
              };
              setHidden(true);
              await nextTask();
              setHidden(false);
              while (requests.visible.length === 0) await nextTask();
              return requests;
            })()""");

    assertThat(requests.get("hidden")).isEmpty();
    assertThat(requests.get("visible"))
        .allMatch(
            path -> path.asText().matches("api/v1/(virtual-clusters/orders.*|unapplied-files)"));
  }

  /** Returns the state diagram and the search fields whose content is not entirely visible. */
  private static JsonNode clippedElements() throws Exception {
    return browser.evaluate(
        """
        {
          const clipped = [];
          const diagram = document.querySelector('.diagram');
          for (let parent = diagram.parentElement; parent; parent = parent.parentElement) {
            if (getComputedStyle(parent).overflowY !== 'visible'
                && diagram.getBoundingClientRect().bottom > parent.getBoundingClientRect().bottom) {
              clipped.push('diagram');
            }
          }
          // A placeholder cannot be measured, but the same text as a value can.
          for (const input of document.querySelectorAll('input[placeholder]')) {
            input.value = input.placeholder;
            if (input.scrollWidth > input.clientWidth) clipped.push(input.placeholder);
            input.value = '';
          }
          clipped;
        }""");
  }

  private List<String> diagramTransitions() throws Exception {
    var transitions = new ArrayList<String>();
    browser
        .evaluate(
            "[...document.querySelectorAll('[data-transition]')].map(each => each.dataset.transition)")
        .forEach(transition -> transitions.add(transition.asText()));
    transitions.remove("serving serving");
    return transitions;
  }

  private static List<String> documentedTransitions() throws IOException {
    var page = Files.readString(Path.of("..", "docs/proxy/lifecycle.md"));
    return Pattern.compile("^\\| `(\\w+)` \\|.*\\|(.*)\\|$", Pattern.MULTILINE)
        .matcher(page)
        .results()
        .flatMap(
            row ->
                Pattern.compile("\\w+")
                    .matcher(row.group(2))
                    .results()
                    .map(next -> row.group(1) + " " + next.group()))
        .toList();
  }

  /** Starts a broker that advertises all the ports, and answers every request as a write. */
  private void startBroker(int port, List<Integer> brokerPorts, AtomicReference<Errors> writeError)
      throws IOException {
    var metadata = new MetadataResponseData();
    for (int id = 0; id < brokerPorts.size(); id++) {
      var broker = new MetadataResponseData.MetadataResponseBroker().setNodeId(id);
      metadata.brokers().add(broker.setHost("127.0.0.1").setPort(brokerPorts.get(id)));
    }
    var metadataFrame =
        KafkaFrames.response(ApiKeys.METADATA, MetadataProbeCodec.VERSION, 0, metadata);
    resources.add(
        new StubBroker(
            new ServerSocket(port, 100, InetAddress.getLoopbackAddress()),
            client -> answerWrites(client, writeError),
            client -> client.write(metadataFrame)));
  }

  private static void answerWrites(TestSocket client, AtomicReference<Errors> error)
      throws IOException {
    for (var frame = client.tryReadFrame(); frame.isPresent(); frame = client.tryReadFrame()) {
      short code = Objects.requireNonNull(error.get()).code();
      var partition = new ProduceResponseData.PartitionProduceResponse().setErrorCode(code);
      var topic = new ProduceResponseData.TopicProduceResponse().setName("topic");
      var response = new ProduceResponseData();
      response.responses().add(topic.setPartitionResponses(List.of(partition)));
      int correlationId = KafkaFrames.correlationIdOfRequest(frame.get());
      client.write(KafkaFrames.response(ApiKeys.PRODUCE, 9, correlationId, response));
    }
  }

  private static void produceUntil(TestSocket producer, Callable<Boolean> condition) {
    await()
        .atMost(Duration.ofMinutes(1))
        .until(
            () -> {
              producer.write(KafkaFrames.produce(1, -1, 0)).readFrame();
              return condition.call();
            });
  }

  private Socket connect(int port) throws IOException {
    var socket = new Socket(InetAddress.getLoopbackAddress(), port);
    resources.add(socket);
    return socket;
  }

  private String startProxy(List<VirtualClusterConfig> clusters) throws Exception {
    var registry = new SimpleMeterRegistry();
    var proxy =
        ProxyOperations.start(
            new ProxyConfig(
                NetworkConfig.DEFAULT,
                new VirtualClusterFailurePolicy(Serve.REMAINING, Optional.empty()),
                clusters),
            registry);
    resources.add(
        () -> proxy.stop("test finished").toCompletableFuture().get(60, TimeUnit.SECONDS));
    var server =
        ManagementServer.start(
            ManagementConnector.create(
                new ManagementConfig(
                    "127.0.0.1",
                    0,
                    Optional.empty(),
                    Optional.empty(),
                    Readiness.Policy.ALL,
                    false)),
            Duration.ofSeconds(15),
            proxy,
            TestReloaders.withoutFile(proxy),
            () -> "");
    resources.add(server);
    return "http://127.0.0.1:" + server.port() + "/";
  }

  private static VirtualClusterConfig clusterOfTwoBrokers(String name, int port, int brokerPort) {
    return cluster(name, "127.0.0.1", port, LimitsConfig.DEFAULT, brokerPort, /* lastNodeId= */ 1);
  }

  private static VirtualClusterConfig cluster(String name, int port) {
    return cluster(name, "127.0.0.1", port);
  }

  private static VirtualClusterConfig cluster(String name, String bindAddress, int port) {
    return cluster(name, bindAddress, port, LimitsConfig.DEFAULT);
  }

  private static VirtualClusterConfig cluster(
      String name, String bindAddress, int port, LimitsConfig limits) {
    return cluster(name, bindAddress, port, limits, /* brokerPort= */ 1, /* lastNodeId= */ 0);
  }

  private static VirtualClusterConfig cluster(
      String name,
      String bindAddress,
      int port,
      LimitsConfig limits,
      int brokerPort,
      int lastNodeId) {
    var gateway =
        new GatewayConfig(
            "local",
            Optional.of(bindAddress),
            new Endpoint("localhost", port),
            new NodeRouting.ByPort(port + 1, List.of(new NodeIdRange("default", 0, lastNodeId))),
            "localhost");
    return new VirtualClusterConfig(
        name,
        DrainConfig.ofTimeout(Duration.ofSeconds(1)),
        List.of(new Endpoint("127.0.0.1", brokerPort)),
        List.of(gateway),
        limits,
        List.of(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        RedactedSource.NONE);
  }
}
