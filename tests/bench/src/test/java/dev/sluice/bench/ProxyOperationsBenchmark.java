// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench;

import static dev.sluice.bench.OperationTimer.awaitPage;
import static dev.sluice.bench.OperationTimer.get;
import static dev.sluice.bench.OperationTimer.leavePage;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.app.HeadlessBrowser;
import dev.sluice.bench.process.BenchCluster;
import dev.sluice.bench.process.ProxyLauncher;
import dev.sluice.bench.process.ProxyVariant;
import dev.sluice.bench.process.RunningProxy;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.localcluster.ports.KafkaSockets;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.MetadataRequestData;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Times the operations of a proxy whose first virtual cluster has many idle connections. It runs
 * only when it is named, as by {@code tests/bench/operations}, and asserts no time limit.
 */
@ParameterizedClass
@CsvSource({"8, 800", "80, 8000"})
class ProxyOperationsBenchmark {

  private static final String NAME = "c0";
  private static final String PATH = "/api/v1/virtual-clusters/" + NAME;

  private final int virtualClusters;
  private final int connections;
  private final List<Socket> sockets = new ArrayList<>();
  private int connectionLimit = 20_000;

  @TempDir private Path dir;
  private OperationTimer timer;
  private BenchCluster cluster;
  private RunningProxy proxy;

  ProxyOperationsBenchmark(int virtualClusters, int connections) {
    this.virtualClusters = virtualClusters;
    this.connections = connections;
  }

  @BeforeEach
  void startProxy() throws Exception {
    timer =
        new OperationTimer(
            "%d virtual clusters, %d connections".formatted(virtualClusters, connections));
    cluster = BenchCluster.start();
    var launcher = new ProxyLauncher(cluster, Map.of(ProxyVariant.Program.SLUICE, timer.sluice()));
    int port = FreePorts.allocateRange(2 * virtualClusters);
    var yaml = new StringBuilder();
    for (int i = 0; i < virtualClusters; i++) {
      var keys = i == 0 ? limit() : "";
      yaml.append(launcher.virtualCluster("c" + i, port + 2 * i, ProxyVariant.Security.NONE, keys));
    }
    proxy = launcher.startSluice(ProxyVariant.SLUICE, "operations", port, yaml.toString());
    reconnect();
  }

  @AfterEach
  void stopProxy() throws IOException {
    disconnect();
    if (proxy != null) {
      proxy.close();
    }
    if (cluster != null) {
      cluster.close();
    }
  }

  @Test
  void shouldTimeOperations() throws Exception {
    timeCommands();
    timeApi();
    try (var browser = HeadlessBrowser.start(dir)) {
      timeDashboard(browser);
    }
    startAndReconnect();
    timer.time("sluice proxy --take-over", this::reconnect, this::takeOver);
  }

  private void timeCommands() throws Exception {
    timer.time("sluice validate", () -> timer.command("validate", "-c", proxy.config().toString()));
    timer.time("sluice status", () -> manage("status"));
    timer.time("sluice connections", () -> manage("connections", NAME));
    timer.time(
        "sluice connections --count-by", () -> manage("connections", NAME, "--count-by=address"));
    timer.time("sluice reload", this::raiseLimit, () -> manage("reload"));
    timer.time("sluice restart", () -> manage("restart", NAME));
    timer.time("sluice drain", this::startAndReconnect, () -> manage("drain", NAME));
    startAndReconnect();
  }

  private void timeApi() throws Exception {
    String url = proxy.managementUrl();
    timer.time("GET /metrics", () -> get(url + "/metrics"));
    timer.time("GET virtual-clusters", () -> get(url + "/api/v1/virtual-clusters"));
    timer.time("GET connections", () -> get(url + PATH + "/connections"));
    timer.time("GET connections/counts", () -> get(url + PATH + "/connections/counts?by=address"));
    timer.time(
        "POST reload", this::raiseLimit, () -> assertThat(proxy.reload()).contains("\"applied\""));
    timer.time("POST restart", () -> proxy.send("POST", PATH + "/restart?wait=true"));
    timer.time(
        "POST drain", this::startAndReconnect, () -> proxy.send("POST", PATH + "/drain?wait=true"));
    startAndReconnect();
  }

