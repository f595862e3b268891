package dev.sluice.integration.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.audit.Audit;
import dev.sluice.audit.client.LogbackSource;
import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.config.LoadProfile;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.AuditThresholds;
import dev.sluice.audit.report.ReportTable;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaStatefulSets;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.MinIsrMonitor;
import dev.sluice.integration.fixture.PodImages;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SecuredRoller;
import dev.sluice.kubernetes.cluster.Command;
import dev.sluice.kubernetes.cluster.Image;
import dev.sluice.kubernetes.cluster.RequiresKubernetes;
import dev.sluice.kubernetes.cluster.TestKubernetes;
import io.fabric8.kubernetes.api.model.Pod;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Drains three Kubernetes nodes at once under audit load. Each runs a broker and a dedicated
 * controller of a secured cluster, and three more nodes are empty.
 *
 * <p>A production broker opens its port long before it has caught up, but the audit alone leaves a
 * backlog of less than a second. In every test under load, a restarted broker therefore also has to
 * copy one partition's backlog through a replication throttle, which takes about 15 seconds.
 */
@RequiresKubernetes
@Tag("acceptance")
class NodeDrainIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(8);
  private static final List<String> NODES = List.of("node-1", "node-2", "node-3");
  private static final String TOPIC = "orders";
  private static final int RECORD_BYTES = 10_000;
  private static final int BACKLOG_BYTES = 1_500_000;
  private static final int THROTTLE_BYTES_PER_SECOND = 100_000;
  private static final String COMMIT_RETRY_VIOLATION = "java-consumer: exceptions";

  @TempDir private Path dir;

  private final Deque<AutoCloseable> resources = new ArrayDeque<>();
  private final List<Command> drains = new ArrayList<>();
  private SecuredCluster cluster;
  private TestKubernetes kubernetes;
  private KafkaStatefulSets pods;

  @BeforeEach
  void startCluster() throws Exception {
    cluster =
        closeLater(
            SecuredCluster.start(
                dir,
                3,
                _ -> KafkaVersion.V4_4,
                // Small fetches and a short window keep the throttle from allowing a large burst.
                config ->
                    config
                        .withProperty("replica.fetch.max.bytes", "32768")
                        .withProperty("replication.quota.window.num", "2")));
    cluster.createTopic(TOPIC);
    kubernetes = closeLater(TestKubernetes.start(6));
    kubernetes.kubectl("cordon", "node-4", "node-5", "node-6");
    pods = KafkaStatefulSets.create(kubernetes, cluster.kafka());
    assertThat(nodesOf("role=broker")).containsExactlyInAnyOrderElementsOf(NODES);
  }

  @AfterEach
  void stopCluster() throws Exception {
    for (AutoCloseable resource : resources) {
      resource.close();
    }
  }

  /** Has no disruption budget, so the webhook alone keeps the cluster available. */
  @Test
  void shouldFinishConcurrentDrainsWithoutDroppingBelowMinIsr() throws Exception {
    installWebhook(false);
    kubernetes.kubectl("create", "deployment", "web", "--image=pause");
    kubernetes.awaitReadyPods("app=web", 1);

    var result = underLoad(this::drainAllNodes);

    result.assertSafe();
    assertThat(drainOutput())
        .contains(WebhookRelease.DENIAL + "broker-", WebhookRelease.DENIAL + "controller-")
        .contains("is needed to maintain min ISR", "is needed by the quorum")
        .containsPattern("pod/web-\\S+ evicted")
        .containsPattern("pod/sluice-roller-\\S+ evicted")
        .doesNotContain("Cannot evict pod web", "Cannot evict pod sluice");
    assertEveryPodMovedOnce();
  }

  /** The control for the previous test. */
  @Test
  void shouldDropBelowMinIsrWithOnlyDisruptionBudgetAndTcpReadiness() throws Exception {
    createDisruptionBudgets();

    var result = underLoad(this::drainAllNodes);

    assertThat(drainOutput()).contains("would violate the pod's disruption budget");
    assertThat(result.underMinIsrPartitions()).isNotEmpty();
    assertEveryPodMovedOnce();
  }

  @Test
  void shouldStaySafeWhenRollRunsAndWebhookReplicaIsKilledDuringDrains() throws Exception {
    createDisruptionBudgets();
    installWebhook(true);

    var result =
        underLoad(
            () -> {
              pods.updateRevision("two");
              awaitCondition("the roll has restarted a pod", this::rollHasRestartedPod);
              var running = new HashMap<String, Command>();
              NODES.forEach(node -> running.put(node, startDrain(node)));
              awaitCondition(
                  "the webhook has denied an eviction",
                  () -> drainOutput().contains(WebhookRelease.DENIAL));
              Pod replica = kubernetes.awaitReadyPods(WebhookRelease.SELECTOR, 2).getFirst();
              kubernetes.killContainer(replica.getMetadata().getName());
              awaitCondition("the drains have finished", () -> repeatAbortedDrains(running));
              awaitCondition(
                  "the roll has finished",
                  () -> pods.names().stream().allMatch(pod -> pods.isReadyAtRevision(pod, "two")));
            });

    result.assertSafe();
    assertThat(nodesOf("app=kafka")).doesNotContainAnyElementsOf(NODES);
  }

  @Test
  void shouldEvictAnnotatedPodAlthoughPartitionsDropBelowMinIsr() throws Exception {
    installWebhook(false);
    kubernetes.kubectl("cordon", "--selector=kubernetes.io/os=linux");
    kubernetes.kubectl("delete", "pod", "broker-0");
    String selector = "statefulset.kubernetes.io/pod-name=broker-1";

    var drain = startDrain(nodesOf(selector).getFirst(), "--pod-selector=" + selector);
    awaitCondition("the denial names a partition", () -> drain.output().contains(TOPIC + "-"));
    assertThat(pods.nodeOf("broker-1").isAlive()).isTrue();
    kubernetes.kubectl("annotate", "pod", "broker-1", "sluice.dev/allow-eviction=true");

    assertThat(drain.awaitExit(TIMEOUT)).as(drain::output).isZero();
    assertThat(pods.nodeOf("broker-1").isAlive()).isFalse();
  }

  /** Without rolling, the webhook gets only the minimum ACLs and no access to the controllers. */
  private void installWebhook(boolean roll) throws Exception {
    new SecuredRoller(cluster, dir, "roller").grantMinimumAcls();
    var clientConfig = new HashMap<>(cluster.clientConfig("roller"));
    clientConfig.put("ssl.truststore.location", "/etc/sluice/secrets/kafka/ca.crt");
    kubernetes.kubectl(
        "create",
        "secret",
        "generic",
        "roller-credentials",
        "--from-file=ca.crt=" + cluster.caCertificate(),
        "--from-file=client.properties=" + cluster.writeProperties(clientConfig),
        "--from-file=controller.properties="
            + cluster.writeProperties(cluster.controllerClientConfig("roller")));
    String values =
        """
      roll: { enabled: %s }
      secretMounts: { kafka: roller-credentials }
      config:
        platform: { kubernetes: { pods: %s } }
        kafka:
          bootstrapServers: "%s"
          propertiesFile: /etc/sluice/secrets/kafka/client.properties
      """
            .formatted(roll, pods.rollConfigPods(), cluster.bootstrapServers());
    if (roll) {
      cluster.allow("roller", SecuredCluster.CLUSTER, AclOperation.ALTER);
      values +=
          """
          bootstrapControllers: "%s"
          controllerPropertiesFile: /etc/sluice/secrets/kafka/controller.properties
      """
                  .formatted(cluster.kafka().controllerBootstrapServers())
              + RollTestHarness.POLICY.indent(2);
    }
    WebhookRelease.install(kubernetes, dir, 2, values);
  }

  private void createDisruptionBudgets() {
    for (String role : List.of("broker", "controller")) {
      kubernetes.kubectl("create", "pdb", role, "--selector=role=" + role, "--max-unavailable=1");
    }
  }

  private interface Disruption {
    void run() throws Exception;
  }

  private record Result(List<String> underMinIsrPartitions, List<String> auditViolations) {

    void assertSafe() {
      assertThat(underMinIsrPartitions).as("partitions below min ISR").isEmpty();
      assertThat(auditViolations)
          .filteredOn(violation -> !violation.startsWith(COMMIT_RETRY_VIOLATION))
          .isEmpty();
    }
  }

  /** Makes the spare nodes available, runs the disruption and prints what the clients saw. */
  private Result underLoad(Disruption disruption) throws Exception {
    kubernetes.kubectl("uncordon", "node-4", "node-5", "node-6");
    for (var type :
        List.of(ResourceType.TOPIC, ResourceType.GROUP, ResourceType.TRANSACTIONAL_ID)) {
      cluster.allow("app", new ResourcePattern(type, "*", PatternType.LITERAL), AclOperation.ALL);
    }
    var config =
        AuditConfig.of(cluster.bootstrapServers())
            .withClientConfigs(cluster.clientConfig("app"))
            .withDirectBootstrapServers(cluster.kafka().bootstrapServers())
            .withClients(ClientSelection.parse("java-idempotent,java-transactional,java-consumer"))
            .withLoad(new LoadProfile(50, 1_000));
    try (var audit = Audit.start(config, new LogbackSource())) {
      assertThat(audit.warmUp(System.out::println)).as("clients without progress").isEmpty();
      throttleReplication();
      writeBacklogWhenBrokerStarts();
      audit.enterPhase(AuditPhase.EVENT);
      try (var monitor = new MinIsrMonitor(cluster.kafka())) {
        var start = Instant.now();
        try {
          disruption.run();
        } finally {
          System.out.printf(
              "%s%nDrains: %d, duration: %ds, ISR samples: %d, below min ISR: %s%n",
              drainOutput(),
              drains.size(),
              Duration.between(start, Instant.now()).toSeconds(),
              monitor.pollCount(),
              monitor.underMinIsrPartitions());
        }
        pods.awaitReady();
        var report = audit.finish();
        var verdict = AuditThresholds.DEFAULT.evaluate(report);
        ReportTable.format(report, verdict).forEach(System.out::println);
        assertThat(monitor.pollCount()).isPositive();
        return new Result(monitor.underMinIsrPartitions(), verdict.violations());
      }
    }
  }

  private void throttleReplication() throws Exception {
    Map<ConfigResource, Collection<AlterConfigOp>> changes = new HashMap<>();
    for (String pod : List.of("broker-0", "broker-1", "broker-2")) {
      changes.put(
          new ConfigResource(ConfigResource.Type.BROKER, Integer.toString(pods.nodeOf(pod).id())),
          set("leader.replication.throttled.rate", Integer.toString(THROTTLE_BYTES_PER_SECOND)));
    }
    changes.put(
        new ConfigResource(ConfigResource.Type.TOPIC, TOPIC),
        set("leader.replication.throttled.replicas", "*"));
    JavaClients.getResult(cluster.admin().incrementalAlterConfigs(changes).all());
    cluster.awaitMetadataPropagation();
  }

  private void writeBacklogWhenBrokerStarts() {
    var producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", cluster.kafka().bootstrapServers(), "acks", "1"),
            new ByteArraySerializer(),
            new ByteArraySerializer());
    closeLater(() -> producer.close(Duration.ZERO));
    // With the metadata cached, a send does not block while the partition has no leader.
    assertThat(producer.partitionsFor(TOPIC)).isNotEmpty();
    Image kafka = PodImages.kafka(pods::nodeOf);
    kubernetes.registerImage(
        "kafka",
        launch -> {
          if (launch.podName().startsWith("broker")) {
            for (int i = 0; i < BACKLOG_BYTES / RECORD_BYTES; i++) {
              var _ = producer.send(new ProducerRecord<>(TOPIC, 0, null, new byte[RECORD_BYTES]));
            }
          }
          return kafka.start(launch);
        });
  }

  private static List<AlterConfigOp> set(String name, String value) {
    return List.of(new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET));
  }

  private void drainAllNodes() {
    NODES.forEach(this::startDrain);
    awaitCondition("the drains have ended", () -> drains.stream().noneMatch(Command::isAlive));
    assertThat(drains).allSatisfy(drain -> assertThat(drain.exitCode()).hasValue(0));
  }

  private Command startDrain(String node, String... options) {
    // Sluice's pods have an emptyDir volume.
    var arguments = new ArrayList<>(List.of("drain", node, "--delete-emptydir-data"));
    arguments.addAll(List.of(options));
    var drain = closeLater(kubernetes.startKubectl(arguments.toArray(String[]::new)));
    drains.add(drain);
    return drain;
  }

  /**
   * Starts a drain again if it reached the killed replica, for which the API server answers 500.
   *
   * @return whether all drains have succeeded
   */
  private boolean repeatAbortedDrains(Map<String, Command> drainsByNode) {
    drainsByNode.replaceAll(
        (node, drain) -> {
          if (drain.exitCode().orElse(0) == 0) {
            return drain;
          }
          assertThat(drain.output()).contains("failed calling webhook");
          return startDrain(node);
        });
    return drainsByNode.values().stream().allMatch(drain -> drain.exitCode().orElse(1) == 0);
  }

  /** Waits for a condition, and fails if the controller quorum loses its majority meanwhile. */
  private void awaitCondition(String description, Callable<Boolean> condition) {
    await(description)
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(250))
        .failFast(
            () ->
                assertThat(cluster.kafka().statuses())
                    .filteredOn(node -> node.id() >= SecuredCluster.CONTROLLER_ID && !node.alive())
                    .as("stopped controllers")
                    .hasSizeLessThan(2))
        .until(condition);
  }

  private boolean rollHasRestartedPod() {
    return pods.names().stream().anyMatch(pod -> kubernetes.creationCount(pod) > 1);
  }

  private void assertEveryPodMovedOnce() {
    assertThat(nodesOf("app=kafka")).doesNotContainAnyElementsOf(NODES);
    assertThat(pods.names())
        .allSatisfy(pod -> assertThat(kubernetes.creationCount(pod)).as(pod).isEqualTo(2));
  }

  private List<String> nodesOf(String selector) {
    return kubernetes.client().pods().withLabelSelector(selector).list().getItems().stream()
        .map(pod -> pod.getSpec().getNodeName())
        .toList();
  }

  private String drainOutput() {
    return drains.stream().map(Command::output).collect(Collectors.joining("\n"));
  }

  private <T extends AutoCloseable> T closeLater(T resource) {
    resources.push(resource);
    return resource;
  }
}
