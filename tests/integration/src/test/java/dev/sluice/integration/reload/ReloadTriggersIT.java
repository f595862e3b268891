// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.reload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.app.ConfigChecksums;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.ports.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests each way of triggering a reload in a running {@code sluice proxy}. */
@Tag("integration")
class ReloadTriggersIT {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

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
  void shouldReloadValidConfigOnCommandSighupAndApiRequest() throws Exception {
    var file = writeConfig(dir.resolve("proxy.yaml"), 1, false);
    try (var proxy = startProxy(file)) {
      assertInvalidConfigIsReported(file);

      writeConfig(file, 2, false);
      try (var dryRun =
          SluiceProcess.start(
              "reload",
              "--dry-run",
              "--management-url",
              managementUrl(),
              "--token-file",
              tokenFile())) {
        assertThat(dryRun.awaitExit()).as("the broker is silent").isOne();
        assertThat(dryRun.output())
            .contains("orders", "changed", "No bootstrap server responds", "Reload planned");
      }
      assertThat(generation()).isEqualTo(1);

      assertThat(
              runSluice("reload", "--management-url", managementUrl(), "--token-file", tokenFile()))
          .contains("Changed drainTimeout.", "Reload applied: 1 of 1 virtual cluster affected");
      assertThat(generation()).isEqualTo(2);

      writeConfig(file, 3, false);
      proxy.signal("HUP");
      awaitGeneration(3);

      writeConfig(file, 4, false);
      assertThat(postReload("")).contains("\"outcome\":\"applied\"");
      assertThat(postReload(yaml(5, false))).contains("only for a dry run");
      assertThat(generation()).isEqualTo(4);
    }
  }

  /**
   * The kubelet updates a ConfigMap volume by pointing the {@code ..data} symlink at a new
   * directory.
   */
  @Test
  void shouldReloadWhenFileIsSwappedBySymlinkReplacedOrOverwritten() throws Exception {
    var data = dir.resolve("..data");
    Files.createSymbolicLink(data, createVersionDir(1));
    var file = dir.resolve("proxy.yaml");
    Files.createSymbolicLink(file, Path.of("..data", "proxy.yaml"));
    try (var _ = startProxy(file)) {
      var swap = dir.resolve("..data_tmp");
      Files.createSymbolicLink(swap, createVersionDir(2));
      Files.move(swap, data, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
      awaitGeneration(2);

      var next = writeConfig(dir.resolve("next.yaml"), 3, true);
      Files.move(next, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
      awaitGeneration(3);

      writeConfig(file, 4, true);
      awaitGeneration(4);
    }
  }

  private void assertInvalidConfigIsReported(Path file) throws Exception {
    Files.writeString(file, Files.readString(file).replace("drainTimeout: 1s", "drainTimout: 1s"));
    try (var command =
        SluiceProcess.start(
            "reload", "--management-url", managementUrl(), "--token-file", tokenFile())) {
      assertThat(command.awaitExit()).isEqualTo(1);
      assertThat(command.output())
          .contains(file + ":5:5: virtualClusters[0].drainTimout: unknown key", "drainTimeout")
          .contains("was not applied");
    }
    assertThat(generation()).isEqualTo(1);
  }

  private Path createVersionDir(int number) throws IOException {
    var versionDir = Files.createDirectory(dir.resolve("..version_" + number));
    writeConfig(versionDir.resolve("proxy.yaml"), number, true);
    return versionDir.getFileName();
  }

  private Path writeConfig(Path file, int drainTimeout, boolean watch) throws IOException {
    var text = yaml(drainTimeout, watch);
    return Files.writeString(file, watch ? ConfigChecksums.withChecksum(text) : text);
  }

  private String yaml(int drainTimeout, boolean watch) {
    return """
        management: { port: %d, tokenFile: token }
        reload: { watch: %s }
        virtualClusters:
          - name: orders
            drainTimeout: %ds
            targetCluster: { bootstrapServers: "127.0.0.1:%d" }
            gateways:
              - name: local
                portIdentifiesNode:
                  bootstrapAddress: "127.0.0.1:%d"
                  bindAddress: 127.0.0.1
                  nodeIdRanges: [ { name: all, start: 0, end: 0 } ]
        """
        .formatted(port + 2, watch, drainTimeout, silentBroker.getLocalPort(), port);
  }

  private SluiceProcess startProxy(Path file) throws IOException {
    Files.writeString(dir.resolve("token"), "test-token");
    return SluiceProcess.start("proxy", "-c", file.toString()).awaitReady(port + 2);
  }

  private static String runSluice(String... arguments) throws Exception {
    try (var command = SluiceProcess.start(arguments)) {
      assertThat(command.awaitExit()).as(command.output()).isZero();
      return command.output();
    }
  }

  private void awaitGeneration(int expected) {
    await("generation " + expected)
        .atMost(TIMEOUT)
        .until(this::generation, generation -> generation == expected);
  }

  private int generation() throws InterruptedException {
    var body = get("/api/v1/virtual-clusters/orders");
    return Integer.parseInt(body.replaceFirst("(?s)^.*?\"generation\":(\\d+).*$", "$1"));
  }

  private String tokenFile() {
    return dir.resolve("token").toString();
  }

  private String managementUrl() {
    return "http://127.0.0.1:" + (port + 2);
  }

  private String get(String path) throws InterruptedException {
    return send(
        HttpRequest.newBuilder(URI.create(managementUrl() + path))
            .header("Authorization", "Bearer test-token")
            .build());
  }

  private String postReload(String body) throws InterruptedException {
    return send(
        HttpRequest.newBuilder(URI.create(managementUrl() + "/api/v1/reload"))
            .header("Authorization", "Bearer test-token")
            .POST(body.isEmpty() ? BodyPublishers.noBody() : BodyPublishers.ofString(body))
            .build());
  }

  private static String send(HttpRequest request) throws InterruptedException {
    try (var http = HttpClient.newHttpClient()) {
      return http.send(request, BodyHandlers.ofString()).body();
    } catch (IOException e) {
      return "Request failed: " + e;
    }
  }
}
