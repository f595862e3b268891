package dev.sluice.integration.switchover;

import static dev.sluice.integration.fixture.JavaClients.getResult;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.AuditRunId;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.config.LoadProfile;
import dev.sluice.integration.fixture.ControlLogs;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.integration.switchover.PositionedConsumer.Kind;
import dev.sluice.integration.switchover.SwitchoverInstances.Layout;
import dev.sluice.integration.switchover.SwitchoverInstances.Upstream;
import dev.sluice.localcluster.mirror.ClusterAging;
import dev.sluice.switchover.protocol.ControlLog;
import dev.sluice.switchover.protocol.FenceLog;
import dev.sluice.switchover.protocol.map.CommittedMap;
import dev.sluice.switchover.protocol.map.SwitchoverPlan;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.RecordTooLargeException;

/**
 * One virtual cluster with its instances, clients and connector, and the steps of its switchover.
 * Prints each command with its output, and the logs after a failure. The files stay in {@code
 * target/switchover}. Not thread-safe.
 */
final class SwitchoverScenario {

  /** On an overloaded machine, a plan can find the mirror too far behind, and a run can abort. */
  static final int MAX_ATTEMPTS = 3;

  private static final ObjectMapper JSON = new ObjectMapper();
  private static final int LOG_LINES = 60;

  /** Whether the virtual cluster is a tenant with {@code TopicPrefix}. */
  enum Scope {
    TENANT,
    WHOLE_CLUSTER
  }

  interface Body {
    void run(SwitchoverScenario scenario) throws Exception;
  }

  /** A command that has exited. */
  record Exit(int status, String stdout, String output) {

    JsonNode json() throws IOException {
      return JSON.readTree(stdout);
    }

    String phase() throws IOException {
      return json().path("phase").asText();
    }

    List<String> refusals() throws IOException {
      return json().path("refusals").findValuesAsText("message");
    }
  }

  private SwitchoverLab lab;

  /** The ID of the map that the source is served with. */
  private String previousMap = "";

  /** What differs between labs with different numbers of brokers. */
  private final List<String> accepted =
      new ArrayList<>(
          List.of(
              "replication.factor",
              "default.replication.factor",
              "offsets.topic.replication.factor",
              "transaction.state.log.replication.factor"));

  private final String name;
  private final String prefix;
  private final Path dir;
  private final SwitchoverInstances instances;
  private final SwitchoverLoad load;

  private SwitchoverScenario(
      SwitchoverLab lab,
      String name,
      String prefix,
      Path dir,
      SwitchoverInstances instances,
      SwitchoverLoad load) {
    this.lab = lab;
    this.name = name;
    this.prefix = prefix;
    this.dir = dir;
    this.instances = instances;
    this.load = load;
  }

  /** Starts the instances, runs the body and cleans up. */
  static void run(SwitchoverLab lab, Scope scope, Layout layout, Body body) throws Exception {
    var name = UUID.randomUUID().toString().substring(0, 8);
    var prefix = scope == Scope.TENANT ? SwitchoverLab.TENANTS + name + "." : "";
    var dir = Path.of("target", "switchover", name).toAbsolutePath();
    log("scenario " + dir);
    lab.deleteTopics();
    try (var instances = new SwitchoverInstances(lab, layout, prefix, dir);
        var load = new SwitchoverLoad(lab, prefix)) {
      var scenario = new SwitchoverScenario(lab, name, prefix, dir, instances, load);
      try {
        scenario.configureMirror(scenario.connectYaml());
        instances.start();
        lab.mirror().awaitReady();
        body.run(scenario);
      } finally {
        scenario.deleteConnector();
      }
    } catch (Exception | AssertionError e) {
      printLogs(lab, dir);
      throw e;
    }
  }

  private void deleteConnector() throws InterruptedException {
    try {
      var _ = lab.mirror().request("DELETE", "/connectors/" + connector(), "");
    } catch (IOException e) {
      log("no connector was deleted: " + e);
    }
  }

