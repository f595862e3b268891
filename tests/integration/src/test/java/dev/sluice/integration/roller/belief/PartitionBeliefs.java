// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller.belief;

import static dev.sluice.integration.fixture.JavaClients.getResult;
import static dev.sluice.integration.roller.belief.BeliefCluster.DEDICATED_BROKER;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.LocalNode;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.roller.runtime.client.EndOffsets;
import dev.sluice.roller.runtime.client.NodeConnection;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.ListConfigResourcesOptions;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.NotEnoughReplicasException;
import org.apache.kafka.common.errors.PreferredLeaderNotAvailableException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.utils.Utils;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** How Kafka maintains ISRs, elects leaders and describes partitions. */
@SuppressWarnings("NullAway.Init")
abstract class PartitionBeliefs {
  private static final String MIN_ISR = "min.insync.replicas";
  private static final String UNCLEAN_ELECTION = "unclean.leader.election.enable";
  private static final int NO_LEADER = -1;

  private final BeliefCluster cluster;
  private final Admin admin;
  private final LocalNode broker;
  private final List<String> topics = new ArrayList<>();
  private String originalFile;

  PartitionBeliefs(BeliefCluster cluster) {
    this.cluster = cluster;
    this.admin = cluster.admin();
    this.broker = cluster.kafka().node(DEDICATED_BROKER);
  }

  @BeforeEach
  void saveFile() throws Exception {
    originalFile = Files.readString(broker.propertiesFile());
  }

  @AfterEach
  void restoreFileAndDeleteTopics() throws Exception {
    if (!Files.readString(broker.propertiesFile()).equals(originalFile)) {
      broker.stop();
      Files.writeString(broker.propertiesFile(), originalFile);
    }
    cluster.recover();
    getResult(admin.deleteTopics(topics).all());
  }

  // ReplicationChecks.leadership and ClusterRollActionExecutor rely on this.
  @Test
  void shouldReturnLeadershipOnlyByElectionOfInSyncReplica() throws Exception {
    var partition = createPartition(List.of(3, 1, 2), Map.of());

    broker.stop();
    awaitState(partition, 1, List.of(1, 2));
    assertThat(ids(describe(partition).replicas())).containsExactly(3, 1, 2);
    assertThat(elect(partition)).containsInstanceOf(PreferredLeaderNotAvailableException.class);

    cluster.recover();
    awaitState(partition, 1, List.of(1, 2, 3));
    assertThat(elect(partition)).isEmpty();
    awaitState(partition, 3, List.of(1, 2, 3));
  }

  // ReplicationChecks, PartitionSafety, UncleanElectionProbe and HealthTracker rely on this.
  @Test
  void shouldDropFollowersOfUnreachableIdleLeaderAndThenLetItStop() throws Exception {
    var wrongListener = "PLAINTEXT://127.0.0.1:" + FreePorts.allocate();
    // The controller elects leaders, so it does not matter that this broker allows unclean ones.
    broker.updateProperties(
        Map.of("advertised.listeners", wrongListener, UNCLEAN_ELECTION, "true"));
    broker.restart();
    eventually(
        () ->
            assertThat(getResult(admin.describeCluster().nodes()))
                .anyMatch(node -> wrongListener.endsWith(":" + node.port())));
    var lenient = createPartition(List.of(3, 1), Map.of(MIN_ISR, "1"));
    var strict = createPartition(List.of(3, 1), Map.of(MIN_ISR, "2"));
    var unclean = createPartition(List.of(3, 1), Map.of(MIN_ISR, "1", UNCLEAN_ELECTION, "true"));
    for (var partition : List.of(lenient, strict, unclean)) {
      awaitState(partition, 3, List.of(3));
    }

    broker.stop();

    awaitLeader(unclean, cluster.isAtLeast("3.9") ? 1 : NO_LEADER);
    if (hasEligibleLeaders()) {
      awaitState(lenient, NO_LEADER, List.of());
      eventually(() -> assertThat(ids(describe(lenient).elr())).containsExactly(3));
      awaitState(strict, 1, List.of(1));
    } else {
      awaitState(lenient, NO_LEADER, List.of(3));
      awaitState(strict, NO_LEADER, List.of(3));
    }
  }

