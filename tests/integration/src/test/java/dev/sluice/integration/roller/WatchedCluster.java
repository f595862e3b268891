// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller;

import static dev.sluice.integration.fixture.JavaClients.getResult;
import static dev.sluice.integration.fixture.RollTestHarness.ROLL_TIMEOUT;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.CommandPlatformConfig;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.config.LocalClusterConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ElectionNotNeededException;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;

/**
 * Three brokers on which tests take turns. Sets up faults, and watches the cluster with its own
 * clients and the supervisor, so that no test depends on the roller's observations.
 */
final class WatchedCluster implements AutoCloseable {

  static final String MIN_ISR = "min.insync.replicas";
  static final String INTER_BROKER_LISTENER = "INTERNAL";
  static final List<Integer> NODE_IDS = List.of(1, 2, 3);

  /** Kafka removes a follower from the ISR after at most 1.5 times this long. */
  static final Duration MAX_REPLICA_LAG = Duration.ofSeconds(10);

  private static final String THROTTLE_RATE = "leader.replication.throttled.rate";
  static final int FETCH_BYTES = 16 << 10;

  private final RollTestHarness harness;
  private final LocalCluster kafka;
  private final JavaClients clients;
  private final Admin admin;
  private final Map<Path, String> originalFiles = new HashMap<>();
  private Map<Integer, Integer> initialStarts = Map.of();
  private Runnable stopWrites = () -> {};
  private int topicCount;

  WatchedCluster(LocalClusterConfig threeBrokers, Path dir) throws Exception {
    harness =
        RollTestHarness.start(
            threeBrokers
                .withListener(INTER_BROKER_LISTENER, "PLAINTEXT")
                .withProperty("inter.broker.listener.name", INTER_BROKER_LISTENER)
                .withProperty("auto.create.topics.enable", "false")
                .withProperty("auto.leader.rebalance.enable", "false")
                .withProperty("replica.lag.time.max.ms", "" + MAX_REPLICA_LAG.toMillis())
                .withProperty("replica.fetch.max.bytes", "" + FETCH_BYTES),
            dir);
    kafka = harness.kafka();
    clients = new JavaClients(kafka.bootstrapServers());
    admin = Admin.create(clients.config(Map.of("request.timeout.ms", "10000")));
    for (int id : NODE_IDS) {
      originalFiles.put(propertiesFile(id), Files.readString(propertiesFile(id)));
    }
  }

  LocalCluster kafka() {
    return kafka;
  }

  Admin admin() {
    return admin;
  }

  /** Undoes whatever the previous test did, even if it failed. */
  void restore() throws Exception {
    stopWrites.run();
    restoreFiles();
    for (var node : kafka.nodes()) {
      // Starting first waits for a restart that is in progress.
      if (node.start().isOutdated()) {
        node.kill();
        node.start();
      }
    }
    kafka.awaitReady(LocalCluster.START_TIMEOUT);
    eventually(() -> getResult(admin.deleteTopics(getResult(admin.listTopics().names())).all()));
    removeThrottles();
    deleteQuotas(); // A roller that was killed leaves its lock, which is a quota.
    resetStarts();
  }

  void deleteQuotas() throws Exception {
    var removals = new ArrayList<ClientQuotaAlteration>();
    getResult(admin.describeClientQuotas(ClientQuotaFilter.all()).entities())
        .forEach(
            (entity, quotas) -> {
              var ops =
                  quotas.keySet().stream().map(key -> new ClientQuotaAlteration.Op(key, null));
              removals.add(new ClientQuotaAlteration(entity, ops.toList()));
            });
    getResult(admin.alterClientQuotas(removals).all());
  }

  /** Rewrites each node's properties file as it was when the cluster started. */
  void restoreFiles() throws IOException {
    for (var file : originalFiles.entrySet()) {
      Files.writeString(file.getKey(), file.getValue());
    }
  }

