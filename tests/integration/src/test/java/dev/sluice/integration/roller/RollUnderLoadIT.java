// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller;

import static dev.sluice.integration.fixture.JavaClients.getResult;
import static dev.sluice.integration.fixture.RollTestHarness.ROLL_TIMEOUT;
import static dev.sluice.integration.roller.WatchedCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.audit.Audit;
import dev.sluice.audit.client.ClientLogSource;
import dev.sluice.audit.client.LogbackSource;
import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.config.LoadProfile;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.AuditThresholds;
import dev.sluice.audit.report.ReportTable;
import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.MinIsrMonitor;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SecuredRoller;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.ProcessStatus;
import dev.sluice.localcluster.config.LocalClusterConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Rolls three controllers and six brokers in three racks under transactional load, and verifies
 * that no record is lost, duplicated or rejected. Meanwhile, topics come and go, a partition moves,
 * a broker freezes, and the roller is killed three times.
 */
@Tag("acceptance")
@Order(6)
class RollUnderLoadIT {

  private static final List<Integer> BROKER_IDS = List.of(1, 2, 3, 4, 5, 6);
  private static final List<Integer> CONTROLLER_IDS = List.of(101, 102, 103);
  private static final int RACKS = 3;
  private static final int REPLICATION_FACTOR = 3;

  private static final TopicPartition MOVING_PARTITION = new TopicPartition("moving", 0);
  private static final List<Integer> OLD_REPLICAS = List.of(1, 2, 3);
  private static final List<Integer> NEW_REPLICAS = List.of(1, 2, 6);

  /** The reassignment blocks the other brokers, so the roll begins with these. */
  private static final List<Integer> UNBLOCKED_BROKERS = List.of(4, 5);

  private static final String THROTTLE_RATE = "leader.replication.throttled.rate";
  private static final int FETCH_BYTES = 64 << 10;

  /** The throttle allows one fetch every ten seconds, so the test decides when the move ends. */
  private static final int BACKLOG_FETCHES = 250;

  private static final String BATCH_STARTED = "  restart: on request";
  private static final Pattern BATCH_OF_TWO =
      Pattern.compile(BATCH_STARTED + ".*\\R.*" + BATCH_STARTED);
  private static final Pattern WARNING =
      Pattern.compile("(?i:warning|not verified|cannot verify|waive)|FAILED| WARN | ERROR ");
  private static final int KILLED_STATUS = 137;

  /** Says "not yet" about a node for as long as its file exists. */
  private static final String VERIFY_SCRIPT =
      """
      cd "$(dirname "$0")"
      test -e "hold-$1" || exit 0
      touch "held-$1"
      echo 'the test holds this node'
      exit 75
      """;

  /** Tells this test's topics from those of other tests, whose clients use the same logger. */
  private static final String NAMESPACE = "rolled-";

  /** Commits fail while the group coordinator moves, and the consumer retries them. */
  private static final String COMMIT_RETRY_VIOLATION = "java-consumer: exceptions";

  /**
   * Brokers also return NOT_ENOUGH_REPLICAS, with this message, while a transaction coordinator
   * moves.
   */
  private static final String TRANSACTION_VERIFICATION_ERROR = "Unable to verify the partition";

  private final Queue<String> notEnoughReplicasErrors = new ConcurrentLinkedQueue<>();
  private final StringBuilder rollOutput = new StringBuilder();

  @TempDir private Path dir;
  private SecuredCluster cluster;
  private SecuredRoller roller;
  private Admin admin;

  @BeforeEach
  void startCluster() throws Exception {
    cluster =
        SecuredCluster.start(
            dir,
            BROKER_IDS,
            CONTROLLER_IDS.size(),
            _ -> KafkaVersion.V4_4,
            RollUnderLoadIT::configure);
    // The short timeout lets the client turn from a frozen broker to another one.
    var clients = new JavaClients(cluster.kafka().bootstrapServers());
    admin = Admin.create(clients.config(Map.of("request.timeout.ms", "3000")));
    // A restart that was journaled but not begun is repeated after a fifth of this timeout.
    var policy = RollTestHarness.policyWith("startupTimeout: 2m");
    roller = new SecuredRoller(cluster, dir, "roller").useControllerListener().policy(policy);
    roller.grantRunAcls();
    Files.writeString(dir.resolve("verify.sh"), VERIFY_SCRIPT);
  }