  private static void printLogs(SwitchoverLab lab, Path dir) throws IOException {
    var logs =
        new ArrayList<>(
            List.of(
                Files.copy(
                    lab.mirror().logFile(), Files.createDirectories(dir).resolve("mirror.log"))));
    try (var files =
        Files.find(dir, 2, (file, _) -> file.toString().matches(".*instance-.\\.log"))) {
      logs.addAll(files.sorted().toList());
    }
    for (var file : logs) {
      // The mirror's log is mostly its clients' settings.
      var lines =
          Files.readAllLines(file).stream()
              .filter(
                  line ->
                      !file.endsWith("mirror.log")
                          || line.matches(".*( WARN | ERROR |Exception).*"))
              .toList();
      log(
          "the end of "
              + file
              + ":\n"
              + String.join(
                  "\n", lines.subList(Math.max(0, lines.size() - LOG_LINES), lines.size())));
    }
  }

  static void log(String message) {
    System.out.println(
        LocalTime.now(ZoneOffset.UTC).truncatedTo(ChronoUnit.MILLIS) + " " + message);
  }

  SwitchoverInstances instances() {
    return instances;
  }

  SwitchoverLoad load() {
    return load;
  }

  String prefix() {
    return prefix;
  }

  String connector() {
    return "c" + name;
  }

  /** Returns the brokers' name of {@link SwitchoverLoad#TOPIC}. */
  String topic() {
    return prefix + SwitchoverLoad.TOPIC;
  }

  /** Writes the command's file with the given value of {@code mirror}. */
  void configureMirror(String mirror) throws IOException {
    configure(mirror, instances.managementUrls(), "");
  }

  /** Writes the command's file with more lines. */
  void configure(String... lines) throws IOException {
    configure(connectYaml(), instances.managementUrls(), String.join("\n", lines));
  }

  /** Writes the command's file with more accepted differences. */
  void accept(String... names) throws IOException {
    accepted.addAll(List.of(names));
    configure();
  }

  String connectYaml() {
    return "{ connectUrl: '%s', connector: '%s' }".formatted(lab.mirror().url(), connector());
  }

  /** Writes the command's file, with one more line. */
  void configure(String mirror, List<String> urls, String line) throws IOException {
    Files.writeString(
        dir.resolve("switchover.yaml"),
        """
        virtualCluster: orders
        instances: [ '%s' ]
        source: %s
        target: %s
        mirror: %s
        acceptDifferences: [ %s ]
        %s
        """
            .formatted(
                String.join("', '", urls),
                lab.commandYaml(lab.source()),
                lab.commandYaml(lab.target()),
                mirror,
                String.join(", ", accepted),
                line));
  }

  AuditConfig auditConfig(String clients, int recordsPerSecond) {
    return lab.auditConfig(instances.bootstrapServers())
        .withClients(ClientSelection.parse(clients))
        .withLoad(new LoadProfile(recordsPerSecond, 200));
  }

  /** Starts the given audit clients and every kind of consumer that the source supports. */
  void startLoad(String clients, int recordsPerSecond) throws Exception {
    var kinds = EnumSet.allOf(Kind.class);
    if (lab.sourceVersion() == KafkaVersion.V3_9) {
      kinds.remove(Kind.KIP_848_GROUP);
    }
    load.start(auditConfig(clients, recordsPerSecond), kinds);
    log("the clients are running");
  }

  /** Prepares, and waits until the mirror and the groups have passed the current log ends. */
  void prepare() throws Exception {
    var ends = SwitchoverLab.offsets(lab.sourceAdmin(), topics(), OffsetSpec.latest());
    prepareTarget();
    awaitMirror();
    load.awaitCommitted(ends);
    log("the mirror has caught up");
  }

  /** Gives the instances the target, and runs {@code prepare}. */
  void prepareTarget() throws Exception {
    addSwitchover();
    var prepare = sluice("prepare");
    assertThat(prepare.status()).as(prepare.output()).isZero();
  }

