// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.app.console.ExitStatus;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.ClientReport;
import dev.sluice.integration.fixture.DeliveryAudits;
import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.ports.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the distribution in front of two Kafka clusters that have the same broker ID, users and
 * topics. The virtual cluster {@code plain} uses their PLAINTEXT listeners, and {@code sasl} uses
 * their SASL listeners without discovery credentials.
 */
@Tag("acceptance")
class ClusterIdentityIT {
  private static final List<String> LISTENERS = List.of("plain", "sasl");
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final String LOGIN =
      "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"alice\" password=\"not-secret\" user_alice=\"not-secret\";";

  @AutoClose private static LocalCluster first;
  @AutoClose private static LocalCluster second;

  @TempDir private Path dir;
  private final int managementPort = FreePorts.allocate();
  private final Map<String, Integer> ports =
      Map.of("plain", FreePorts.allocateRange(2), "sasl", FreePorts.allocateRange(2));
  private final String topic = "t-" + UUID.randomUUID();

  @BeforeAll
  static void startClusters() throws InterruptedException {
    var config =
        LocalClusterConfig.combined(1)
            .withListener("SASL", "SASL_PLAINTEXT")
            .withProperty("listener.name.sasl.sasl.enabled.mechanisms", "PLAIN")
            .withProperty("listener.name.sasl.plain.sasl.jaas.config", LOGIN);
    first = LocalCluster.start(config);
    second = LocalCluster.start(config);
  }

  @BeforeEach
  void createTopics() throws Exception {
    for (var kafka : List.of(first, second)) {
      new JavaClients(kafka.bootstrapServers()).createTopic(topic, 1, 1);
    }
  }

  @Test
  void shouldWaitForOwnClusterWhenAnotherAppearsAtBootstrapAddress() throws Exception {
    int spare = FreePorts.allocateRange(2);
    writeConfig(
        name -> servers(address(first, name) + ",127.0.0.1:" + (spare + LISTENERS.indexOf(name))));
    try (var _ = startProxy();
        var plain = producer("plain");
        var sasl = producer("sasl")) {
      produce(plain, sasl);
      try (var _ = forward(spare, address(second, "plain"));
          var _ = forward(spare + 1, address(second, "sasl"))) {
        first.node(1).stop();
        List<Future<RecordMetadata>> pending;
        try {
          pending = List.of(send(plain), send(sasl));
          await()
              .atMost(TIMEOUT)
              .until(
                  () ->
                      pending.stream().anyMatch(Future::isDone)
                          || (refusedConnections("plain") > 0 && refusedConnections("sasl") > 0));
          assertThat(pending)
              .as("records acknowledged by another cluster")
              .noneMatch(Future::isDone);
          await()
              .atMost(TIMEOUT)
              .untilAsserted(
                  () ->
                      assertThat(run(ExitStatus.WARNING, "status").lines())
                          .filteredOn(line -> line.contains(second.clusterId()))
                          .filteredOn(line -> line.contains("is unreachable"))
                          .hasSize(LISTENERS.size()));
        } finally {
          first.node(1).start();
          first.awaitReady(LocalCluster.START_TIMEOUT);
        }
        for (var record : pending) {
          record.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        }
      }
    }
    assertThat(recordCount(first)).isEqualTo(4);
    assertThat(recordCount(second)).isZero();
  }

  @Test
  void shouldChangeClusterOnlyTogetherWithClusterId() throws Exception {
    writeConfig(name -> servers(address(first, name)));
    try (var _ = startProxy();
        var plain = producer("plain");
        var sasl = producer("sasl")) {
      produce(plain, sasl);

      writeConfig(name -> servers(address(second, name)));
      assertThat(run(1, "reload").lines())
          .filteredOn(line -> line.contains("targetCluster.clusterId"))
          .hasSize(LISTENERS.size());
      writeConfig(_ -> servers("127.0.0.1:" + FreePorts.allocate()));
      assertThat(run(1, "reload")).contains("connection refused");
      produce(plain, sasl);

      writeConfig(
          name -> servers(address(second, name)) + ", clusterId: '" + second.clusterId() + "'");
      assertThat(run(0, "reload")).contains("Warning:", first.clusterId(), second.clusterId());
      try (var newPlain = producer("plain");
          var newSasl = producer("sasl")) {
        produce(newPlain, newSasl);
      }
    }
    assertThat(recordCount(first)).isEqualTo(4);
    assertThat(recordCount(second)).isEqualTo(2);
  }

