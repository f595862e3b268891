package dev.sluice.integration.reload;

import static dev.sluice.integration.fixture.JavaClients.getResult;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.switchover.SwitchoverMapFile;
import dev.sluice.filters.switchover.SwitchoverMap;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.lifecycle.switchover.Markers;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.config.LocalNodeConfig;
import dev.sluice.localcluster.config.ProcessRole;
import dev.sluice.localcluster.ports.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * An instance follows markers that the test creates, from a SASL cluster with broker 1 to one with
 * broker 2. There is no mirror, so the map has no deltas.
 */
@Tag("acceptance")
class SwitchoverMarkersIT {

  private static final String TOPIC = "orders";
  private static final String LOGIN =
      "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"app\" password=\"secret\" user_app=\"secret\";";
  private static final Map<String, Object> SASL =
      Map.of(
          "security.protocol",
          "SASL_PLAINTEXT",
          "sasl.mechanism",
          "PLAIN",
          "sasl.jaas.config",
          LOGIN);

  private final int port = FreePorts.allocateRange(3);
  private final int managementPort = FreePorts.allocate();
  private final JavaClients clients = new JavaClients("127.0.0.1:" + port);
  private final Path dir;

  SwitchoverMarkersIT(@TempDir Path dir) {
    this.dir = dir;
  }

  @Test
  void shouldFollowMarkers() throws Exception {
    try (var source = startCluster(1);
        var target = startCluster(2);
        var admin = new JavaClients(target.bootstrapServers()).admin()) {
      var topic = new SwitchoverMap.Topic(createTopic(source), createTopic(target), List.of(0L));
      var topics = new TreeMap<>(Map.of(TOPIC, topic));
      var map = new SwitchoverMap(source.clusterId(), target.clusterId(), "", 10, topics);
      var markers = new Markers(map.switchoverId(), map.hash());

      try (var instance = start(source, target, map);
          var producer = clients.producer(SASL)) {
        instance.awaitStatus("/switchover/serving", "source");
        JavaClients.produce(producer, TOPIC, 3);
        instance.awaitStatus("/switchover/mirrorLag", "3");
        try (var status = SluiceProcess.start("status", "--management-url", instance.url())) {
          status.awaitOutput(
              "switchover ready, serving the source (%s), mirror lag 3 records."
                  .formatted(source.clusterId()));
        }

        create(admin, markers.startMarker(1), 1);
        assertThat(instance.awaitPhase("paused").get("unansweredRequests").asInt()).isZero();
        instance.request("GET", "/readyz");
        var beforeAbort = sendInBackground(producer);
        create(admin, markers.decisionMarker(1), Markers.ABORTED_PARTITIONS);
        assertThat(beforeAbort.get(JavaClients.TIMEOUT.toSeconds(), TimeUnit.SECONDS).offset())
            .isEqualTo(3);
        assertThat(instance.awaitPhase("ready").get("attempt").asInt()).isEqualTo(2);

        create(admin, markers.startMarker(2), 1);
        instance.awaitPhase("paused");
        var beforeCommit = sendInBackground(producer);
        create(admin, markers.decisionMarker(2), Markers.COMMITTED_PARTITIONS);
        assertThat(beforeCommit.get(JavaClients.TIMEOUT.toSeconds(), TimeUnit.SECONDS).offset())
            .isZero();
        assertThat(instance.awaitPhase("moved").get("serving").asText()).isEqualTo("target");
        instance.awaitStatus("/targetBootstrapServers/0", target.bootstrapServers("SASL"));
      }

      source.node(1).kill();
      try (var instance = start(source, target, map)) {
        instance.awaitStatus("/switchover/serving", "target");
        try (var onOldPort = new JavaClients("127.0.0.1:" + (port + 1)).producer(SASL)) {
          JavaClients.produce(onOldPort, TOPIC, 1);
        }
      }

      var otherMap = new SwitchoverMap(source.clusterId(), target.clusterId(), "", 11, topics);
      try (var instance = start(source, target, otherMap)) {
        instance.awaitStatus("/lastFailure/code", "switchover_conflict");
      }
      assertThat(getResult(admin.listTopics().names()))
          .as("no read has created a topic")
          .hasSize(5);
    }
  }