  private static LocalClusterConfig configure(LocalClusterConfig base) {
    var config = base.withProperty("replica.fetch.max.bytes", "" + FETCH_BYTES);
    for (int id : BROKER_IDS) {
      config = config.withNodeProperty(id, "broker.rack", "rack-" + id % RACKS);
    }
    return config;
  }

  @AfterEach
  void stopCluster() {
    admin.close(Duration.ZERO);
    cluster.close();
  }

  @Test
  void shouldRestartEachNodeOnceWhenRollerIsKilledThreeTimes() throws Exception {
    startThrottledReassignment();
    try (var proxy = EmbeddedProxy.startFor(cluster.kafka(), "orders")) {
      var servers = cluster.kafka().bootstrapServers();
      var proxied =
          AuditConfig.of(proxy.bootstrapServers("orders"))
              .withDirectBootstrapServers(servers)
              .withNamespace(NAMESPACE + "proxied");
      var direct = AuditConfig.of(servers).withNamespace(NAMESPACE + "direct");

      runUnderLoad(List.of(proxied, direct), this::rollAmidTrouble);
    }
  }

  private void rollAmidTrouble() throws Exception {
    int activeController = getResult(admin.describeMetadataQuorum().quorumInfo()).leaderId();
    var lastingTopics =
        getResult(admin.listTopics(new ListTopicsOptions().listInternal(true)).names());
    int firstBroker;
    int pausedBroker;
    try (var churn = new TopicChurn(cluster.admin())) {
      // The roller dies as the first batch begins, as the first broker starts, and between batches.
      try (var roll = startRoll()) {
        killWhen(roll, () -> roll.output().contains(BATCH_STARTED));
      }
      try (var roll = startRoll()) {
        killWhen(roll, () -> !restartedBrokers().isEmpty());
      }
      firstBroker = restartedBrokers().getFirst();
      pausedBroker = unchangedBrokerInAnotherRack(firstBroker);

      // Without the hold, the next batch could stop while the frozen broker counts as in sync.
      var hold = Files.createFile(dir.resolve("hold-" + firstBroker));
      try (var roll = startRoll()) {
        awaitWhileRunning(roll, () -> Files.exists(dir.resolve("held-" + firstBroker)));
        pauseUntilOutOfSync(pausedBroker, lastingTopics);
        Files.delete(hold);
        killWhen(roll, () -> roll.output().contains("node " + firstBroker + "  OK"));
      }
      finishRoll();
      assertThat(churn.replacedTopics()).isPositive();
    }

    assertThat(cluster.kafka().statuses())
        .as("nodes; output: %s", rollOutput)
        .allSatisfy(status -> assertThat(status.startCount()).isEqualTo(2));
    assertThat(lastStartedController()).isEqualTo(activeController);
    assertThat(rollOutput).containsPattern(BATCH_OF_TWO);
    assertWarningsNeedAction(pausedBroker, firstBroker);
  }

  /** Lets the reassignment end once the roll has nothing else left to do. */
  private void finishRoll() throws Exception {
    try (var roll = startRoll()) {
      awaitWhileRunning(
          roll,
          () ->
              restartedBrokers().containsAll(UNBLOCKED_BROKERS)
                  && roll.output().contains("reassign"));
      alterThrottle(AlterConfigOp.OpType.DELETE);
      int status = roll.awaitExit(ROLL_TIMEOUT);
      recordOutput(roll);
      assertThat(status).as(roll.output()).isZero();
    }
  }