  @Test
  void shouldNotServeOverlappingTenantThatNamesClusterDifferently() throws Exception {
    Files.writeString(
        dir.resolve("proxy.yaml"),
        """
        management: { port: %d }
        proxy: { onVirtualClusterFailure: { serve: remaining } }
        filterDefinitions:
          - { name: outer, type: TopicPrefix, config: { prefix: a. } }
          - { name: inner, type: TopicPrefix, config: { prefix: a.b. } }
        virtualClusters:
        %s    filters: [outer]
        %s    filters: [inner]
        """
            .formatted(
                managementPort,
                virtualCluster("plain", servers(address(first, "plain"))),
                virtualCluster("sasl", servers(address(first, "sasl")))));
    try (var _ = startProxy();
        var outer = new JavaClients("127.0.0.1:" + ports.get("plain")).admin()) {
      JavaClients.getResult(outer.listTopics().names());
      try (var inner = Admin.create(clientConfig("sasl"))) {
        var topics = inner.listTopics(new ListTopicsOptions().timeoutMs(Integer.MAX_VALUE)).names();
        try {
          await().atMost(TIMEOUT).until(() -> topics.isDone() || refusedConnections("sasl") > 0);
          assertThat(topics.isDone()).as("the second tenant was served").isFalse();
          await()
              .atMost(TIMEOUT)
              .untilAsserted(
                  () ->
                      assertThat(run(ExitStatus.WARNING, "status"))
                          .contains("refused", "conflicts with filter"));
        } finally {
          inner.close(Duration.ZERO);
        }
      }

      // A drained tenant keeps its prefix, and a dry run finds the overlap of an added one.
      run(0, "drain plain");
      var config = dir.resolve("proxy.yaml");
      var alias = address(first, "plain").replaceFirst("^[^:]+", "[::ffff:127.0.0.1]");
      Files.writeString(
          config,
          Files.readString(config)
              .replace("name: sasl", "name: added")
              .replace(address(first, "sasl"), alias));
      assertThat(run(1, "reload --dry-run")).contains("conflicts with filter");
    }
  }

  @Test
  void shouldPrintClusterIdWithConfig() throws Exception {
    try (var printer =
        SluiceProcess.start(
            "proxy", "--bootstrap-server", first.bootstrapServers(), "--print-config")) {
      assertThat(printer.awaitExit()).isZero();
      assertThat(printer.stdout()).contains("clusterId: \"" + first.clusterId() + "\"");
    }
  }

  /** franz-go fails its records if a connection ends with EOF before the first response. */
  @Test
  void shouldFailNoFranzGoRecordWhileOnlyBrokerRestarts() throws Exception {
    try (var proxy = EmbeddedProxy.startFor(first, "orders");
        var audit =
            DeliveryAudits.start(
                DeliveryAudits.lightConfig(
                    proxy.bootstrapServers("orders"),
                    first.bootstrapServers(),
                    ClientSelection.parse("franz-go")))) {
      audit.enterPhase(AuditPhase.EVENT);
      first.node(1).restart();
      first.awaitReady(LocalCluster.START_TIMEOUT);
      DeliveryAudits.awaitProgress(audit);

      assertThat(audit.finish().clients())
          .filteredOn(client -> client.role() == ClientReport.Role.PRODUCER)
          .singleElement()
          .satisfies(
              producer ->
                  assertThat(producer.total(AuditMetric.EXCEPTIONS)).as("%s", producer).isZero(),
              producer -> assertThat(producer.total(AuditMetric.LOST)).isZero());
    }
  }

  private static String address(LocalCluster kafka, String name) {
    return name.equals("sasl") ? kafka.bootstrapServers("SASL") : kafka.bootstrapServers();
  }

  private static String servers(String addresses) {
    return "bootstrapServers: '" + addresses + "'";
  }

