// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaStatefulSets;
import dev.sluice.integration.fixture.MinIsrMonitor;
import dev.sluice.roller.kubernetes.cluster.RequiresKubernetes;
import dev.sluice.roller.kubernetes.cluster.TestKubernetes;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Drains one worker under load. It runs all three brokers and three dedicated controllers, which
 * kubectl tries to evict all at once. The test uncordons the node again, so that evicted pods can
 * return.
 *
 * <p>A production broker opens its port long before it has caught up. Here, a restarted broker
 * finds a backlog in one partition, which a replication throttle holds back until the test lifts
 * it.
 */
@RequiresKubernetes
class NodeDrainIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(8);

  private static final String TOPIC = "orders";
  private static final String THROTTLED_REPLICAS = "leader.replication.throttled.replicas";
  private static final int RECORD_BYTES = 10_000;

  @TempDir private Path dir;

  private final Deque<AutoCloseable> resources = new ArrayDeque<>();
  private @Nullable Drain drain;
  private RollerRelease roller;
  private TestKubernetes kubernetes;
  private KafkaStatefulSets pods;
  private CheckedTraffic traffic;
  private MinIsrMonitor monitor;

  @BeforeEach
  void startClusterUnderLoad() throws Exception {
    kubernetes = closeLater(new TestKubernetes());
    kubernetes.refuseNewPods(TestKubernetes.WORKERS.subList(1, 4));
    // At one byte per second, one small fetch uses up the quota for an hour.
    pods =
        closeLater(
            KafkaStatefulSets.isolated(
                kubernetes,
                """
                replica.fetch.max.bytes=32768
                replication.quota.window.size.seconds=3600
                """));
    new JavaClients(KafkaStatefulSets.PLAINTEXT_SERVERS).createTopic(TOPIC, 2, 3);
    for (String id : List.of("0", "1", "2")) {
      var broker = new ConfigResource(ConfigResource.Type.BROKER, id);
      alterConfig(broker, AlterConfigOp.OpType.SET, "leader.replication.throttled.rate", "1");
    }
    writeBacklog();
    roller = new RollerRelease(kubernetes, dir);
    // Without rolling, the webhook needs no access to the controllers.
    roller.apply(
        pods,
        """
        roll: { enabled: false }
        config: { kafka: { bootstrapControllers: null, controllerPropertiesFile: null } }
        """);
    traffic =
        closeLater(
            CheckedTraffic.start(KafkaStatefulSets.SECURE_SERVERS, pods.clientConfig("orders-1")));
    monitor = closeLater(new MinIsrMonitor(KafkaStatefulSets.PLAINTEXT_SERVERS));
  }

  @AfterEach
  void stopCluster() throws Exception {
    System.out.println(drainOutput());
    for (AutoCloseable resource : resources) {
      resource.close();
    }
  }

  @Test
  void shouldKeepMinIsrDuringConcurrentDrainsUnlessPodIsAnnotated() throws Exception {
    drainWithOnlyWebhook();
    traffic.assertNoWorseThanBrokerRestart();

    evictAnnotatedPod();
  }

  /** Has no disruption budget, so the webhook alone keeps the cluster available. */
  private void drainWithOnlyWebhook() throws Exception {
    kubernetes.kubectl("create", "deployment", "web", "--image=" + TestKubernetes.PAUSE_IMAGE);
    kubernetes.awaitReadyPods("app=web", 1);
    throttleReplication();

    // One replica of the webhook is evicted too.
    String replica = roller.awaitReadyPods().getFirst().getMetadata().getName();
    kubernetes.kubectl("label", "pod", replica, "stay=true");
    Drain nodeDrain = startDrain("!stay");
    awaitDenialForLaggingBroker();
    liftThrottle();
    awaitDrainAndRecovery();

    assertThat(drainOutput())
        .contains(RollerRelease.DENIAL + "controller-", "is needed by the quorum")
        .containsPattern("pod/web-\\S+ evicted")
        .containsPattern("pod/sluice-roller-\\S+ evicted")
        .doesNotContain("Cannot evict pod web", "Cannot evict pod sluice");
    // A drain that starts again also evicts the pods that have already returned.
    assertThat(pods.creationCounts())
        .allSatisfy(count -> assertThat(count - 1).isBetween(1, nodeDrain.attemptCount()));
  }

  /**
   * Is also the control for the drain: with the webhook out of the way, the disruption budget and
   * the TCP readiness probe let a partition drop below its minimum, and the monitor notices.
   */
  private void evictAnnotatedPod() throws Exception {
    kubernetes.kubectl("create", "pdb", "broker", "--selector=role=broker", "--max-unavailable=1");
    throttleReplication();
    kubernetes.refuseNewPods(List.of("node-1"));
    kubernetes.kubectl("delete", "pod", "broker-0");
    try (var producer = createProducer()) {
      for (int i = 0; i < 20; i++) {
        producer.send(backlogRecord()).get();
      }
    }
    kubernetes.restoreWorkers();
    awaitSafely("broker-0 is ready but lags", () -> readyButLaggingBrokers().contains("broker-0"));

    try (var single = Drain.ofPod(kubernetes, "broker-1")) {
      single.tolerateWebhookFailures();
      single.awaitDenial("broker-1", ".*min ISR.*" + TOPIC + "-0");
      assertThat(isReady("broker-1")).isTrue();
      assertThat(monitor.underMinIsrPartitions()).isEmpty();
      kubernetes.kubectl("annotate", "pod", "broker-1", "sluice.dev/allow-eviction=true");
      single.awaitSuccess();
    }

    assertThat(isReady("broker-1")).isFalse();
    await().atMost(TIMEOUT).until(monitor::underMinIsrPartitions, found -> !found.isEmpty());
  }

  /** The throttle spares in-sync replicas, so only a broker that was away falls behind. */
  private void writeBacklog() {
    var producer = createProducer();
    closeLater(() -> producer.close(Duration.ZERO));
    var timer = closeLater(Executors.newSingleThreadScheduledExecutor());
    var _ =
        timer.scheduleAtFixedRate(
            () -> {
              var _ = producer.send(backlogRecord());
            },
            0,
            200,
            TimeUnit.MILLISECONDS);
  }

  /**
   * The address of a deleted pod is silent. With its default timeouts, a producer would wait for
   * that address until the broker is back, and so leave it no backlog.
   */
  private static KafkaProducer<byte[], byte[]> createProducer() {
    return new KafkaProducer<>(
        Map.of(
            "bootstrap.servers", KafkaStatefulSets.PLAINTEXT_SERVERS,
            "metadata.max.age.ms", "500",
            "request.timeout.ms", "1000",
            "socket.connection.setup.timeout.ms", "500",
            "socket.connection.setup.timeout.max.ms", "500"),
        new ByteArraySerializer(),
        new ByteArraySerializer());
  }

  private static ProducerRecord<byte[], byte[]> backlogRecord() {
    return new ProducerRecord<>(TOPIC, 0, null, new byte[RECORD_BYTES]);
  }

  private void throttleReplication() throws Exception {
    var topic = new ConfigResource(ConfigResource.Type.TOPIC, TOPIC);
    alterConfig(topic, AlterConfigOp.OpType.SET, THROTTLED_REPLICAS, "*");
  }

  private void liftThrottle() throws Exception {
    var topic = new ConfigResource(ConfigResource.Type.TOPIC, TOPIC);
    alterConfig(topic, AlterConfigOp.OpType.DELETE, THROTTLED_REPLICAS, "");
  }

  private void alterConfig(
      ConfigResource resource, AlterConfigOp.OpType type, String name, String value)
      throws Exception {
    var change = new AlterConfigOp(new ConfigEntry(name, value), type);
    JavaClients.getResult(
        pods.admin().incrementalAlterConfigs(Map.of(resource, List.of(change))).all());
  }

  private Drain startDrain(String podSelector) {
    System.out.println(drainOutput());
    var started = closeLater(Drain.ofPods(kubernetes, "node-1", podSelector));
    started.uncordonEachAttempt();
    drain = started;
    awaitSafely("the drain has begun", () -> started.output().contains("evicting pod"));
    return started;
  }

  /** Waits until a broker's eviction is over, so that only its lag can hold back the next one. */
  private void awaitDenialForLaggingBroker() {
    awaitSafely("a broker is ready but lags", () -> !readyButLaggingBrokers().isEmpty());
    awaitSafely(
        "an eviction is denied for the partition with the backlog",
        () ->
            drainOutput()
                .lines()
                .filter(line -> line.contains(RollerRelease.DENIAL + "broker-"))
                .filter(line -> line.contains("is needed to maintain min ISR"))
                .anyMatch(
                    line ->
                        line.contains(TOPIC + "-0") && !line.contains("eviction of pod broker")));
  }

  private List<String> readyButLaggingBrokers() throws Exception {
    var isrs = isrs();
    return kubernetes.client().pods().withLabel("role", "broker").list().getItems().stream()
        .filter(TestKubernetes::isReady)
        .map(pod -> pod.getMetadata().getName())
        .filter(pod -> !isrs.get(0).contains(Integer.valueOf(pod.replace("broker-", ""))))
        .filter(pod -> isrs.get(1).contains(Integer.valueOf(pod.replace("broker-", ""))))
        .toList();
  }

  /** Returns the IDs of the in-sync replicas of each partition. */
  private List<List<Integer>> isrs() throws Exception {
    var topics = pods.admin().describeTopics(List.of(TOPIC)).allTopicNames();
    return JavaClients.getResult(topics).values().stream()
        .flatMap(topic -> topic.partitions().stream())
        .map(partition -> partition.isr().stream().map(Node::id).toList())
        .toList();
  }

  private void awaitDrainAndRecovery() {
    awaitSafely("the drain has finished", this::hasDrainFinished);
    pods.awaitReady();
    awaitSafely("all replicas are in sync", () -> isrs().stream().allMatch(isr -> isr.size() == 3));
    assertThat(monitor.pollCount()).isPositive();
  }

  /** Waits for a condition, and fails if a partition or the quorum becomes unavailable. */
  private void awaitSafely(String description, Callable<Boolean> condition) {
    await(description)
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(500))
        .until(
            () -> {
              var _ = hasDrainFinished();
              assertThat(monitor.underMinIsrPartitions()).as("partitions below min ISR").isEmpty();
              assertThat(
                      kubernetes.client().pods().withLabel("role", "controller").list().getItems())
                  .filteredOn(TestKubernetes::isReady)
                  .as("running controllers")
                  .hasSizeGreaterThan(1);
              return condition.call();
            });
  }

  private String drainOutput() {
    return drain == null ? "" : drain.output();
  }

  private boolean hasDrainFinished() {
    return drain == null || drain.poll();
  }

  /** Returns whether a pod runs and is not being deleted. */
  private boolean isReady(String name) {
    var pod = kubernetes.client().pods().withName(name).get();
    return pod != null && TestKubernetes.isReady(pod);
  }

  private <T extends AutoCloseable> T closeLater(T resource) {
    resources.push(resource);
    return resource;
  }
}