  /** Makes the first edit, unless it has been made. */
  void addSwitchover() throws Exception {
    if (instances.serving().contains("")) {
      instances.configure(
          new Upstream(instances.history().getLast().targetCluster(), switchoverYaml()));
      instances.reload();
    }
  }

  String switchoverYaml() {
    return "switchover: { to: %s }".formatted(lab.upstreamYaml(lab.target()));
  }

  /** Runs {@code finish}, and makes the last edit. The next move leads back. */
  void finish() throws Exception {
    var finish = sluiceJson("finish");
    assertThat(finish.status()).as(finish.output()).isZero();
    assertThat(lab.mirror().request("GET", "/connectors", "")).doesNotContain(connector());
    assertThat(finish.json().path("bootstrapServers").asText())
        .isEqualTo(lab.servers(lab.target()));
    var map = Path.of(finish.json().path("map").asText());
    instances.configure(
        new Upstream("{ map: '" + map + "'," + lab.upstreamYaml(lab.target()).substring(1), ""));
    instances.reload();
    assertThat(sluiceJson("status").phase()).isEqualTo("finished");

    previousMap = CommittedMap.parse(Files.readString(map)).clientMap().id();
    lab = lab.reversed();
    configure();
  }

  /** Waits until the members that a move has taken away from the target have expired there. */
  void awaitNoMembersOnTarget() {
    await("the session timeout")
        .atMost(Duration.ofMinutes(3))
        .until(
            () ->
                getResult(lab.targetAdmin().listGroups().all()).stream()
                    .filter(group -> group.groupId().startsWith(prefix))
                    .allMatch(group -> group.groupState().equals(Optional.of(GroupState.EMPTY))));
  }

  /** Starts a mirror of the test's own, and waits as {@link #prepare} does. */
  void startMirror(String config) throws Exception {
    var ends = SwitchoverLab.offsets(lab.sourceAdmin(), topics(), OffsetSpec.latest());
    lab.mirror().create(connector(), config);
    awaitMirror();
    load.awaitCommitted(ends);
  }

  /** Returns the brokers' names of the clients' topics. */
  List<String> topics() throws Exception {
    return SwitchoverLab.topics(lab.sourceAdmin()).stream()
        .filter(topic -> topic.startsWith(prefix + AuditRunId.PREFIX))
        .toList();
  }

  /** Waits until the target has as many records as the source has now. */
  void awaitMirror() throws Exception {
    var topics = topics();
    var starts = SwitchoverLab.offsets(lab.sourceAdmin(), topics, OffsetSpec.earliest());
    var counts = SwitchoverLab.offsets(lab.sourceAdmin(), topics, OffsetSpec.latest());
    counts.replaceAll((partition, end) -> end - starts.getOrDefault(partition, 0L));
    await("the mirror to reach " + counts)
        .atMost(Duration.ofMinutes(2))
        .pollDelay(Duration.ZERO)
        .ignoreExceptions()
        .until(
            () -> SwitchoverLab.offsets(lab.targetAdmin(), topics, OffsetSpec.latest()),
            ends ->
                counts.entrySet().stream()
                    .allMatch(count -> ends.getOrDefault(count.getKey(), -1L) >= count.getValue()));
  }

  /** Runs {@code plan} until it succeeds or the attempts are used up. */
  Exit tryPlan(String... options) throws Exception {
    var plan = sluiceJson("plan", options);
    for (int attempt = 1; plan.status() != 0 && attempt < MAX_ATTEMPTS; attempt++) {
      awaitMirror();
      plan = sluiceJson("plan", options);
    }
    return plan;
  }

  /** Requires {@code plan} to succeed. Whatever happens to the clients from now on is an event. */
  void plan(String... options) throws Exception {
    var plan = tryPlan(options);
    assertThat(plan.status()).as(plan.output()).isZero();
    load.beginEvents();
  }