  /** A producer that has lost all its brokers discards its metadata, so {@code send} can block. */
  private static Future<RecordMetadata> sendInBackground(KafkaProducer<String, String> producer) {
    var task = new FutureTask<>(() -> producer.send(new ProducerRecord<>(TOPIC, "queued")).get());
    Thread.ofVirtual().start(task);
    return task;
  }

  private static LocalCluster startCluster(int nodeId) throws InterruptedException {
    return LocalCluster.start(
        LocalClusterConfig.of(List.of(new LocalNodeConfig(nodeId, Set.of(ProcessRole.values()))))
            .withListener("SASL", "SASL_PLAINTEXT")
            .withProperty("auto.create.topics.enable", "true")
            .withProperty("listener.name.sasl.sasl.enabled.mechanisms", "PLAIN")
            .withProperty("listener.name.sasl.plain.sasl.jaas.config", LOGIN));
  }

  private static Uuid createTopic(LocalCluster kafka) throws Exception {
    var direct = new JavaClients(kafka.bootstrapServers());
    direct.createTopic(TOPIC, 1, 1);
    try (var admin = direct.admin()) {
      var described = getResult(admin.describeTopics(List.of(TOPIC)).allTopicNames());
      return described.values().iterator().next().topicId();
    }
  }

  private static void create(Admin admin, String marker, int partitions) throws Exception {
    getResult(admin.createTopics(List.of(new NewTopic(marker, partitions, (short) 1))).all());
  }

  private Instance start(LocalCluster source, LocalCluster target, SwitchoverMap map)
      throws IOException {
    Files.writeString(
        dir.resolve("map.json"), new SwitchoverMapFile(map, Optional.empty()).format());
    Files.writeString(
        dir.resolve("login.properties"), "sasl.mechanism=PLAIN\nsasl.jaas.config=" + LOGIN);
    var text =
        """
        management: { port: %d }
        proxy: { onVirtualClusterFailure: { serve: remaining } }
        virtualClusters:
          - name: orders
            targetCluster: { bootstrapServers: "%s", discovery: { propertiesFile: login.properties } }
            switchover:
              to: { bootstrapServers: "%s", discovery: { propertiesFile: login.properties } }
              map: map.json
            gateways:
              - name: local
                portIdentifiesNode:
                  bootstrapAddress: "127.0.0.1:%d"
                  nodeIdRanges: [ { name: all, start: 1, end: 2 } ]
        """
            .formatted(
                managementPort,
                source.bootstrapServers("SASL"),
                target.bootstrapServers("SASL"),
                port);
    var file = Files.writeString(dir.resolve("proxy.yaml"), text);
    return new Instance(
        SluiceProcess.start("proxy", "-c", file.toString()),
        "http://127.0.0.1:" + managementPort,
        HttpClient.newHttpClient());
  }

  private record Instance(SluiceProcess process, String url, HttpClient http)
      implements AutoCloseable {

    private static final String PATH = "/api/v1/virtual-clusters/orders";

    JsonNode request(String method, String path) throws IOException, InterruptedException {
      var request =
          HttpRequest.newBuilder(URI.create(url + path)).method(method, BodyPublishers.noBody());
      var response = http.send(request.build(), BodyHandlers.ofString());
      assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
      return new ObjectMapper().readTree(response.body());
    }

    JsonNode awaitPhase(String phase) {
      return await()
          .atMost(JavaClients.TIMEOUT)
          .until(
              () -> request("POST", PATH + "/switchover/sync"),
              json -> json.get("phase").asText().equals(phase));
    }

    void awaitStatus(String pointer, String expected) {
      await()
          .atMost(JavaClients.TIMEOUT)
          .ignoreExceptionsInstanceOf(IOException.class)
          .until(() -> request("GET", PATH), json -> json.at(pointer).asText().equals(expected));
    }

    @Override
    public void close() throws IOException {
      http.close();
      process.close();
    }
  }
}