  /** Creates a topic with the given replicas of each partition, and returns its unique name. */
  String createTopic(List<List<Integer>> replicas, Map<String, String> configs) throws Exception {
    topicCount++;
    var topic = "topic" + topicCount;
    var assignments = new HashMap<Integer, List<Integer>>();
    replicas.forEach(nodeIds -> assignments.put(assignments.size(), nodeIds));
    getResult(admin.createTopics(List.of(new NewTopic(topic, assignments).configs(configs))).all());
    assertWritable(topic);
    return topic;
  }

  /**
   * Creates a topic whose partition N - 1 prefers node N, and writes to each partition with {@code
   * acks=all} until the cluster is restored.
   */
  String createBusyTopic() throws Exception {
    var topic =
        createTopic(
            List.of(List.of(1, 2, 3), List.of(2, 3, 1), List.of(3, 1, 2)), Map.of(MIN_ISR, "2"));
    var producer = clients.producer(Map.of("acks", "all"));
    var scheduler = Executors.newSingleThreadScheduledExecutor();
    Runnable write =
        () -> {
          for (int id : NODE_IDS) {
            var _ = producer.send(new ProducerRecord<>(topic, id - 1, "key", "value"));
          }
        };
    var _ = scheduler.scheduleWithFixedDelay(write, 0, 200, TimeUnit.MILLISECONDS);
    stopWrites =
        () -> {
          scheduler.shutdownNow();
          producer.close(Duration.ZERO);
        };
    return topic;
  }

  /**
   * Creates a topic of one partition whose last replica is running, but stays out of the ISR. The
   * topic has no min ISR of its own.
   */
  String createTopicWithLaggingFollower(List<Integer> replicas) throws Exception {
    // Below min ISR the high watermark stands still, so the follower would have nothing to fetch.
    var topic =
        createTopic(
            List.of(replicas), Map.of(MIN_ISR, "1", "leader.replication.throttled.replicas", "*"));
    alterConfig(broker(replicas.getFirst()), THROTTLE_RATE, "1", AlterConfigOp.OpType.SET);

    // A throttle applies only outside the ISR, and still allows a fetch every ten seconds.
    var follower = kafka.node(replicas.getLast());
    follower.stop();
    try (var producer = clients.producer(Map.of("acks", "all"))) {
      for (int i = 0; i < 100; i++) {
        var _ = producer.send(new ProducerRecord<>(topic, "x".repeat(FETCH_BYTES)));
      }
    }
    follower.start();
    kafka.awaitReady(LocalCluster.START_TIMEOUT);
    alterConfig(topic(topic), MIN_ISR, "", AlterConfigOp.OpType.DELETE);
    assertIsr(topic, 0, replicas.subList(0, replicas.size() - 1));
    resetStarts();
    return topic;
  }

  /** Creates a topic whose leader sends one fetch a second to a follower outside the ISR. */
  String createThrottledTopic(List<Integer> replicas) throws Exception {
    return createThrottledTopic(replicas, 2);
  }

  String createThrottledTopic(List<Integer> replicas, int minIsr) throws Exception {
    alterConfig(
        broker(replicas.getFirst()), THROTTLE_RATE, "" + FETCH_BYTES, AlterConfigOp.OpType.SET);
    return createTopic(
        List.of(replicas),
        Map.of(MIN_ISR, "" + minIsr, "leader.replication.throttled.replicas", "*"));
  }

  void removeThrottles() {
    for (int id : NODE_IDS) {
      alterConfig(broker(id), THROTTLE_RATE, "", AlterConfigOp.OpType.DELETE);
    }
  }

  /** Writes records to a topic, and waits until all are acknowledged. */
  void write(String topic, int records, int bytes) throws Exception {
    try (var producer = clients.producer(Map.of("acks", "all"))) {
      write(producer, topic, records, bytes);
    }
  }

  /** Writes with {@code acks=1}, which a partition accepts even below min ISR. */
  void writeToLeaderOnly(String topic, int records, int bytes) throws Exception {
    try (var producer = clients.producer(Map.of("acks", "1"))) {
      write(producer, topic, records, bytes);
    }
  }