  private void timeDashboard(HeadlessBrowser browser) throws Exception {
    timer.time(
        "Dashboard: open the overview",
        () -> leavePage(browser),
        () -> {
          browser.open(proxy.managementUrl());
          awaitPage(browser, isVisible("#clusters tbody tr"));
        });
    timer.time(
        "Dashboard: open the connections", () -> leavePage(browser), () -> openCluster(browser));
    timer.time(
        "Dashboard: count connections",
        () -> reopenCluster(browser),
        () -> {
          browser.click(".count-by");
          awaitPage(browser, isVisible("#clients td.column-count"));
        });
    timer.time(
        "Dashboard: search connections",
        () -> reopenCluster(browser),
        () -> {
          browser.evaluate("document.querySelector('#clients-search').focus()");
          browser.type(":" + sockets.getLast().getLocalPort());
          awaitPage(browser, "document.querySelectorAll('#clients tbody tr').length === 1");
        });
    timer.time(
        "Dashboard: drain",
        () -> {
          startAndReconnect();
          reopenCluster(browser);
          browser.useGeneratedToken();
          browser.click("#cluster-header [data-action=drain]");
          awaitPage(browser, isVisible("#prompt-confirm"));
        },
        () -> {
          browser.click("#prompt-confirm");
          awaitPage(browser, isVisible("#cluster-header [data-action=start]"));
        });
  }

  /** Waits until the old process has closed every connection, and then stops that process. */
  private void takeOver() throws IOException, InterruptedException {
    try (var old = proxy) {
      proxy = old.startSuccessor();
      for (var socket : sockets) {
        socket.setSoTimeout((int) OperationTimer.TIMEOUT.toMillis());
        assertThat(socket.getInputStream().read()).isEqualTo(-1);
      }
    }
  }

  private void reopenCluster(HeadlessBrowser browser) throws Exception {
    leavePage(browser);
    openCluster(browser);
  }

  private void openCluster(HeadlessBrowser browser) throws Exception {
    browser.open(proxy.managementUrl() + "/#/clusters/" + NAME);
    awaitPage(browser, isVisible("#clients tbody tr"));
    browser.evaluate("document.querySelector('#clients').scrollIntoView()");
  }

  private static String isVisible(String selector) {
    return "document.querySelector('%s')?.checkVisibility()".formatted(selector);
  }

  private void manage(String... arguments) throws IOException, InterruptedException {
    var all = new ArrayList<>(List.of(arguments));
    all.add("--management-url=" + proxy.managementUrl());
    timer.command(all.toArray(String[]::new));
  }

  private String limit() {
    return "limits: { maxConnections: %d }".formatted(connectionLimit);
  }

  private void raiseLimit() throws IOException {
    String previous = limit();
    connectionLimit++;
    Files.writeString(proxy.config(), Files.readString(proxy.config()).replace(previous, limit()));
  }

  /** Also checks that the operations since the last drain have kept every connection. */
  private void startAndReconnect() throws IOException, InterruptedException {
    if (read(PATH).required("state").asText().equals("stopped")) {
      proxy.send("POST", PATH + "/start?wait=true");
      reconnect();
    }
    assertThat(read(PATH + "/connections").required("total").asInt()).isEqualTo(connections);
  }

  private JsonNode read(String path) throws IOException, InterruptedException {
    return new ObjectMapper().readTree(proxy.send("GET", path));
  }

  private void reconnect() throws IOException {
    disconnect();
    while (sockets.size() < connections) {
      var socket = new Socket(InetAddress.getLoopbackAddress(), proxy.port());
      sockets.add(socket);
      // A reset frees the port at once, so that the next rounds do not run out of ports.
      socket.setSoLinger(true, 0);
      var _ = KafkaSockets.exchange(socket, new MetadataRequestData(), (short) 12, 1);
    }
  }

  private void disconnect() throws IOException {
    for (var socket : sockets) {
      socket.close();
    }
    sockets.clear();
  }
}
