// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import dev.sluice.app.ExposedMetrics;
import dev.sluice.app.LoopbackPorts;
import dev.sluice.app.MetricSeries;
import dev.sluice.app.PrometheusNames;
import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.proxy.config.ProxyConfigLoader;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import dev.sluice.app.proxy.reload.ReloadableConfigFile;
import dev.sluice.proxy.runtime.metrics.MetricDefinition;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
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
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares the scraped metrics with their definitions after traffic, a failure, a reload and a
 * drain.
 */
class MetricsScrapeTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Pattern SAMPLE =
      Pattern.compile("^(\\w+)(?:\\{(.*)\\})? [^ ]+$", Pattern.MULTILINE);
  private static final Pattern LABEL = Pattern.compile("(\\w+)=\"([^\"]*)\"");

  private static final short METADATA = 3;
  private static final short HEARTBEAT = 12;

  /** The stub broker never responds to a request with this correlation ID. */
  private static final int IGNORED_CORRELATION_ID = 99;

  /**
   * Metrics that need TLS, Kafka, old clients or a running virtual cluster. The proxy module's
   * tests, ManagementTlsTest and UpstreamReadinessTest cover them.
   */
  private static final Set<String> TESTED_ELSEWHERE =
      Set.of(
          "sluice_gateway_broker_port",
          "sluice_kafka_errors_total",
          "sluice_login_problems",
          "sluice_removed_api_requests_total",
          "sluice_upstream_broker_reachable",
          "sluice_upstream_broker_last_response_timestamp_seconds",
          "sluice_gateway_certificate_expiration_timestamp_seconds",
          "sluice_management_certificate_expiration_timestamp_seconds");

  private final HttpClient http = HttpClient.newHttpClient();
  private final HttpServer webhookServer;
  private final Path tokenFile;
  private final Path configFile;
  private final ServerSocket broker = bindLoopback();
  private final ServerSocket conflictingSocket;
  private final int basePort = LoopbackPorts.consecutive(4);
  private final ProxyServer server;

  MetricsScrapeTest(@TempDir Path directory) throws IOException {
    tokenFile = Files.writeString(directory.resolve("token"), "test-token");
    webhookServer =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    webhookServer.createContext(
        "/",
        exchange -> {
          exchange.sendResponseHeaders(204, -1);
          exchange.close();
        });
    webhookServer.start();
    Thread.ofVirtual().start(this::accept);
    conflictingSocket = LoopbackPorts.occupy(basePort + 2);
    var loader = new ProxyConfigLoader(ConfigSchema.loadProxy(), _ -> Optional.empty());
    var accepted = (Accepted) loader.load(config("1s"), Path.of("."));
    configFile = directory.resolve("proxy.yaml");
    server =
        ProxyServer.start(
            accepted.config(), new ReloadableConfigFile(loader, Optional.of(configFile)));
  }

  private String config(String drainTimeout) {
    return """
        management: { port: 0, tokenFile: '%s' }
        proxy:
          onVirtualClusterFailure:
            serve: remaining
            escalate: { url: "http://127.0.0.1:%d/" }
        virtualClusters:
          - name: orders
            drainTimeout: %s
            targetCluster: { bootstrapServers: "127.0.0.1:%d" }
            gateways: [ { name: local, portIdentifiesNode: { bootstrapAddress: "localhost:%d", bindAddress: 127.0.0.1, nodeIdRanges: [ { name: all, start: 0, end: 0 } ] } } ]
          - name: payments
            targetCluster: { bootstrapServers: "127.0.0.1:1" }
            gateways: [ { name: local, portIdentifiesNode: { bootstrapAddress: "localhost:%d", bindAddress: 127.0.0.1, nodeIdRanges: [ { name: all, start: 0, end: 0 } ] } } ]
        """
        .formatted(
            tokenFile,
            webhookServer.getAddress().getPort(),
            drainTimeout,
            broker.getLocalPort(),
            basePort,
            basePort + 2);
  }

  @AfterEach
  void tearDown() throws Exception {
    server.proxy().stop("test finished");
    assertThat(server.awaitShutdown()).isPresent();
    server.close();
    webhookServer.stop(0);
    broker.close();
    conflictingSocket.close();
    http.close();
  }

  @Test
  void shouldExposeExactlyTheDefinedMetrics() throws Exception {
    await("the webhook notification is delivered")
        .atMost(TIMEOUT)
        .until(() -> scrape().contains("delivered"));
    await("orders is serving").atMost(TIMEOUT).until(() -> isServing("orders"));
    try (var client = new Socket(InetAddress.getLoopbackAddress(), basePort)) {
      client.getOutputStream().write(heartbeat(1));
      assertThat(new DataInputStream(client.getInputStream()).readInt()).isEqualTo(6);
      // The reload is applied only partially because the port of payments is in use.
      Files.writeString(configFile, "reload: { watch: false }\n" + config("100ms"));
      post("/api/v1/reload", "", 409);
      client.getOutputStream().write(heartbeat(IGNORED_CORRELATION_ID));
      await("a request in flight")
          .atMost(TIMEOUT)
          .until(
              () -> scrape().contains("sluice_requests_in_flight{virtual_cluster=\"orders\"} 1.0"));
      post("/api/v1/virtual-clusters/orders/drain", "");
      await("the drain has completed")
          .atMost(TIMEOUT)
          .until(
              () ->
                  scrape()
                      .contains(
                          "sluice_drain_lost_requests_total{virtual_cluster=\"orders\"} 1.0"));
    }
    await("all defined metrics are exposed")
        .atMost(TIMEOUT)
        .untilAsserted(() -> assertThat(missingSeries(scrape())).isEmpty());

    assertThat(undefinedSamples(scrape())).as("samples missing from ExposedMetrics").isEmpty();
  }

  private static Set<String> missingSeries(String scraped) {
    var names = SAMPLE.matcher(scraped).results().map(m -> m.group(1)).collect(Collectors.toSet());
    return ExposedMetrics.ofProxy().stream()
        .filter(metric -> !TESTED_ELSEWHERE.contains(PrometheusNames.of(metric)))
        .flatMap(metric -> MetricSeries.namesOf(metric).stream())
        .filter(name -> !names.contains(name))
        .collect(Collectors.toSet());
  }

  private static List<String> undefinedSamples(String scraped) {
    return SAMPLE
        .matcher(scraped)
        .results()
        .filter(sample -> !sample.group(1).matches("(jvm|process|system)_.*"))
        .filter(
            sample ->
                ExposedMetrics.ofProxy().stream()
                    .noneMatch(metric -> matches(metric, sample.group(1), labels(sample.group(2)))))
        .map(sample -> sample.group())
        .toList();
  }

  private static boolean matches(
      MetricDefinition metric, String name, List<MetricDefinition.Label> sampleLabels) {
    return MetricSeries.namesOf(metric).contains(name)
        && sampleLabels.stream()
            .filter(label -> !label.name().equals("le"))
            .allMatch(
                label ->
                    metric.labels().stream()
                        .anyMatch(
                            defined ->
                                defined.name().equals(label.name())
                                    && (defined.values().isEmpty()
                                        || defined.values().containsAll(label.values()))))
        && sampleLabels.stream().filter(label -> !label.name().equals("le")).count()
            == metric.labels().size();
  }

  private static List<MetricDefinition.Label> labels(String text) {
    return text == null
        ? List.of()
        : LABEL
            .matcher(text)
            .results()
            .map(m -> new MetricDefinition.Label(m.group(1), "", List.of(m.group(2))))
            .toList();
  }

  private boolean isServing(String name) throws Exception {
    return scrape()
        .contains(
            "sluice_virtual_cluster_state{state=\"serving\",virtual_cluster=\"%s\"} 1.0"
                .formatted(name));
  }

  private String scrape() throws Exception {
    return http.send(
            HttpRequest.newBuilder(uri("/metrics"))
                .header("Authorization", "Bearer test-token")
                .build(),
            BodyHandlers.ofString())
        .body();
  }

  private void post(String path, String body) throws Exception {
    post(path, body, 200);
  }

  private void post(String path, String body, int status) throws Exception {
    var request =
        HttpRequest.newBuilder(uri(path))
            .header("Authorization", "Bearer test-token")
            .header("Content-Type", "application/yaml")
            .POST(BodyPublishers.ofString(body))
            .build();
    var response = http.send(request, BodyHandlers.ofString());
    assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
  }

  private URI uri(String path) {
    return URI.create("http://127.0.0.1:" + server.managementPort() + path);
  }

  /** Encodes a Heartbeat v0 request for client "c", group "g" and member "m". */
  private static byte[] heartbeat(int correlationId) {
    var frame = ByteBuffer.allocate(64);
    frame.putInt(0).putShort(HEARTBEAT).putShort((short) 0).putInt(correlationId);
    putString(frame, "c");
    putString(frame, "g");
    frame.putInt(1);
    putString(frame, "m");
    frame.putInt(0, frame.position() - Integer.BYTES);
    return Arrays.copyOf(frame.array(), frame.position());
  }

  private static void putString(ByteBuffer buffer, String text) {
    var bytes = text.getBytes(StandardCharsets.UTF_8);
    buffer.putShort((short) bytes.length).put(bytes);
  }

  private void accept() {
    try {
      while (true) {
        var connection = broker.accept();
        Thread.ofVirtual().start(() -> respondToHeartbeats(connection));
      }
    } catch (IOException _) {
      // The server socket was closed by tearDown.
    }
  }

  private static void respondToHeartbeats(Socket connection) {
    try (connection;
        var in = new DataInputStream(connection.getInputStream());
        var out = connection.getOutputStream()) {
      while (true) {
        var request = ByteBuffer.wrap(in.readNBytes(in.readInt()));
        int correlationId = request.getInt(Integer.BYTES);
        if (request.getShort(0) == METADATA) {
          // An empty version 2 response, from which the proxy learns that SASL is not required.
          var metadata = ByteBuffer.allocate(22).putInt(18).putInt(correlationId);
          out.write(metadata.putInt(0).putShort((short) -1).array());
        } else if (request.getShort(0) == HEARTBEAT && correlationId != IGNORED_CORRELATION_ID) {
          out.write(
              ByteBuffer.allocate(10).putInt(6).putInt(correlationId).putShort((short) 0).array());
        }
      }
    } catch (IOException _) {
      // The proxy closed the connection.
    }
  }

  private static ServerSocket bindLoopback() {
    try {
      return new ServerSocket(0, 10, InetAddress.getLoopbackAddress());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