  long highWatermark(String topic, int partition) throws Exception {
    var name = new TopicPartition(topic, partition);
    var offsets = admin.listOffsets(Map.of(name, OffsetSpec.latest()));
    return getResult(offsets.partitionResult(name)).offset();
  }

  private static void write(Producer<String, String> producer, String topic, int records, int bytes)
      throws Exception {
    var sends =
        IntStream.range(0, records)
            .mapToObj(_ -> producer.send(new ProducerRecord<>(topic, "x".repeat(bytes))))
            .toList();
    for (var send : sends) {
      send.get();
    }
  }

  /**
   * Freezes a follower of a topic with one partition until it has left the ISR and has missed the
   * given number of fetches.
   */
  void pauseFollower(int followerId, String topic, int missedFetches) throws Exception {
    var follower = kafka.node(followerId);
    try (var producer = clients.producer(Map.of("acks", "all"))) {
      // Find the leader first, because the producer might otherwise ask the frozen broker.
      write(producer, topic, 1, 1);
      follower.pause();
      // The leader acknowledges these records only once the follower has left the ISR.
      write(producer, topic, missedFetches, FETCH_BYTES);
    } finally {
      follower.resume();
    }
  }

  /** Starts to move partition 0 of a topic to the given replicas. */
  void reassign(String topic, List<Integer> replicas) throws Exception {
    var target = Optional.of(new NewPartitionReassignment(replicas));
    getResult(
        admin.alterPartitionReassignments(Map.of(new TopicPartition(topic, 0), target)).all());
  }

  /** Returns the size in bytes of a broker's replica of partition 0, or 0 if it has none. */
  long replicaSize(String topic, int brokerId) throws Exception {
    var logDirs = getResult(admin.describeLogDirs(List.of(brokerId)).allDescriptions());
    for (var logDir : requireNonNull(logDirs.get(brokerId)).values()) {
      var replica = logDir.replicaInfos().get(new TopicPartition(topic, 0));
      if (replica != null) {
        return replica.size();
      }
    }
    return 0;
  }

  /**
   * Waits until the preferred replica of partition 0 can lead, and elects it. If a broker with
   * another disk is unfenced before it has assigned its replicas to that disk (KIP-858), Kafka
   * elects no leader, and this cluster has no automatic rebalancing to do so later.
   */
  void electPreferredLeader(String topic) {
    var partition = Set.of(new TopicPartition(topic, 0));
    Awaitility.await()
        .atMost(LocalCluster.START_TIMEOUT)
        .pollInterval(Duration.ofSeconds(1))
        .untilAsserted(
            () -> {
              var election = admin.electLeaders(ElectionType.PREFERRED, partition);
              assertThatThrownBy(() -> getResult(election.all()))
                  .hasCauseInstanceOf(ElectionNotNeededException.class);
            });
  }

  int activeController() throws Exception {
    return harness.activeController();
  }

  void setMinIsr(String topic, int minIsr) {
    setTopicConfig(topic, MIN_ISR, "" + minIsr);
  }

  void setTopicConfig(String topic, String key, String value) {
    alterConfig(topic(topic), key, value, AlterConfigOp.OpType.SET);
  }

  List<TopicPartitionInfo> partitions(String topic) throws Exception {
    var topics = getResult(admin.describeTopics(Set.of(topic)).allTopicNames());
    return requireNonNull(topics.get(topic)).partitions();
  }

  void assertIsr(String topic, int partition, List<Integer> expected) {
    eventually(
        () ->
            assertThat(partitions(topic).get(partition).isr())
                .extracting(Node::id)
                .containsExactlyInAnyOrderElementsOf(expected));
  }

  /** Asserts that every partition accepts a write with {@code acks=all}. */
  void assertWritable(String topic) throws Exception {
    try (var producer = clients.producer(Map.of("acks", "all"))) {
      for (var partition : producer.partitionsFor(topic)) {
        producer.send(new ProducerRecord<>(topic, partition.partition(), "key", "value")).get();
      }
    }
  }

  /** Returns how often each node has started since the test was set up, omitting zeros. */
  Map<Integer, Integer> starts() {
    return harness.startsSince(initialStarts);
  }