  /**
   * An operator can look into the broker that froze, lift the throttle, and renew the test
   * certificates, which expire in two days. A killed roller also cannot see the shutdown that it
   * has begun, of the first broker and of one controller, nor can its successor know that broker's
   * coordinators. Nothing else here needs attention.
   */
  private void assertWarningsNeedAction(int pausedBroker, int firstBroker) {
    var needsAction =
        Pattern.compile(
            String.join(
                "|",
                "(node|broker) " + pausedBroker + "\\b",
                "the certificate of listener CLIENT needs renewal",
                "A replication throttle is set on",
                "the coordinators check of node %d: .* resumed roll".formatted(firstBroker),
                "the shutdown check of nodes? (%d|10\\d|%1$d, 10\\d):".formatted(firstBroker)));
    assertThat(rollOutput.toString().lines())
        .filteredOn(WARNING.asPredicate())
        .as("warnings; output: %s", rollOutput)
        .noneMatch(line -> line.contains("FAILED") || line.contains("waive"))
        .noneMatch(line -> line.contains(" WARN ") || line.contains(" ERROR "))
        .allMatch(needsAction.asPredicate());
  }

  private SluiceProcess startRoll() throws IOException {
    return roller.start(
        "run",
        "--reason=a roll that is killed",
        "--max-parallel=2",
        "--verify-command=sh '%s' {id}".formatted(dir.resolve("verify.sh")));
  }

  private void killWhen(SluiceProcess roll, Callable<Boolean> condition) throws Exception {
    awaitWhileRunning(roll, condition);
    roll.signal("KILL");
    assertThat(roll.awaitExit()).as(roll.output()).isEqualTo(KILLED_STATUS);
    recordOutput(roll);
  }

  private static void awaitWhileRunning(SluiceProcess roll, Callable<Boolean> condition)
      throws InterruptedException {
    await().atMost(ROLL_TIMEOUT).until(() -> condition.call() || roll.exitsWithin(Duration.ZERO));
    assertThat(roll.exitsWithin(Duration.ZERO)).as("has exited: %s", roll.output()).isFalse();
  }

  private void recordOutput(SluiceProcess roll) {
    System.out.println(roll.output());
    rollOutput.append(roll.output());
  }

  private List<Integer> restartedBrokers() {
    return cluster.kafka().statuses().stream()
        .filter(status -> BROKER_IDS.contains(status.id()) && status.startCount() > 1)
        .map(ProcessStatus::id)
        .toList();
  }

  /** Only brokers of different racks share partitions. */
  private int unchangedBrokerInAnotherRack(int brokerId) {
    var restarted = restartedBrokers();
    return OLD_REPLICAS.reversed().stream()
        .filter(id -> id % RACKS != brokerId % RACKS && !restarted.contains(id))
        .findFirst()
        .orElseThrow();
  }

  private int lastStartedController() {
    var controllers = CONTROLLER_IDS.stream().map(id -> cluster.kafka().node(id).status()).toList();
    return Collections.max(controllers, Comparator.comparing(ProcessStatus::startedAt)).id();
  }

  /** Waits until all brokers are in sync, and then freezes one until it has left every ISR. */
  private void pauseUntilOutOfSync(int brokerId, Set<String> topics) {
    // The moving partition has a fourth replica, which is not yet in sync.
    awaitAllPartitions(topics, partition -> partition.isr().size() >= REPLICATION_FACTOR);
    var broker = cluster.kafka().node(brokerId);
    broker.pause();
    try {
      awaitAllPartitions(
          topics, partition -> partition.isr().stream().noneMatch(node -> node.id() == brokerId));
    } finally {
      broker.resume();
    }
  }

  private void awaitAllPartitions(Set<String> topics, Predicate<TopicPartitionInfo> condition) {
    await()
        .atMost(ROLL_TIMEOUT)
        .pollInterval(Duration.ofMillis(500))
        .ignoreExceptionsMatching(
            e -> e instanceof ExecutionException || e instanceof TimeoutException)
        .untilAsserted(
            () -> {
              // A call that goes to the frozen broker can hang for a minute. The freeze would then
              // outlast max.block.ms, and fail the commit of a transaction.
              var described = admin.describeTopics(topics).allTopicNames();
              for (var topic : described.get(3, TimeUnit.SECONDS).values()) {
                assertThat(topic.partitions()).as(topic.name()).allMatch(condition);
              }
            });
  }