  /**
   * Drops responses, and waits until the source has appended a batch that is going to be retried.
   */
  void loseResponses(ResponseDroppingRelay.Victims victims) throws Exception {
    var ends = SwitchoverLab.offsets(lab.sourceAdmin(), List.of(topic()), OffsetSpec.latest());
    instances.relay().dropResponses(victims);
    await("a batch without a response")
        .atMost(JavaClients.TIMEOUT)
        .until(
            () ->
                !ends.equals(
                    SwitchoverLab.offsets(
                        lab.sourceAdmin(), List.of(topic()), OffsetSpec.latest())));
  }

  /** Repeats {@code run} until it exits with 0. Each failure must leave a clean state. */
  void move(String... options) throws Exception {
    var run = sluiceJson("run", options);
    for (int attempt = 1; run.status() != 0; attempt++) {
      assertThat(attempt)
          .as("attempts; the last one said: %s", run.output())
          .isLessThan(MAX_ATTEMPTS);
      if (!isCommitted()) {
        assertAborted();
        awaitMirror();
      }
      run = sluiceJson("run", options);
    }
    assertThat(run.phase()).isEqualTo("committed");
    assertThat(isCommitted()).as("commit").isTrue();
    assertThat(instances.serving()).containsOnly("target");
    assertThat(lab.mirror().isRunning(connector())).as("mirror running after the move").isFalse();
  }

  /**
   * Asserts that the source accepts writes and is mirrored, and waits for the clients to use it.
   */
  void assertAborted() throws Exception {
    assertThat(isCommitted()).as("commit").isFalse();
    await("the state after an abort")
        .atMost(JavaClients.TIMEOUT)
        .pollDelay(Duration.ZERO)
        .untilAsserted(
            () -> {
              assertThat(isFenced()).as("fence").isFalse();
              assertThat(lab.mirror().isRunning(connector())).as("mirror running").isTrue();
              assertThat(instances.serving()).containsOnly("source");
            });
    var _ = load.awaitProducer();
  }

  /** Releases the waiting consumers, and checks the clients, the fence and the producer IDs. */
  void checkAfterMove() throws Exception {
    var map = SwitchoverPlan.parse(controlLog().plan()).clientMap().map();
    assertThat(map.epochShift()).as("epoch shift of an aged source").isGreaterThan(5);
    assertThat(map.topics())
        .hasEntrySatisfying(
            topic(),
            topic ->
                assertThat(topic.deltas())
                    .doesNotHaveDuplicates()
                    .allMatch(delta -> delta >= 1_000));
    load.releaseConsumers();
    load.awaitProgress("the move");
    checkFenced("a direct producer", lab.servers(lab.source()), topic());
    var partitions =
        SwitchoverLab.offsets(lab.sourceAdmin(), topics(), OffsetSpec.latest()).keySet();
    long moved =
        getResult(lab.sourceAdmin().describeProducers(partitions).all()).values().stream()
            .flatMap(state -> state.activeProducers().stream())
            .mapToLong(ProducerState::producerId)
            .max()
            .orElseThrow();
    long next = Collections.min(ClusterAging.takeProducerIds(lab.target(), 0));
    if (next <= moved) {
      load.addViolation(
          "the target hands out producer ID %d, but a moved producer has %d"
              .formatted(next, moved));
    }
  }

  /** Starts an instance that the command does not know and that has no {@code switchover}. */
  SwitchoverInstances startUnlistedInstance() throws Exception {
    var unlisted = new SwitchoverInstances(lab, Layout.ONE, prefix, dir.resolve("unlisted"));
    try {
      unlisted.start();
      return unlisted;
    } catch (Exception | AssertionError e) {
      unlisted.close();
      throw e;
    }
  }