  void resetStarts() {
    initialStarts = harness.startCounts();
  }

  /** Asserts the exit status, and fails as soon as more nodes than allowed have been stopped. */
  void assertExit(SluiceProcess process, int status, int maxStoppedNodes) throws Exception {
    Awaitility.await()
        .atMost(ROLL_TIMEOUT)
        .pollInterval(Duration.ofMillis(250))
        .until(() -> process.exitsWithin(Duration.ZERO) || stoppedNodes().size() > maxStoppedNodes);
    assertThat(stoppedNodes())
        .as("stopped nodes; output: %s", process.output())
        .hasSizeLessThanOrEqualTo(maxStoppedNodes);
    assertThat(process.awaitExit())
        .as("exit status; output: %s", process.output())
        .isEqualTo(status);
  }

  /** Asserts that one node restarted, once, and that the halt blames it. Returns its ID. */
  int assertHaltNamesOnlyRestartedNode(SluiceProcess roll) throws IOException {
    var starts = starts();
    assertThat(starts.values()).as(roll.output()).containsExactly(1);
    int nodeId = starts.keySet().iterator().next();
    var result = RollTestHarness.result(roll).path("result");
    assertThat(result.path("failedNodeIds")).as(roll.output()).hasToString("[" + nodeId + "]");
    assertThat(result.path("message").asText()).contains("node " + nodeId);
    return nodeId;
  }

  /** Repeats the step until it passes, because brokers learn of a change one after another. */
  static void eventually(ThrowingRunnable step) {
    Awaitility.await()
        .atMost(JavaClients.TIMEOUT)
        .pollDelay(Duration.ZERO)
        .ignoreExceptionsMatching(
            e -> e instanceof ExecutionException || e instanceof TimeoutException)
        .untilAsserted(step);
  }

  /** Returns a roller that shares nothing but the cluster with those in other directories. */
  Roller roller(Path dir) throws IOException {
    return new Roller(Files.createDirectories(dir));
  }

  @Override
  public void close() {
    stopWrites.run();
    admin.close(Duration.ZERO);
    harness.close();
  }

  private Set<Integer> stoppedNodes() {
    var nodeIds = new TreeSet<>(harness.downNodeIds());
    nodeIds.addAll(starts().keySet());
    return nodeIds;
  }

  private Path propertiesFile(int id) {
    return kafka.node(id).propertiesFile();
  }

  private void alterConfig(
      ConfigResource resource, String key, String value, AlterConfigOp.OpType type) {
    var ops = List.of(new AlterConfigOp(new ConfigEntry(key, value), type));
    eventually(() -> getResult(admin.incrementalAlterConfigs(Map.of(resource, ops)).all()));
  }

  private static ConfigResource broker(int id) {
    return new ConfigResource(ConfigResource.Type.BROKER, Integer.toString(id));
  }

  private static ConfigResource topic(String name) {
    return new ConfigResource(ConfigResource.Type.TOPIC, name);
  }

  /** Runs {@code sluice roll} on the command platform, as if from a machine of its own. */
  final class Roller {

    private final Path dir;
    private final Map<String, String> policy =
        new HashMap<>(Map.of("minReadyTime", "500ms", "startupTimeout", "30m"));
    private String platform;
    private String script = "node restart";
    private boolean takesLock;

    private Roller(Path dir) throws IOException {
      this.dir = dir;
      this.platform =
          CommandPlatformConfig.yaml(kafka, dir)
              .replaceFirst("restart: .*", "restart: [bash, '%s', '{id}']".formatted(scriptFile()));
    }

    Roller withPolicy(String key, String value) {
      policy.put(key, value);
      return this;
    }

    /** Compares each node's configuration with the file that it loads at its next start. */
    Roller withDesiredFiles() {
      platform +=
          "configuration: { file: '%s/server-{id}/server.properties' }\n".formatted(kafka.dir());
      return this;
    }

    /** Takes the lock in Kafka, which otherwise is skipped because it costs five seconds a run. */
    Roller withLock() {
      takesLock = true;
      return this;
    }