  private String virtualCluster(String name, String target) {
    return """
          - name: %s
            targetCluster: { %s }
            gateways:
              - name: local
                portIdentifiesNode:
                  bootstrapAddress: 127.0.0.1:%d
                  nodeIdRanges: [{ name: all, start: 1, end: 1 }]
        """
        .formatted(name, target, ports.get(name));
  }

  private void writeConfig(UnaryOperator<String> targetByName) throws IOException {
    var text =
        new StringBuilder(
            "management: { port: %d }\nreload: { watch: false }\nvirtualClusters:\n"
                .formatted(managementPort));
    LISTENERS.forEach(name -> text.append(virtualCluster(name, targetByName.apply(name))));
    Files.writeString(dir.resolve("proxy.yaml"), text);
  }

  private SluiceProcess startProxy() throws IOException {
    var proxy = SluiceProcess.start("proxy", "-c", dir.resolve("proxy.yaml").toString());
    LISTENERS.forEach(name -> proxy.awaitOutput(name + " is serving"));
    return proxy;
  }

  private String run(int exitStatus, String command) throws Exception {
    try (var process =
        SluiceProcess.start(
            (command + " --management-url http://127.0.0.1:" + managementPort).split(" ", -1))) {
      assertThat(process.awaitExit()).as(process::output).isEqualTo(exitStatus);
      return process.output();
    }
  }

  private double refusedConnections(String name) throws IOException {
    try (var in =
        URI.create("http://127.0.0.1:" + managementPort + "/metrics").toURL().openStream()) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> line.contains("\"wrong_cluster\"") && line.contains('"' + name + '"'))
          .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
          .sum();
    }
  }

  private Map<String, Object> clientConfig(String name) {
    return new JavaClients("127.0.0.1:" + ports.get(name))
        .config(
            name.equals("sasl")
                ? Map.of(
                    "security.protocol",
                    "SASL_PLAINTEXT",
                    "sasl.mechanism",
                    "PLAIN",
                    "sasl.jaas.config",
                    LOGIN)
                : Map.of());
  }

  private KafkaProducer<String, String> producer(String name) {
    var config = clientConfig(name);
    config.put("max.block.ms", TIMEOUT.toMillis());
    config.put("delivery.timeout.ms", (int) TIMEOUT.toMillis());
    // A broker of Kafka 4.4 would otherwise tell the client about the other cluster (KIP-1242).
    config.put("metadata.cluster.check.enable", false);
    return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
  }

  /** Uses another thread, because a producer that has lost its metadata blocks. */
  private Future<RecordMetadata> send(KafkaProducer<String, String> producer) {
    var task = new FutureTask<>(() -> producer.send(new ProducerRecord<>(topic, "value")).get());
    Thread.ofPlatform().start(task);
    return task;
  }

  private void produce(KafkaProducer<String, String> plain, KafkaProducer<String, String> sasl)
      throws Exception {
    JavaClients.produce(plain, topic, 1);
    JavaClients.produce(sasl, topic, 1);
  }

  private long recordCount(LocalCluster kafka) throws Exception {
    var partition = new TopicPartition(topic, 0);
    try (var admin = new JavaClients(kafka.bootstrapServers()).admin()) {
      var offsets = admin.listOffsets(Map.of(partition, OffsetSpec.latest()));
      return JavaClients.getResult(offsets.partitionResult(partition)).offset();
    }
  }

  /** Makes a broker reachable on another port. */
  private static ServerSocket forward(int port, String broker) throws IOException {
    var target = EmbeddedProxy.parseEndpoints(broker).getFirst();
    var server = new ServerSocket(port, 50, InetAddress.getLoopbackAddress());
    Thread.ofVirtual()
        .start(
            () -> {
              try {
                while (true) {
                  var client = server.accept();
                  var upstream = new Socket(target.host(), target.port());
                  copy(client, upstream);
                  copy(upstream, client);
                }
              } catch (IOException _) {
                // The test has closed the port.
              }
            });
    return server;
  }

  private static void copy(Socket from, Socket to) {
    Thread.ofVirtual()
        .start(
            () -> {
              try (from;
                  to) {
                from.getInputStream().transferTo(to.getOutputStream());
              } catch (IOException _) {
                // The other direction has ended.
              }
            });
  }
}