  // StartOrder, PartitionCursor.bestCopyIds and PartitionProbe.lastLeader rely on this.
  @Test
  void shouldNameLastLeaderOfOfflinePartitionButElectFirstReplicaToReturn() throws Exception {
    var lenient = createPartition(List.of(3, 2), Map.of(MIN_ISR, "1", UNCLEAN_ELECTION, "true"));
    var strict = createPartition(List.of(3, 2), Map.of(MIN_ISR, "2", UNCLEAN_ELECTION, "true"));
    broker.stop();
    awaitState(lenient, 2, List.of(2));
    write(lenient, "all", 10);

    cluster.kafka().node(2).stop();

    for (var partition : List.of(lenient, strict)) {
      awaitState(partition, NO_LEADER, hasEligibleLeaders() ? List.of() : List.of(2));
    }
    if (hasEligibleLeaders()) {
      assertThat(ids(describe(lenient).lastKnownElr())).containsExactly(2);
      assertThat(ids(describe(strict).lastKnownElr())).containsExactly(2);
      assertThat(ids(describe(strict).elr())).containsExactlyInAnyOrder(2, 3);
    }

    broker.start();

    if (cluster.isAtLeast("3.9")) {
      awaitState(lenient, 3, List.of(3));
      eventually(() -> assertThat(highWatermark(3, lenient)).isZero());
    }
  }

  // CatchUpProbe, ReplicationProbe and LagProbe rely on this.
  @Test
  void shouldAdmitFollowerToIsrAtHighWatermarkThatStoodStillBelowMinIsr() throws Exception {
    var partition = createPartition(List.of(1, 3), Map.of(MIN_ISR, "2"));
    broker.stop();
    awaitState(partition, 1, List.of(1));
    assertThatThrownBy(() -> write(partition, "all", 1))
        .hasCauseInstanceOf(NotEnoughReplicasException.class);
    write(partition, "1", 2_000);
    boolean standsStill = cluster.isAtLeast("3.9");
    assertThat(highWatermark(1, partition)).isEqualTo(standsStill ? 0 : 2_000);

    startSlowFollower();

    eventually(() -> assertThat(logEnd(3, partition)).isPositive());
    awaitState(partition, 1, standsStill ? List.of(1, 3) : List.of(1));
    assertThat(logEnd(3, partition)).isLessThan(2_000);
    assertThat(logEnd(1, partition)).isEqualTo(2_000);
  }

  // SafetyChecks.checkReassignments and RollInvolvement.missingReplicas rely on this.
  @Test
  void shouldCountAddedReplicaAsOutOfSyncAndTowardMinIsr() throws Exception {
    var partition = createPartition(List.of(1), Map.of(MIN_ISR, "2"));
    if (cluster.isAtLeast("3.9")) {
      write(partition, "all", 1);
    } else {
      assertThatThrownBy(() -> write(partition, "all", 1))
          .hasCauseInstanceOf(NotEnoughReplicasException.class);
    }
    broker.stop();

    var target = Optional.of(new NewPartitionReassignment(List.of(3)));
    getResult(admin.alterPartitionReassignments(Map.of(partition, target)).all());

    var listed = getResult(admin.listPartitionReassignments().reassignments());
    assertThat(requireNonNull(listed.get(partition)).replicas()).containsExactly(3, 1);
    assertThat(requireNonNull(listed.get(partition)).addingReplicas()).containsExactly(3);
    eventually(() -> assertThat(ids(describe(partition).replicas())).containsExactly(3, 1));
    awaitState(partition, 1, List.of(1));
    eventually(
        () ->
            assertThatThrownBy(() -> write(partition, "all", 1))
                .hasCauseInstanceOf(NotEnoughReplicasException.class));
    cluster.recover();
    awaitState(partition, 3, List.of(3));
    assertThat(getResult(admin.listPartitionReassignments().reassignments())).isEmpty();
  }

  // MinIsrProbe relies on this. Kafka adds a cluster default with eligible leader replicas.
  @Test
  void shouldApplyDefaultMinIsrOfLeaderUnlessClusterHasOne() throws Exception {
    broker.updateProperties(Map.of(MIN_ISR, "1"));
    broker.restart();
    cluster.recover();
    var partition = createPartition(List.of(3, 2), Map.of());

    cluster.kafka().node(2).stop();
    awaitState(partition, 3, List.of(3));

    if (hasEligibleLeaders()) {
      eventually(
          () ->
              assertThatThrownBy(() -> write(partition, "all", 1))
                  .hasCauseInstanceOf(NotEnoughReplicasException.class));
    } else {
      write(partition, "all", 1);
    }
  }

  // PartitionProbe relies on this.
  @Test
  void shouldDescribeAllPartitionsOfTopicsThatSpanSeveralResponses() throws Exception {
    topics.add(cluster.clients().createTopic(5, 3));
    topics.add(cluster.clients().createTopic(5, 3));
    var options = new DescribeTopicsOptions().partitionSizeLimitPerResponse(2);

    var described = getResult(admin.describeTopics(topics, options).allTopicNames());

    assertThat(described).hasSize(2);
    for (TopicDescription topic : described.values()) {
      assertThat(topic.partitions())
          .extracting(TopicPartitionInfo::partition)
          .containsExactly(0, 1, 2, 3, 4);
    }
  }