    /** Adds a shell command as a hook. The restart script then only has to start the node. */
    Roller withWhileStoppedHook(String command) {
      String steps =
          """
          stop: [bash, '%s', '%s', stop, '{id}']
              hooks: { whileStopped: { command: [sh, -c, '%s'] } }
              start: ["""
              .formatted(dir.resolve("server.sh"), kafka.dir(), command);
      platform = platform.replace("restart: [", steps);
      return this;
    }

    Roller withoutPlatform() {
      platform = "";
      return this;
    }

    /**
     * Sets the restart command, which runs in the roller's directory. It can use {@code $id},
     * {@code node stop|start|restart}, and {@code pause}, which waits for {@link #release}.
     */
    Roller withRestartScript(String newScript) {
      script = newScript;
      return this;
    }

    SluiceProcess start(String command, String... options) throws IOException {
      return launch(List.of(), command, options);
    }

    /** Starts the roller as the leader of a process group, as an interactive shell does. */
    SluiceProcess startInProcessGroup(String command, String... options) throws IOException {
      return launch(List.of("setsid"), command, options);
    }

    /** Starts {@code sluice roll exec} with the restart script as its command. */
    SluiceProcess startExec(int nodeId, String... options) throws IOException {
      var arguments = new ArrayList<>(List.of(options));
      arguments.addAll(List.of("--node=" + nodeId, "--", "bash", "" + scriptFile(), "" + nodeId));
      return start("exec", arguments.toArray(String[]::new));
    }

    boolean hasPaused() {
      return Files.exists(dir.resolve("paused"));
    }

    void awaitPause(SluiceProcess process) {
      Awaitility.await()
          .atMost(ROLL_TIMEOUT)
          .until(() -> hasPaused() || process.exitsWithin(Duration.ZERO));
      assertThat(hasPaused()).as("script has paused; output: %s", process.output()).isTrue();
    }

    void release() throws IOException {
      Files.createFile(dir.resolve("released"));
    }

    private Path scriptFile() {
      return dir.resolve("restart.sh");
    }

    /** A script that is paused when its test ends exits, so it cannot disturb the next test. */
    private String scriptHeader() {
      return """
        set -e
        cd '%s'
        id=$1
        node() { bash server.sh '%s' "$1" "$id"; }
        pause() {
          touch paused
          until [ -e released ]; do [ -e paused ]; sleep 0.1; done
        }
        """
          .formatted(dir, kafka.dir());
    }

    private SluiceProcess launch(List<String> prefix, String command, String... options)
        throws IOException {
      Files.writeString(scriptFile(), scriptHeader() + script + "\n");
      var policyYaml = new StringBuilder("policy:\n");
      policy.forEach((key, value) -> policyYaml.append("  %s: %s\n".formatted(key, value)));
      harness.withDirectory(dir).configure(platform, policyYaml.toString());

      var line = new ArrayList<>(prefix);
      line.addAll(List.of(SluiceProcess.home() + "/bin/sluice", "roll", command));
      line.addAll(List.of("-c", dir.resolve("roll.yaml").toString()));
      if (!command.equals("unlock")) {
        line.addAll(List.of("-o", "json"));
      }
      if (!takesLock && (command.equals("run") || command.equals("exec"))) {
        line.add("--no-lock");
      }
      line.addAll(List.of(options));
      var javaOptions = System.getenv().getOrDefault("JAVA_OPTS", "") + " -Djava.io.tmpdir=" + dir;
      return SluiceProcess.start(
          Map.of("JAVA_OPTS", javaOptions),
          Path.of(line.getFirst()),
          line.stream().skip(1).toArray(String[]::new));
    }
  }

  /** Returns the IDs that a halted roll offers to waive. */
  static String waiverId(SluiceProcess roll) throws IOException {
    var matcher = Pattern.compile("--waive ([\\w,-]+)").matcher(roll.stdout());
    assertThat(matcher.find()).as(roll.output()).isTrue();
    return matcher.group(1);
  }
}
