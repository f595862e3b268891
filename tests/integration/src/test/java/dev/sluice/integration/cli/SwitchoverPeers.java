package dev.sluice.integration.cli;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.sluice.app.http.Json;
import dev.sluice.app.proxy.api.SwitchoverJson;
import dev.sluice.integration.fixture.ControlLogs;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.switchover.protocol.ControlLog;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Stands in for a proxy instance with the tenant {@code t.} and for a Kafka Connect worker, on one
 * HTTP port. The instance follows the real control log, and the mirror copies real records.
 */
final class SwitchoverPeers implements AutoCloseable {

  private static final String CLUSTER = "/api/v1/virtual-clusters/orders";

  private final HttpServer server;
  private final LocalCluster source;
  private final LocalCluster target;
  private final Admin targetAdmin;
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private volatile boolean mirrorRunning = true;
  private volatile String connectorConfig = "";
  private volatile Runnable beforeSync = () -> {};

  SwitchoverPeers(LocalCluster source, LocalCluster target, Admin targetAdmin) throws IOException {
    this.source = source;
    this.target = target;
    this.targetAdmin = targetAdmin;
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setExecutor(threads);
    server.createContext("/", this::handle);
    server.start();
  }

  String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  void beforeSync(Runnable action) {
    beforeSync = action;
  }

  String connectorConfig() {
    return connectorConfig;
  }

  boolean isMirrorRunning() {
    return mirrorRunning;
  }

  void startMirror() {
    threads.execute(
        () -> {
          var reading =
              Map.<String, Object>of(
                  "bootstrap.servers",
                  source.bootstrapServers(),
                  "isolation.level",
                  "read_committed",
                  "auto.offset.reset",
                  "earliest");
          var writing =
              Map.<String, Object>of(
                  "bootstrap.servers",
                  target.bootstrapServers(),
                  "max.request.size",
                  4 << 20,
                  "compression.type",
                  "lz4");
          try (var consumer =
                  new KafkaConsumer<>(
                      reading, new ByteArrayDeserializer(), new ByteArrayDeserializer());
              var producer =
                  new KafkaProducer<>(
                      writing, new ByteArraySerializer(), new ByteArraySerializer())) {
            consumer.assign(
                consumer.listTopics().values().stream()
                    .flatMap(List::stream)
                    .filter(partition -> partition.topic().startsWith("t."))
                    .map(partition -> new TopicPartition(partition.topic(), partition.partition()))
                    .toList());
            while (!threads.isShutdown()) {
              consumer.resume(consumer.paused());
              consumer.pause(mirrorRunning ? Set.of() : consumer.assignment());
              for (var record : consumer.poll(Duration.ofMillis(50))) {
                var _ =
                    producer.send(
                        new ProducerRecord<>(
                            record.topic(),
                            record.partition(),
                            record.timestamp(),
                            record.key(),
                            record.value(),
                            record.headers()));
              }
            }
          }
        });
  }

  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      var path = exchange.getRequestURI().getPath();
      if (exchange.getRequestMethod().equals("PUT") && path.endsWith("/config")) {
        connectorConfig =
            new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
      }
      var body = respond(path).getBytes(StandardCharsets.UTF_8);
      exchange.sendResponseHeaders(
          body.length == 0 ? 404 : 200, body.length == 0 ? -1 : body.length);
      exchange.getResponseBody().write(body);
    } catch (ExecutionException | InterruptedException e) {
      throw new IOException(e);
    }
  }

  private String respond(String path) throws ExecutionException, InterruptedException {
    return switch (path) {
      case "/api/v1/virtual-clusters" -> "{\"virtualClusters\":[" + status() + "]}";
      case CLUSTER -> status();
      case CLUSTER + "/connections" -> "{\"connections\":[{\"principal\":\"alice\"}]}";
      case CLUSTER + "/switchover/sync" -> {
        beforeSync.run();
        yield switchover();
      }
      case "/connectors/mirror/stop", "/connectors/mirror/resume" -> {
        mirrorRunning = path.endsWith("resume");
        yield "{}";
      }
      case "/connectors/mirror/config" -> connectorConfig;
      case "/connectors/mirror/offsets", CLUSTER + "/switchover/copy" -> "{}";
      case "/connectors/mirror/status" ->
          mirrorRunning
              ? "{\"connector\":{\"state\":\"RUNNING\"},\"tasks\":[{\"state\":\"RUNNING\"}]}"
              : "{\"connector\":{\"state\":\"STOPPED\"},\"tasks\":[]}";
      default -> throw new IllegalArgumentException(path);
    };
  }

  private String status() throws ExecutionException, InterruptedException {
    return """
    {"name":"orders","state":"serving","topicPrefix":"t.","upstream":{"clusterId":"%s"},"switchover":%s}"""
        .formatted(source.clusterId(), switchover());
  }

  private String switchover() throws ExecutionException, InterruptedException {
    var log = readControlLog();
    var phase = log.isUnfinished() ? "paused" : "ready";
    return Json.serialize(
        new SwitchoverJson(
            log.isCommitted() ? "moved" : phase,
            null,
            target.clusterId(),
            log.attempt(),
            0,
            List.of(new SwitchoverJson.ApiUse(ApiKeys.FETCH.id, (short) 12, "app")),
            false,
            null,
            null));
  }

  ControlLog readControlLog() throws ExecutionException, InterruptedException {
    return ControlLogs.read(target, targetAdmin, ControlLog.topicFor("t.", ""));
  }

  @Override
  public void close() {
    server.stop(0);
    threads.close();
  }
}