  // TopicLister relies on this. An empty list from an older release would hide topics.
  @Test
  void shouldListTopicWithoutConfigsOrRejectListConfigResources() throws Exception {
    topics.add(cluster.clients().createTopic());

    var listed =
        admin.listConfigResources(
            Set.of(ConfigResource.Type.TOPIC), new ListConfigResourcesOptions());

    if (cluster.isAtLeast("4.1")) {
      assertThat(getResult(listed.all())).extracting(ConfigResource::name).containsAll(topics);
    } else {
      assertThatThrownBy(() -> getResult(listed.all()))
          .hasCauseInstanceOf(UnsupportedVersionException.class);
    }
  }

  /** A new cluster has eligible leader replicas (KIP-966) from Kafka 4.1. */
  private boolean hasEligibleLeaders() {
    return cluster.isAtLeast("4.1");
  }

  /** No fetch reaches the minimum size, so each waits for half a second, and returns one batch. */
  private void startSlowFollower() throws InterruptedException {
    broker.updateProperties(
        Map.of("replica.fetch.max.bytes", "1", "replica.fetch.min.bytes", "1000000000"));
    broker.start();
    cluster.kafka().awaitReady(LocalCluster.START_TIMEOUT);
  }

  private TopicPartition createPartition(List<Integer> replicas, Map<String, String> configs)
      throws Exception {
    var topic = new NewTopic("t-" + UUID.randomUUID(), Map.of(0, replicas)).configs(configs);
    getResult(admin.createTopics(List.of(topic)).all());
    topics.add(topic.name());
    var partition = new TopicPartition(topic.name(), 0);
    awaitLeader(partition, replicas.getFirst());
    return partition;
  }

  /** Sends each record in a batch of its own. */
  private void write(TopicPartition partition, String acks, int records) throws Exception {
    Map<String, Object> config =
        Map.of("acks", acks, "enable.idempotence", false, "retries", 0, "batch.size", 1);
    // The leader is ready, and its metadata is current, once it reports a high watermark.
    eventually(() -> highWatermark(describe(partition).leader().id(), partition));
    try (var producer = cluster.clients().producer(config)) {
      var sends = new ArrayList<Future<?>>();
      for (int i = 0; i < records; i++) {
        sends.add(producer.send(new ProducerRecord<>(partition.topic(), "value")));
      }
      for (var send : sends) {
        send.get();
      }
    }
  }

  private Optional<Throwable> elect(TopicPartition partition) throws Exception {
    var election = admin.electLeaders(ElectionType.PREFERRED, Set.of(partition));
    return requireNonNull(getResult(election.partitions()).get(partition));
  }

  private long logEnd(int brokerId, TopicPartition partition) throws Exception {
    return offset(brokerId, partition, node -> EndOffsets.logEnds(node, List.of(partition)));
  }

  private long highWatermark(int brokerId, TopicPartition partition) throws Exception {
    return offset(brokerId, partition, node -> EndOffsets.highWatermarks(node, List.of(partition)));
  }

  private long offset(
      int brokerId,
      TopicPartition partition,
      NodeConnection.Exchange<Map<TopicPartition, Long>> request)
      throws Exception {
    String address = cluster.kafka().node(brokerId).brokerAddress().orElseThrow();
    var node = new Node(brokerId, Utils.getHost(address), Utils.getPort(address));
    int timeoutMs = (int) JavaClients.TIMEOUT.toMillis();
    var config = cluster.clients().config(Map.of());
    var offsets = NodeConnection.exchange(node, config, timeoutMs, request).orElseThrow();
    assertThat(offsets).containsKey(partition);
    return requireNonNull(offsets.get(partition));
  }

  private void awaitLeader(TopicPartition partition, int leaderId) {
    eventually(() -> assertThat(leaderOf(describe(partition))).isEqualTo(leaderId));
  }

  private void awaitState(TopicPartition partition, int leaderId, List<Integer> isr) {
    eventually(
        () -> {
          TopicPartitionInfo state = describe(partition);
          assertThat(leaderOf(state)).as("leader of %s", state).isEqualTo(leaderId);
          assertThat(ids(state.isr())).containsExactlyInAnyOrderElementsOf(isr);
        });
  }

  private TopicPartitionInfo describe(TopicPartition partition) throws Exception {
    var described = getResult(admin.describeTopics(Set.of(partition.topic())).allTopicNames());
    return requireNonNull(described.get(partition.topic())).partitions().getFirst();
  }

  private static int leaderOf(TopicPartitionInfo partition) {
    return partition.leader() == null ? NO_LEADER : partition.leader().id();
  }

  private static List<Integer> ids(List<Node> nodes) {
    return nodes.stream().map(Node::id).toList();
  }

  /** Repeats the step until it passes, because brokers learn of a change one after another. */
  private static void eventually(ThrowingRunnable step) {
    await()
        .atMost(JavaClients.TIMEOUT)
        .pollDelay(Duration.ZERO)
        .ignoreExceptionsMatching(
            e -> e instanceof ExecutionException || e instanceof TimeoutException)
        .untilAsserted(step);
  }
}