  /**
   * Starts an instance with each earlier configuration, and checks it unless it refuses its
   * clients.
   */
  void tryEarlierConfigurations(ServingCheck check) throws Exception {
    var earlier = instances.history().subList(0, instances.history().size() - 1);
    try (var instance = new SwitchoverInstances(lab, Layout.ONE, prefix, dir.resolve("earlier"))) {
      for (int i = 0; i < earlier.size(); i++) {
        instance.configure(earlier.get(i));
        var output = instance.tryStart();
        log("configuration " + i + (instance.isServing(0) ? " serves" : " is refused"));
        if (instance.isServing(0)) {
          check.run(instance.bootstrapServers());
        } else {
          assertThat(output).contains(FenceLog.TOPIC);
        }
        instance.kill(0);
      }
    }
  }

  interface ServingCheck {
    void run(String bootstrapServers) throws Exception;
  }

  /** Requires the fence's own error, so that a failure for another reason does not pass. */
  private void checkFenced(String writer, String servers, String topic)
      throws InterruptedException {
    var config = new HashMap<String, Object>(lab.clientConfig(SwitchoverLab.APP));
    config.put("enable.idempotence", false);
    try (var producer = new JavaClients(servers).producer(config)) {
      for (var partition : producer.partitionsFor(topic)) {
        try {
          load.addViolation(
              "the source acknowledged %s to %s"
                  .formatted(
                      producer
                          .send(new ProducerRecord<>(topic, partition.partition(), "k", "v"))
                          .get(),
                      writer));
        } catch (ExecutionException e) {
          if (!(e.getCause() instanceof RecordTooLargeException)) {
            load.addViolation(writer + " did not meet the fence: " + e.getCause());
          }
        }
      }
    }
  }

  /** Stops the clients and asserts that nothing was violated. */
  SwitchoverLoad.Result verify(SwitchoverLoad.Disruption disruption) throws Exception {
    var result = load.finish(disruption);
    assertThat(result.violations()).isEmpty();
    return result;
  }

  boolean isFenced() throws Exception {
    var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic());
    var configs = getResult(lab.sourceAdmin().describeConfigs(List.of(resource)).all());
    return configs.values().stream()
        .anyMatch(config -> Integer.parseInt(config.get("max.message.bytes").value()) <= 1);
  }

  boolean isCommitted() throws Exception {
    return controlLog().isCommitted();
  }

  private ControlLog controlLog() throws Exception {
    return ControlLogs.read(lab.target(), lab.targetAdmin(), controlTopic());
  }

  String controlTopic() {
    return ControlLog.topicFor(prefix, previousMap);
  }

  Exit sluiceJson(String command, String... options) throws Exception {
    return sluice(
        command, Stream.concat(Stream.of(options), Stream.of("-o", "json")).toArray(String[]::new));
  }

  Exit sluice(String command, String... options) throws Exception {
    return awaitExit(startCommand(Map.of(), command, options));
  }

  /** Starts {@code sluice switchover}. The caller must pass the result to {@link #awaitExit}. */
  SluiceProcess startCommand(Map<String, String> environment, String command, String... options)
      throws IOException {
    var arguments =
        new ArrayList<>(
            List.of("switchover", command, "-c", dir.resolve("switchover.yaml").toString()));
    arguments.addAll(List.of(options));
    log("$ sluice " + String.join(" ", arguments));
    var variables = new HashMap<>(environment);
    // The lease and a second, because nothing delays a request here.
    variables.putIfAbsent(
        "JAVA_OPTS",
        System.getenv().getOrDefault("JAVA_OPTS", "") + " -Dsluice.test.quietPeriodMs=6000");
    return SluiceProcess.start(variables, arguments.toArray(String[]::new));
  }

  Exit awaitExit(SluiceProcess command) throws Exception {
    try (command) {
      var exit = new Exit(command.awaitExit(), command.stdout(), command.output());
      log("exit status " + exit.status() + "\n" + exit.output());
      if (SwitchoverLab.containsSecret(exit.output())) {
        load.addViolation("a command printed a password");
      }
      return exit;
    }
  }
}
