// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller.campaign;

import static dev.sluice.integration.fixture.JavaClients.getResult;
import static java.util.Objects.requireNonNull;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.LocalNode;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.ports.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;

/**
 * Three brokers with tiered storage, whose links to each other can be broken, and one controller.
 * Kafka's timeouts are short, so that a round takes about a minute.
 */
final class CampaignCluster implements AutoCloseable {

  static final List<Integer> BROKER_IDS = List.of(1, 2, 3);
  static final String BUSY = "busy";
  static final String IDLE = "idle";
  static final String TIERED = "tiered";

  private static final String STORE_DIR = "rsm.config.dir";
  private static final Path STORE_PLUGIN = Path.of("target", "tiered-storage").toAbsolutePath();

  private final BrokerLinks links = new BrokerLinks();
  private final LocalCluster kafka;
  private final Admin admin;

  CampaignCluster(Path dir) throws Exception {
    var config =
        LocalClusterConfig.isolated(1, BROKER_IDS.size())
            .withListener("INTERNAL", "PLAINTEXT")
            .withProperty("auto.leader.rebalance.enable", "false")
            .withProperty("replica.lag.time.max.ms", "4000")
            .withProperty("replica.fetch.backoff.ms", "200")
            .withProperty("broker.session.timeout.ms", "8000")
            .withProperty("broker.heartbeat.interval.ms", "500")
            .withProperty("log.initial.task.delay.ms", "1000")
            .withProperty("log.retention.check.interval.ms", "1000")
            .withProperty("remote.log.storage.system.enable", "true")
            .withProperty("remote.log.manager.task.interval.ms", "1000")
            .withProperty(
                "remote.log.storage.manager.class.name",
                "org.apache.kafka.server.log.remote.storage.LocalTieredStorage")
            .withProperty("remote.log.storage.manager.class.path", STORE_PLUGIN + "/*")
            .withProperty("remote.log.metadata.manager.listener.name", "PLAINTEXT")
            .withProperty("rlmm.config.remote.log.metadata.topic.num.partitions", "3")
            .withProperty(STORE_DIR, dir.resolve("store").toString());
    for (int id : BROKER_IDS) {
      String listeners = "PLAINTEXT://127.0.0.1:" + FreePorts.allocate() + ",INTERNAL://127.0.0.1:";
      int port = FreePorts.allocate();
      config =
          config
              .withNodeProperty(id, "inter.broker.listener.name", "INTERNAL")
              .withNodeProperty(id, "listeners", listeners + port)
              .withNodeProperty(id, "advertised.listeners", listeners + links.relay(id, port));
    }
    kafka = LocalCluster.start(config);
    admin =
        Admin.create(
            Map.of(
                "bootstrap.servers",
                kafka.bootstrapServers(),
                "request.timeout.ms",
                "1000",
                "default.api.timeout.ms",
                "3000"));
  }

  /** Creates the topics, whose partition N - 1 prefers broker N, and fills the remote store. */
  void createTopics() throws Exception {
    var replicas = Map.of(0, List.of(1, 2, 3), 1, List.of(2, 3, 1), 2, List.of(3, 1, 2));
    var tiering =
        Map.of(
            "remote.storage.enable", "true", "local.retention.ms", "1", "segment.bytes", "1048576");
    var topics =
        List.of(
            new NewTopic(BUSY, replicas),
            new NewTopic(IDLE, replicas),
            new NewTopic(TIERED, replicas).configs(tiering));
    var clients = new JavaClients(kafka.bootstrapServers());
    try (var patient = Admin.create(clients.config(Map.of()));
        var producer = clients.producer(Map.of())) {
      getResult(patient.createTopics(topics).all());
      Map<TopicPartition, OffsetSpec> localStarts = new HashMap<>();
      for (int partition : replicas.keySet()) {
        for (int i = 0; i < 3; i++) {
          producer.send(new ProducerRecord<>(TIERED, partition, "key", "x".repeat(600_000))).get();
        }
        localStarts.put(new TopicPartition(TIERED, partition), OffsetSpec.earliestLocal());
      }
      await("records that are only in the remote store")
          .atMost(LocalCluster.START_TIMEOUT)
          .until(
              () ->
                  getResult(patient.listOffsets(localStarts).all()).values().stream()
                      .allMatch(start -> start.offset() > 1));
    }
  }

  LocalCluster kafka() {
    return kafka;
  }

  BrokerLinks links() {
    return links;
  }

  List<TopicPartitionInfo> describe(String topic) throws Exception {
    return requireNonNull(
            getResult(admin.describeTopics(List.of(topic)).allTopicNames()).get(topic))
        .partitions();
  }

  /** Edits a broker's file. The marker makes a change of the links a new revision too. */
  void deploy(Round round, int brokerId, Path dir) {
    LocalNode broker = kafka.node(brokerId);
    broker.updateProperties(Map.of("campaign.marker", UUID.randomUUID().toString()));
    String advertised = requireNonNull(broker.properties().getProperty("advertised.listeners"));
    broker.updateProperties(
        switch (round.change()) {
          case GOOD, CUTS_OFF_LATER, LOCKS_OUT_ONE -> Map.of();
          case WRONG_REMOTE_STORE -> Map.of(STORE_DIR, dir.resolve("empty-store").toString());
          case SMALL_FETCHES -> Map.of("fetch.max.bytes", "1024");
          case WRONG_INTER_BROKER_ADDRESS ->
              Map.of(
                  "advertised.listeners",
                  advertised.replaceFirst("\\d+$", "" + FreePorts.allocate()));
          case SMALL_MESSAGES -> Map.of("message.max.bytes", "100");
          case CANNOT_START -> Map.of("num.partitions", "0");
        });
  }

  /** Lets every broker run its file, and waits until all replicas are in sync and evenly led. */
  void restore() {
    links.apply(_ -> Optional.of(Duration.ZERO));
    for (int id : BROKER_IDS) {
      kafka.node(id).resume();
      if (kafka.node(id).start().isOutdated()) {
        kafka.node(id).restart();
      }
    }
    await("replicas in sync")
        .atMost(LocalCluster.START_TIMEOUT)
        .ignoreExceptions()
        .until(
            () -> {
              getResult(admin.electLeaders(ElectionType.PREFERRED, null).partitions());
              return isBalanced(BUSY) && isBalanced(IDLE) && isBalanced(TIERED);
            });
  }

  private boolean isBalanced(String topic) throws Exception {
    return describe(topic).stream()
        .allMatch(
            partition ->
                partition.isr().size() == BROKER_IDS.size()
                    && partition.leader().id() == partition.partition() + 1);
  }

  @Override
  public void close() {
    admin.close(Duration.ZERO);
    kafka.close();
    links.close();
  }
}
