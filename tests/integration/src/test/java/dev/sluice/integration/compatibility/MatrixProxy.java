// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.app.http.GeneratedTokens;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.ports.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A proxy process with one virtual cluster per cell, so that cells can be reloaded and drained
 * independently. Thread-safe.
 */
final class MatrixProxy implements AutoCloseable {

  private static final ObjectMapper JSON = new ObjectMapper();

  /** Shorter than the drain timeout, so that a drain has to end because its clients have left. */
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  private final MatrixCluster cluster;
  private final Path configFile;
  private final Path logFile;
  private final int managementPort = FreePorts.allocate();
  private final Map<Cell, Integer> bootstrapPorts;
  private final Set<Cell> reloaded = new HashSet<>();
  private final HttpClient http = HttpClient.newHttpClient();
  private final SluiceProcess process;

  /**
   * Starts the process without waiting for it.
   *
   * @param directory the cluster's directory, which holds the certificates
   * @param logFile receives the proxy's log when it is closed
   */
  MatrixProxy(MatrixCluster cluster, List<Cell> cells, Path directory, Path logFile)
      throws IOException {
    this.cluster = cluster;
    this.configFile = directory.resolve("proxy.yaml");
    this.logFile = logFile;
    this.bootstrapPorts =
        cells.stream().collect(Collectors.toMap(cell -> cell, _ -> FreePorts.allocateRange(4)));
    writeConfig();
    var hosts =
        Files.writeString(
            directory.resolve("hosts"), "127.0.0.1 localhost " + MatrixCluster.UPSTREAM_HOST);
    var options = System.getenv().getOrDefault("JAVA_OPTS", "") + " -Djdk.net.hosts.file=" + hosts;
    this.process =
        SluiceProcess.start(Map.of("JAVA_OPTS", options), "proxy", "-c", configFile.toString());
  }

  /** Waits until the cell's virtual cluster is serving, and returns its address. */
  String bootstrapServers(Cell cell) {
    awaitState(cell, "serving");
    return "127.0.0.1:" + bootstrapPorts.get(cell);
  }

  /**
   * Changes a limit of the cell's virtual cluster. Concurrent reloads would supersede each other.
   */
  synchronized void reload(Cell cell) throws Exception {
    reloaded.add(cell);
    writeConfig();
    var result = send("POST", "reload");
    assertThat(result.path("virtualClusters"))
        .filteredOn(change -> change.path("name").asText().equals(cell.name()))
        .singleElement()
        .satisfies(
            change -> {
              assertThat(change.path("outcome").asText()).as("outcome").isEqualTo("applied");
              assertThat(change.at("/connections/kept").asInt()).as("kept").isPositive();
              assertThat(change.requiredAt("/connections/forceClosed").asInt())
                  .as("force-closed")
                  .isZero();
            });
  }

  /**
   * Drains the cell's virtual cluster, starts it again and returns the duration of the drain.
   *
   * @throws AssertionError if the drain timed out or force-closed a connection
   */
  Duration drainAndStart(Cell cell) throws Exception {
    send("POST", path(cell) + "/drain");
    awaitState(cell, "stopped");
    // The report is published after the state, and replaces that of the reload.
    var status = awaitStatus(cell, "/lastDrain/kept", "0");
    var report = status.path("lastDrain");
    assertThat(report.path("closed").asInt()).as("drained connections").isPositive();
    assertThat(status.at("/reason/code").asText()).as("drain %s", report).isEqualTo("drained");
    assertThat(report.required("forceClosed").asInt()).as("force-closed in %s", report).isZero();
    send("POST", path(cell) + "/start");
    awaitState(cell, "serving");
    return Duration.ofMillis(report.path("durationMs").asLong());
  }

  private JsonNode awaitState(Cell cell, String state) {
    return awaitStatus(cell, "/state", state);
  }

  private JsonNode awaitStatus(Cell cell, String field, String value) {
    return await(cell.name() + field + " is " + value)
        .atMost(TIMEOUT)
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(() -> send("GET", path(cell)), status -> status.at(field).asText().equals(value));
  }

  private static String path(Cell cell) {
    return "virtual-clusters/" + cell.name();
  }

  private JsonNode send(String method, String path) throws IOException, InterruptedException {
    var request =
        GeneratedTokens.request(
                URI.create("http://127.0.0.1:" + managementPort + "/api/v1/" + path))
            .method(method, HttpRequest.BodyPublishers.noBody())
            .timeout(TIMEOUT)
            .build();
    var response = http.send(request, HttpResponse.BodyHandlers.ofString());
    if (response.statusCode() != 200) {
      throw new IOException(method + " " + path + " returned " + response.body());
    }
    return JSON.readTree(response.body());
  }

  private void writeConfig() throws IOException {
    Files.writeString(
        configFile,
        """
        management: { port: %d }
        reload: { watch: false }
        network: { proxy: { shutdownTimeout: 10m } }
        virtualClusters:
        %s"""
            .formatted(
                managementPort,
                bootstrapPorts.keySet().stream()
                    .map(this::virtualCluster)
                    .collect(Collectors.joining())));
  }

  private String virtualCluster(Cell cell) {
    var key = "key: { certificateFile: proxy.crt, privateKeyFile: proxy.key }";
    var trust = "trust: { storeFile: ca.crt }";
    var clientAuth = "trust: { storeFile: ca.crt, trustOptions: { clientAuth: REQUIRED } }";
    return """
          - name: %s
            drainTimeout: 10m
            limits: { maxConnections: %d }
            targetCluster:
              bootstrapServers: "%s"
              %s
            gateways:
              - name: local
                portIdentifiesNode:
                  bootstrapAddress: "127.0.0.1:%d"
                  nodeIdRanges: [{ name: brokers, start: 1, end: 3 }]
                %s
        """
        .formatted(
            cell.name(),
            reloaded.contains(cell) ? 2000 : 1000,
            cluster.bootstrapServers(cell.security().upstreamListener()),
            switch (cell.security()) {
              case PLAINTEXT -> "";
              case SCRAM -> "tls: { %s }".formatted(trust);
              case MTLS -> "tls: { %s, %s }".formatted(key, trust);
            },
            bootstrapPorts.get(cell),
            switch (cell.security()) {
              case PLAINTEXT -> "";
              case SCRAM -> "tls: { %s }".formatted(key);
              case MTLS -> "tls: { %s, %s }".formatted(key, clientAuth);
            });
  }

  @Override
  public void close() throws IOException {
    try (process;
        http) {
      Files.writeString(logFile, process.output());
    }
  }
}
