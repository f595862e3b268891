package dev.sluice.integration.reload;

import static dev.sluice.integration.fixture.JavaClients.getResult;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.config.LocalNodeConfig;
import dev.sluice.localcluster.config.ProcessRole;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.switchover.protocol.ControlLog;
import dev.sluice.switchover.protocol.map.ClientMap;
import dev.sluice.switchover.protocol.map.ProducerTable;
import dev.sluice.switchover.protocol.map.SwitchoverMap;
import dev.sluice.switchover.protocol.map.SwitchoverPlan;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * An instance follows a control log that the test writes, from a SASL cluster with broker 1 to one
 * with broker 2. There is no mirror, so the map has no deltas.
 */
@Tag("acceptance")
class SwitchoverControlLogIT {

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

  SwitchoverControlLogIT(@TempDir Path dir) {
    this.dir = dir;
  }

  @Test
  void shouldFollowControlLog() throws Exception {
    try (var source = startCluster(1);
        var target = startCluster(2);
        var log = new JavaClients(target.bootstrapServers()).producer(Map.of())) {
      var topic = new SwitchoverMap.Topic(createTopic(source), createTopic(target), List.of(0L));
      var topics = new TreeMap<>(Map.of(TOPIC, topic));
      var map = new SwitchoverMap(source.clusterId(), target.clusterId(), "", 10, topics);
      var plan =
          new SwitchoverPlan(ClientMap.first(map), SwitchoverPlan.Fenced.NONE, Map.of()).format();
      new JavaClients(target.bootstrapServers()).createTopic(ControlLog.topicFor("", ""), 1, 1);
      append(log, "prepared - 0 ");

      try (var instance = start(source, target);
          var producer = clients.producer(SASL)) {
        instance.awaitStatus("/switchover/serving", "source");
        JavaClients.produce(producer, TOPIC, 3);
        try (var status = SluiceProcess.start("status", "--management-url", instance.url())) {
          status.awaitOutput("switchover ready, serving the source.");
        }

        append(log, "started a 0 " + plan);
        assertThat(instance.awaitPhase("paused").get("unansweredRequests").asInt()).isZero();
        instance.request("GET", "/readyz");
        var beforeAbort = sendInBackground(producer);
        append(log, "aborted a 0 ");
        append(log, "unfenced a 0 ");
        assertThat(beforeAbort.get(JavaClients.TIMEOUT.toSeconds(), TimeUnit.SECONDS).offset())
            .isEqualTo(3);
        assertThat(instance.awaitPhase("ready").get("attempt").asText()).isEqualTo("a");

        append(log, "started b 3 " + plan);
        instance.awaitPhase("paused");
        var beforeCommit = sendInBackground(producer);
        // As if the mirror had the producer's ID, so that the producer must start a new epoch.
        var producers = new ProducerTable(Instant.now(), Map.of(), Map.of(producerId(source), 0));
        append(log, "committed b 0 " + producers.format());
        assertThat(beforeCommit.get(JavaClients.TIMEOUT.toSeconds(), TimeUnit.SECONDS).offset())
            .isZero();
        assertThat(instance.awaitPhase("moved").get("serving").asText()).isEqualTo("target");
        instance.awaitStatus("/targetBootstrapServers/0", target.bootstrapServers("SASL"));
      }

      source.node(1).kill();
      try (var instance = start(source, target)) {
        instance.awaitStatus("/switchover/serving", "target");
        try (var onOldPort = new JavaClients("127.0.0.1:" + (port + 1)).producer(SASL)) {
          JavaClients.produce(onOldPort, TOPIC, 1);
        }
      }
    }
  }

  private static long producerId(LocalCluster kafka) throws Exception {
    try (var admin = new JavaClients(kafka.bootstrapServers()).admin()) {
      var partition = new TopicPartition(TOPIC, 0);
      return JavaClients.getResult(
              admin.describeProducers(List.of(partition)).partitionResult(partition))
          .activeProducers()
          .getFirst()
          .producerId();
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

  private static void append(KafkaProducer<String, String> log, String record) throws Exception {
    log.send(new ProducerRecord<>(ControlLog.topicFor("", ""), record)).get();
  }

  private Instance start(LocalCluster source, LocalCluster target) throws IOException {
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
