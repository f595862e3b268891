// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.http.GeneratedTokens;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.ports.FreePorts;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the signal handling and exit status of {@code sluice proxy}, with a broker that never
 * responds.
 */
@Tag("integration")
class ProxyProcessIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @TempDir private Path dir;
  private ServerSocket silentBroker;
  private int port;

  @BeforeEach
  void setUp() throws IOException {
    // Connections complete in the backlog and are never read.
    silentBroker = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    port = FreePorts.allocateRange(3);
  }

  @AfterEach
  void tearDown() throws IOException {
    silentBroker.close();
  }

  @Test
  void shouldExitWithZeroOnSigterm() throws Exception {
    try (var proxy = startProxy()) {
      proxy.signal("TERM");

      assertThat(proxy.awaitExit()).as(proxy.output()).isZero();
    }
  }

  @Test
  void shouldShutDownGracefullyOnSigtermAsSoonAsGatewayListens() throws Exception {
    try (var proxy = SluiceProcess.start("proxy", "-c", writeConfig())) {
      await("the gateway listens")
          .atMost(TIMEOUT)
          .pollInterval(Duration.ofMillis(5))
          .until(() -> !isConnectionRefused());

      ProcessHandle.of(proxy.pid()).orElseThrow().destroy();

      assertThat(proxy.awaitExit()).as(proxy.output()).isZero();
      assertThat(proxy.output()).contains("the process received SIGTERM", "Proxy stopped");
    }
  }

  @Test
  void shouldServeCountDroppedLinesAndExitWhileStandardErrorIsFull() throws Exception {
    var launcher = SluiceProcess.home().resolve("bin").resolve("sluice").toString();
    var builder = new ProcessBuilder(launcher, "proxy", "-c", writeConfig());
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    var proxy = builder.start(); // Nothing reads its pipes.
    try {
      await("the proxy is ready")
          .atMost(TIMEOUT)
          .until(() -> get("/readyz").contains("\"ready\":true"));

      try (var http = HttpClient.newHttpClient()) {
        // The path of every change is logged, even if it does not exist.
        var uri = URI.create("http://127.0.0.1:" + (port + 2) + "/" + "x".repeat(7000));
        var change = GeneratedTokens.request(uri).POST(BodyPublishers.noBody()).timeout(TIMEOUT);
        for (int i = 0; i < 700; i++) {
          http.send(change.build(), BodyHandlers.discarding());
        }
      }

      // An event loop logs each of these before it closes the connection.
      for (var garbage : List.of(new byte[] {-1, -1, -1, -1}, new byte[] {127, 0, 0, 0})) {
        try (var client = new Socket(InetAddress.getLoopbackAddress(), port)) {
          client.setSoTimeout((int) TIMEOUT.toMillis());
          client.getOutputStream().write(Arrays.copyOf(garbage, 16));
          assertThat(client.getInputStream().read()).isEqualTo(-1);
        }
      }

      assertThat(get("/metrics")).containsPattern("sluice_log_dropped_lines_total [1-9]");
      proxy.toHandle().destroy(); // Process.destroy would close the pipe.
      assertThat(proxy.waitFor(TIMEOUT)).as("the proxy has exited").isTrue();
      assertThat(proxy.exitValue()).isZero();
    } finally {
      proxy.destroyForcibly().waitFor();
    }
  }

  @Test
  void shouldServeDuringShutdownDelayAndExitImmediatelyOnSecondSigterm() throws Exception {
    try (var proxy = startProxy("shutdown: { delay: 1h }\n")) {
      proxy.signal("TERM");
      await("the proxy is shutting down")
          .atMost(TIMEOUT)
          .until(() -> get("/readyz").contains("is shutting down"));
      assertThat(get("/readyz/orders")).contains("\"ready\":false");
      try (var status =
          SluiceProcess.start("status", "--management-url", "http://127.0.0.1:" + (port + 2))) {
        assertThat(status.awaitExit()).isEqualTo(ExitStatus.WARNING);
        assertThat(status.stdout()).contains("serving", "The proxy is shutting down");
      }
      proxy.signal("TERM");

      assertThat(proxy.awaitExit()).as(proxy.output()).isEqualTo(128 + 15);
    }
  }

  @Test
  void shouldClosePortsBeforeDrainWhenConfigured() throws Exception {
    try (var proxy = startProxy("shutdown: { closePortsFirst: true }\n");
        var client = new Socket(InetAddress.getLoopbackAddress(), port)) {
      client.getOutputStream().write(apiVersionsRequest());
      await("the request is in flight")
          .atMost(TIMEOUT)
          .until(
              () -> get("/metrics").contains("requests_in_flight{virtual_cluster=\"orders\"} 1.0"));

      proxy.signal("TERM");
      await("the port is closed").atMost(TIMEOUT).until(this::isConnectionRefused);

      assertThat(get("/api/v1/virtual-clusters/orders")).contains("\"state\":\"draining\"");
      proxy.signal("TERM");
      assertThat(proxy.awaitExit()).as(proxy.output()).isEqualTo(128 + 15);
    }
  }

  private boolean isConnectionRefused() throws IOException {
    try (var _ = new Socket(InetAddress.getLoopbackAddress(), port)) {
      return false;
    } catch (ConnectException _) {
      return true;
    }
  }

  @Test
  void shouldExitWithOneWhenPortIsInUse() throws Exception {
    try (var _ = new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
        var proxy = SluiceProcess.start("proxy", "-c", writeConfig())) {
      assertThat(proxy.awaitExit()).as(proxy.output()).isEqualTo(1);
      assertThat(proxy.output()).contains("port " + port).doesNotContain("\tat ");
    }
  }

  @Test
  void shouldExitWithOneWhenConfigIsInvalid() throws Exception {
    var file = Files.writeString(dir.resolve("with space.yaml"), "virtualClusters: []\n");
    try (var proxy = SluiceProcess.start("proxy", "-c", file.toString())) {
      assertThat(proxy.awaitExit()).isEqualTo(1);
      assertThat(proxy.output()).contains(file + ":1:18: virtualClusters: must be");
    }
  }

  @Test
  void shouldExitWithTwoOnUsageErrorThroughSymlink() throws Exception {
    var bin = Files.createSymbolicLink(dir.resolve("bin"), SluiceProcess.home().resolve("bin"));
    var link = Files.createSymbolicLink(dir.resolve("s"), bin.resolve("sluice"));
    try (var proxy = SluiceProcess.start(link, "proxy")) {
      assertThat(proxy.awaitExit()).isEqualTo(2);
    }
  }

  private SluiceProcess startProxy() throws IOException {
    return startProxy("");
  }

  private SluiceProcess startProxy(String extraYaml) throws IOException {
    var file = Path.of(writeConfig());
    Files.writeString(file, extraYaml + Files.readString(file));
    return SluiceProcess.start("proxy", "-c", file.toString()).awaitReady(port + 2);
  }

  private String writeConfig() throws IOException {
    var yaml =
        """
        management: { port: %d }
        network: { proxy: { shutdownTimeout: 1h, unauthenticatedIdleTimeout: 1h } }
        virtualClusters:
          - name: orders
            drainTimeout: 1h
            targetCluster: { bootstrapServers: "127.0.0.1:%d" }
            gateways:
              - name: local
                portIdentifiesNode:
                  bootstrapAddress: "127.0.0.1:%d"
                  bindAddress: 127.0.0.1
                  nodeIdRanges: [ { name: all, start: 0, end: 0 } ]
        """
            .formatted(port + 2, silentBroker.getLocalPort(), port);
    return Files.writeString(dir.resolve("proxy.yaml"), yaml).toString();
  }

  private String get(String path) throws InterruptedException {
    try (var http = HttpClient.newHttpClient()) {
      var uri = URI.create("http://127.0.0.1:" + (port + 2) + path);
      return http.send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString()).body();
    } catch (IOException e) {
      return "Request failed: " + e;
    }
  }

  /** Version 0: header (key, version, correlation id, client id) and no body. */
  private static byte[] apiVersionsRequest() {
    var clientId = "it".getBytes(StandardCharsets.UTF_8);
    var request = ByteBuffer.allocate(4 + 2 + 2 + 4 + 2 + clientId.length);
    request.putInt(request.capacity() - 4).putShort((short) 18).putShort((short) 0).putInt(1);
    return request.putShort((short) clientId.length).put(clientId).array();
  }
}