  private void startThrottledReassignment() throws Exception {
    var topic =
        new NewTopic(MOVING_PARTITION.topic(), Map.of(0, OLD_REPLICAS))
            .configs(Map.of("leader.replication.throttled.replicas", "*"));
    getResult(cluster.admin().createTopics(List.of(topic)).all());
    cluster.awaitMetadataPropagation();
    try (var producer = new JavaClients(cluster.kafka().bootstrapServers()).producer(Map.of())) {
      for (int i = 0; i < BACKLOG_FETCHES; i++) {
        producer.send(new ProducerRecord<>(topic.name(), "x".repeat(FETCH_BYTES))).get();
      }
    }
    alterThrottle(AlterConfigOp.OpType.SET);
    cluster.awaitMetadataPropagation();
    var target = Optional.of(new NewPartitionReassignment(NEW_REPLICAS));
    getResult(cluster.admin().alterPartitionReassignments(Map.of(MOVING_PARTITION, target)).all());
  }

  /** Sets or deletes the throttle of every broker that can lead the moving partition. */
  private void alterThrottle(AlterConfigOp.OpType type) {
    var ops = List.of(new AlterConfigOp(new ConfigEntry(THROTTLE_RATE, "1000"), type));
    for (int id : OLD_REPLICAS) {
      var broker = new ConfigResource(ConfigResource.Type.BROKER, Integer.toString(id));
      eventually(() -> getResult(admin.incrementalAlterConfigs(Map.of(broker, ops)).all()));
    }
  }

  private interface RollAction {
    void run() throws Exception;
  }

  /** Runs an action while the audits generate load and the ISR of every partition is monitored. */
  private void runUnderLoad(List<AuditConfig> plans, RollAction action) throws Exception {
    // The consumer reads what a transactional producer writes.
    var clients = ClientSelection.parse("java-idempotent,java-transactional,java-consumer");
    // Nine nodes leave little CPU time for more.
    var load = new LoadProfile(20, 200);
    var audits = new ArrayList<Audit>();
    try {
      for (var plan : plans) {
        audits.add(Audit.start(plan.withClients(clients).withLoad(load), recordingLogSource()));
      }
      for (var audit : audits) {
        assertThat(audit.warmUp(System.out::println)).as("clients without progress").isEmpty();
      }
      audits.forEach(audit -> audit.enterPhase(AuditPhase.EVENT));
      try (var isrMonitor = new MinIsrMonitor(cluster.kafka())) {
        action.run();
        assertThat(isrMonitor.underMinIsrPartitions()).as("partitions below min ISR").isEmpty();
        assertThat(isrMonitor.pollCount()).isPositive();
      }
      for (var audit : audits) {
        assertNoViolations(audit);
      }
      assertThat(notEnoughReplicasErrors).as("NOT_ENOUGH_REPLICAS errors").isEmpty();
    } finally {
      audits.forEach(Audit::close);
    }
  }

  private static void assertNoViolations(Audit audit) throws Exception {
    var report = audit.finish();
    var verdict = AuditThresholds.DEFAULT.evaluate(report);
    var table = String.join("\n", ReportTable.format(report, verdict));
    System.out.println(table);
    assertThat(verdict.violations())
        .as(table)
        .filteredOn(violation -> !violation.startsWith(COMMIT_RETRY_VIOLATION))
        .isEmpty();
  }

  /** Returns a log source that also records NOT_ENOUGH_REPLICAS errors. */
  private ClientLogSource recordingLogSource() {
    var logs = new LogbackSource();
    var errorNames = Set.of("NOT_ENOUGH_REPLICAS", "NotEnoughReplicas");
    return listener ->
        logs.subscribe(
            line -> {
              if (errorNames.stream().anyMatch(line.text()::contains)
                  && line.text().contains(NAMESPACE)
                  && !line.text().contains(TRANSACTION_VERIFICATION_ERROR)) {
                notEnoughReplicasErrors.add(line.text());
              }
              listener.accept(line);
            });
  }
}
