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
import dev.sluice.integration.fixture.PodRollTestHarness;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SecuredRoller;
import dev.sluice.kubernetes.cluster.Image;
import dev.sluice.kubernetes.cluster.RequiresKubernetes;
import dev.sluice.kubernetes.cluster.TestKubernetes;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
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
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Drains three Kubernetes nodes at once under audit load. Each runs a broker and a dedicated
 * controller of a secured cluster, and three more nodes are empty.
 *
 * <p>A production broker opens its port long before it has caught up. Here, a restarted broker
 * finds a backlog in one partition, which a replication throttle holds back until the test lifts
 * it.
 */
@RequiresKubernetes
@Tag("acceptance")
@Isolated("Restarting six secured nodes under load starves any other cluster")
class NodeDrainIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(8);
  private static final List<String> FIRST_NODES = List.of("node-1", "node-2", "node-3");
  private static final List<String> SPARE_NODES = List.of("node-4", "node-5", "node-6");
  private static final List<String> BROKERS = List.of("broker-0", "broker-1", "broker-2");
  private static final String TOPIC = "orders";
  private static final String THROTTLED_REPLICAS = "leader.replication.throttled.replicas";
  private static final int RECORD_BYTES = 10_000;
  private static final int BACKLOG_RECORDS = 20;
  private static final String COMMIT_RETRY_VIOLATION = "java-consumer: exceptions";

  @TempDir private Path dir;

  private final Deque<AutoCloseable> resources = new ArrayDeque<>();
  private final List<Drain> drains = new ArrayList<>();
  private SecuredCluster cluster;
  private TestKubernetes kubernetes;
  private KafkaStatefulSets pods;
  private Audit audit;
  private MinIsrMonitor monitor;

  @BeforeEach
  void startClusterUnderLoad() throws Exception {
    cluster =
        closeLater(
            SecuredCluster.start(
                dir,
                3,
                _ -> KafkaVersion.V4_4,
                // At one byte per second, one small fetch uses up the quota for an hour.
                config ->
                    config
                        .withProperty("replica.fetch.max.bytes", "32768")
                        .withProperty("replication.quota.window.size.seconds", "3600")));
    cluster.createTopic(TOPIC);
    kubernetes = closeLater(TestKubernetes.start(6));
    kubectl("cordon", SPARE_NODES);
    pods = KafkaStatefulSets.create(kubernetes, cluster.kafka());
    assertThat(nodesOf("role=broker")).containsExactlyInAnyOrderElementsOf(FIRST_NODES);
    for (String pod : BROKERS) {
      String id = Integer.toString(pods.nodeOf(pod).id());
      var broker = new ConfigResource(ConfigResource.Type.BROKER, id);
      alterConfig(broker, AlterConfigOp.OpType.SET, "leader.replication.throttled.rate", "1");
    }
    writeBacklogWhenBrokerStarts();
    installWebhook();
    startAudit();
    monitor = closeLater(new MinIsrMonitor(cluster.kafka()));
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
    drainDuringRollAndKillWebhookReplica();

    var report = audit.finish();
    var verdict = AuditThresholds.DEFAULT.evaluate(report);
    assertThat(verdict.violations())
        .as(String.join("\n", ReportTable.format(report, verdict)))
        .filteredOn(violation -> !violation.startsWith(COMMIT_RETRY_VIOLATION))
        .isEmpty();

    evictAnnotatedPod();
  }

  /** Has no disruption budget, so the webhook alone keeps the cluster available. */
  private void drainWithOnlyWebhook() throws Exception {
    kubernetes.kubectl("create", "deployment", "web", "--image=pause");
    kubernetes.awaitReadyPods("app=web", 1);
    throttleReplication();
    kubectl("cordon", FIRST_NODES);
    kubectl("uncordon", SPARE_NODES);

    startDrains(FIRST_NODES);
    awaitDenialForLaggingBroker();
    liftThrottle();
    awaitDrainsAndRecovery();

    assertThat(drainOutput())
        .contains(RollerRelease.DENIAL + "controller-", "is needed by the quorum")
        .containsPattern("pod/web-\\S+ evicted")
        .containsPattern("pod/sluice-roller-\\S+ evicted")
        .doesNotContain("Cannot evict pod web", "Cannot evict pod sluice");
    assertThat(nodesOf("app=kafka")).isSubsetOf(SPARE_NODES);
    assertThat(pods.names()).extracting(kubernetes::creationCount).containsOnly(2);
  }

  private void drainDuringRollAndKillWebhookReplica() throws Exception {
    for (String role : List.of("broker", "controller")) {
      kubernetes.kubectl("create", "pdb", role, "--selector=role=" + role, "--max-unavailable=1");
    }
    enableRolling();
    throttleReplication();
    kubectl("cordon", SPARE_NODES);
    kubectl("uncordon", FIRST_NODES);

    pods.updateRevision("two");
    awaitSafely(
        "the roll has restarted a pod",
        () -> pods.names().stream().anyMatch(pod -> kubernetes.creationCount(pod) > 2));
    startDrains(SPARE_NODES);
    awaitDenialForLaggingBroker();
    drains.forEach(Drain::tolerateWebhookFailures);
    killWebhookReplica();
    liftThrottle();
    awaitDrainsAndRecovery();

    assertThat(pods.names()).allMatch(pod -> pods.isReadyAtRevision(pod, "two"));
    assertThat(nodesOf("app=kafka")).isSubsetOf(FIRST_NODES);
  }

  /**
   * Is also the control for the other steps: with the webhook out of the way, the disruption budget
   * and the TCP readiness probe let a partition drop below its minimum, and the monitor notices.
   */
  private void evictAnnotatedPod() throws Exception {
    throttleReplication();
    kubernetes.kubectl("delete", "pod", "broker-0");
    awaitSafely("broker-0 is ready but lags", () -> readyButLaggingBrokers().contains("broker-0"));
    kubectl("cordon", FIRST_NODES);

    try (var drain = Drain.ofPod(kubernetes, "broker-1")) {
      drain.tolerateWebhookFailures();
      drain.awaitDenial("broker-1", ".*min ISR.*" + TOPIC + "-0");
      assertThat(pods.nodeOf("broker-1").isAlive()).isTrue();
      assertThat(monitor.underMinIsrPartitions()).isEmpty();
      kubernetes.kubectl("annotate", "pod", "broker-1", "sluice.dev/allow-eviction=true");
      drain.awaitSuccess();
    }

    assertThat(pods.nodeOf("broker-1").isAlive()).isFalse();
    await().atMost(TIMEOUT).until(monitor::underMinIsrPartitions, found -> !found.isEmpty());
  }

  /**
   * Without rolling, the webhook gets only the minimum ACLs and the one to read the lock, and no
   * access to the controllers.
   */
  private void installWebhook() throws Exception {
    new SecuredRoller(cluster, dir, "roller").grantMinimumAcls();
    cluster.allow("roller", SecuredCluster.CLUSTER, AclOperation.DESCRIBE_CONFIGS);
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
        roll: { enabled: false }
        secretMounts: { kafka: roller-credentials }
        config:
          platform: { kubernetes: { pods: %s } }
          kafka:
            bootstrapServers: "%s"
            propertiesFile: /etc/sluice/secrets/kafka/client.properties
        """
            .formatted(pods.rollConfigPods(), cluster.bootstrapServers());
    RollerRelease.install(kubernetes, dir, 2, values + PodRollTestHarness.POLICY.indent(2));
  }

  private void enableRolling() throws Exception {
    new SecuredRoller(cluster, dir, "roller").grantRunAcls();
    RollerRelease.upgrade(
        kubernetes,
        dir,
        """
        roll: { enabled: true }
        config:
          kafka:
            bootstrapControllers: "%s"
            controllerPropertiesFile: /etc/sluice/secrets/kafka/controller.properties
        """
            .formatted(cluster.kafka().controllerBootstrapServers()));
  }

  private void killWebhookReplica() {
    var replicas = kubernetes.client().pods().withLabelSelector(RollerRelease.SELECTOR).list();
    var replica =
        replicas.getItems().stream().filter(TestKubernetes::isReady).findFirst().orElseThrow();
    kubernetes.killContainer(replica.getMetadata().getName());
  }

  private void startAudit() throws Exception {
    for (var type :
        List.of(ResourceType.TOPIC, ResourceType.GROUP, ResourceType.TRANSACTIONAL_ID)) {
      cluster.allow("app", new ResourcePattern(type, "*", PatternType.LITERAL), AclOperation.ALL);
    }
    var config =
        AuditConfig.of(cluster.bootstrapServers())
            .withClientConfigs(cluster.clientConfig("app"))
            .withDirectBootstrapServers(cluster.kafka().bootstrapServers())
            .withClients(ClientSelection.parse("java-idempotent,java-transactional,java-consumer"))
            .withLoad(new LoadProfile(20, 1_000));
    audit = closeLater(Audit.start(config, new LogbackSource()));
    assertThat(audit.warmUp(System.out::println)).as("clients without progress").isEmpty();
    audit.enterPhase(AuditPhase.EVENT);
  }

  private void writeBacklogWhenBrokerStarts() {
    var producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", cluster.kafka().bootstrapServers()),
            new ByteArraySerializer(),
            new ByteArraySerializer());
    closeLater(() -> producer.close(Duration.ZERO));
    Image kafka = PodImages.kafka(pods::nodeOf);
    kubernetes.registerImage(
        "kafka",
        launch -> {
          if (BROKERS.contains(launch.podName())) {
            for (int i = 0; i < BACKLOG_RECORDS; i++) {
              var _ = producer.send(new ProducerRecord<>(TOPIC, 0, null, new byte[RECORD_BYTES]));
            }
            producer.flush();
          }
          return kafka.start(launch);
        });
  }

  private void throttleReplication() throws Exception {
    var topic = new ConfigResource(ConfigResource.Type.TOPIC, TOPIC);
    alterConfig(topic, AlterConfigOp.OpType.SET, THROTTLED_REPLICAS, "*");
    cluster.awaitMetadataPropagation();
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
        cluster.admin().incrementalAlterConfigs(Map.of(resource, List.of(change))).all());
  }

  private void startDrains(List<String> nodes) {
    System.out.println(drainOutput());
    drains.clear();
    nodes.forEach(node -> drains.add(closeLater(Drain.ofNode(kubernetes, node, ""))));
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
        .filter(pod -> !isrs.get(0).contains(pods.nodeOf(pod).id()))
        .filter(pod -> isrs.get(1).contains(pods.nodeOf(pod).id()))
        .toList();
  }

  /** Returns the IDs of the in-sync replicas of each partition. */
  private List<List<Integer>> isrs() throws Exception {
    var topics = cluster.admin().describeTopics(List.of(TOPIC)).allTopicNames();
    return JavaClients.getResult(topics).values().stream()
        .flatMap(topic -> topic.partitions().stream())
        .map(partition -> partition.isr().stream().map(Node::id).toList())
        .toList();
  }

  private void awaitDrainsAndRecovery() {
    awaitSafely("the drains have finished", () -> drains.stream().allMatch(Drain::poll));
    pods.awaitReady();
    awaitSafely("all replicas are in sync", () -> isrs().stream().allMatch(isr -> isr.size() == 3));
    assertThat(monitor.pollCount()).isPositive();
  }

  /** Waits for a condition, and fails if a partition or the quorum becomes unavailable. */
  private void awaitSafely(String description, Callable<Boolean> condition) {
    await(description)
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(250))
        .until(
            () -> {
              drains.forEach(Drain::poll);
              assertThat(monitor.underMinIsrPartitions()).as("partitions below min ISR").isEmpty();
              assertThat(cluster.kafka().statuses())
                  .filteredOn(node -> node.id() >= SecuredCluster.CONTROLLER_ID && !node.alive())
                  .as("stopped controllers")
                  .hasSizeLessThan(2);
              return condition.call();
            });
  }

  private void kubectl(String command, List<String> nodes) {
    kubernetes.kubectl(Stream.concat(Stream.of(command), nodes.stream()).toArray(String[]::new));
  }

  private List<String> nodesOf(String selector) {
    return kubernetes.client().pods().withLabelSelector(selector).list().getItems().stream()
        .map(pod -> pod.getSpec().getNodeName())
        .toList();
  }

  private String drainOutput() {
    return drains.stream().map(Drain::output).collect(Collectors.joining("\n"));
  }

  private <T extends AutoCloseable> T closeLater(T resource) {
    resources.push(resource);
    return resource;
  }
}
