// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller;

import static dev.sluice.integration.fixture.JavaClients.getResult;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.audit.Audit;
import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.AuditRunId;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.config.ExternalClientCredentials;
import dev.sluice.audit.config.LoadProfile;
import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.IntervalIncidents;
import dev.sluice.integration.fixture.DeliveryAudits;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.RollScript;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SecuredRoller;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.CommandPlatformConfig;
import dev.sluice.localcluster.LocalNode;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Measures what clients see while three brokers with 1,500 partitions are restarted by {@code
 * sluice roll run}, and by a script that waits for each broker's port and for the ISR, and then
 * elects the preferred leaders. It runs only when it is named, and asserts no duration.
 *
 * <p>The system properties {@code clients}, {@code rate}, {@code rounds}, {@code backoffs} and
 * {@code kafka} select the audit's clients, their rate, the number of rolls with each tool, the
 * values of {@code replica.fetch.backoff.ms} and the {@link KafkaVersion}.
 */
@Isolated
@SuppressWarnings("NullAway.Init") // The test method starts the cluster and the audit.
class RollImpactBenchmark {

  private static final List<Integer> BROKERS = List.of(1, 2, 3);
  private static final String SLUICE = "Sluice";
  private static final String SCRIPT = "script";
  private static final String APP = "app";
  private static final String ROLLER = "roller";
  private static final int ROUNDS = Integer.getInteger("rounds", 2);
  private static final int IDLE_TOPICS = 24;
  private static final int IDLE_TOPIC_PARTITIONS = 50;

  /** The producers share these partitions. */
  private static final int BUSY_PARTITIONS = 300;

  /** The records per second of each producer. Far more would overload two cores. */
  private static final int RATE = Integer.getInteger("rate", 20);

  /**
   * Each record makes a follower fetch all partitions of one fetcher thread again. With Kafka's
   * default of one thread, that saturates two cores, and ordinary sends take up to a second.
   */
  private static final String REPLICA_FETCHERS = "8";

  private static final double MIN_SHARE_OF_RATE = 0.9;
  private static final ClientSelection CLIENTS =
      ClientSelection.parse(System.getProperty("clients", "java-idempotent,java-classic"));

  /** How long a period is watched if nothing else ends it. */
  private static final Duration WATCH_TIME = Duration.ofSeconds(10);

  private enum Period {
    /** No broker is being restarted. */
    STEADY,
    /** From the signal to stop until the new process opens its port. */
    STOP,
    /** From then until the next stop. The broker rejoins the ISR and gets leadership back. */
    RETURN
  }

  private record Library(String name, String producer, String consumer) {}

  /** The statistics by client, for one time that a period occurred. */
  private record Sample(String tool, Period period, Map<String, IntervalIncidents> byClient) {}

  private final List<Sample> samples = new ArrayList<>();
  private String tool = SLUICE;

  private Period period = Period.STEADY;
  private SecuredCluster cluster;
  private Audit audit;

  @TempDir private Path dir;

  static Stream<String> backoffs() {
    return Stream.of(System.getProperty("backoffs", "1000,50").split(","));
  }

  @ParameterizedTest
  @MethodSource("backoffs")
  void shouldMeasureImpactOnClients(String backoffMs) throws Exception {
    try (var startedCluster = startCluster(backoffMs)) {
      cluster = startedCluster;
      createIdleTopics();
      try (var startedAudit = DeliveryAudits.start(auditConfig())) {
        audit = startedAudit;
        audit.enterPhase(AuditPhase.EVENT);
        var title = "replica.fetch.backoff.ms=" + backoffMs + ", ";
        assertFullRate();
        // The tools take turns, because the speed of a shared machine drifts.
        for (int round = 0; round < ROUNDS; round++) {
          measure(SLUICE, this::rollWithSluice);
          measure(SCRIPT, this::rollWithScript);
        }
        print(title);
        measureCostOfDeadBroker(title);
        assertThat(audit.finish().total(AuditMetric.LOST)).isZero();
      }
    }
  }

  private SecuredCluster startCluster(String backoffMs) throws Exception {
    var version = KafkaVersion.valueOf(System.getProperty("kafka", "V4_4"));
    return SecuredCluster.start(
        dir,
        _ -> version,
        config ->
            RollScript.withBenchmarkSettings(config)
                .withProperty("num.replica.fetchers", REPLICA_FETCHERS)
                .withProperty("replica.fetch.backoff.ms", backoffMs));
  }

  private void createIdleTopics() throws Exception {
    for (int i = 0; i < IDLE_TOPICS; i++) {
      var topic = new NewTopic("idle-" + i, IDLE_TOPIC_PARTITIONS, (short) BROKERS.size());
      getResult(cluster.admin().createTopics(List.of(topic)).all());
      JavaClients.awaitTopicOnAllBrokers(cluster.admin(), topic.name());
    }
  }

  /** The audit lowers its rate on an overloaded machine, which would shorten every pause. */
  private void assertFullRate() throws InterruptedException {
    long before = audit.sentCount();
    watch();
    double expected = WATCH_TIME.toSeconds() * RATE * libraries().size();
    assertThat((audit.sentCount() - before) / expected)
        .as("the share of the rate that the audit sustains")
        .isGreaterThan(MIN_SHARE_OF_RATE);
  }

  private AuditConfig auditConfig() throws Exception {
    for (var type : List.of(ResourceType.TOPIC, ResourceType.GROUP)) {
      cluster.allow(
          APP,
          new ResourcePattern(type, AuditRunId.PREFIX, PatternType.PREFIXED),
          AclOperation.ALL);
    }
    new SecuredRoller(cluster, dir, ROLLER).grantRunAcls();
    var certificate = cluster.authority().issue(APP);
    certificate.writeCertificateChain(dir.resolve("app.crt"));
    certificate.writePrivateKey(dir.resolve("app.key"));
    return AuditConfig.of(cluster.bootstrapServers())
        .withDirectBootstrapServers(cluster.kafka().bootstrapServers())
        .withClients(CLIENTS)
        .withClientsDir(DeliveryAudits.CLIENTS_DIR)
        .withPartitions(BUSY_PARTITIONS / libraries().size())
        .withLoad(new LoadProfile(RATE, 200))
        .withClientConfigs(cluster.clientConfig(APP))
        .withSecurity(
            new ExternalClientCredentials(
                cluster.caCertificate(),
                dir.resolve("app.crt"),
                dir.resolve("app.key"),
                "PLAIN",
                APP,
                SecuredCluster.PASSWORD));
  }

  private interface Roll {
    void run() throws Exception;
  }

  private void measure(String name, Roll roll) throws Exception {
    var _ = DeliveryAudits.awaitProgress(audit);
    tool = name;
    roll.run();
    enter(Period.STEADY);
  }

  /**
   * The roller's restart command creates a file, and waits until this method has restarted the
   * broker and deleted the file.
   */
  private void rollWithSluice() throws Exception {
    var restart =
        "restart: [sh, -c, 'touch \"$0\"; while [ -e \"$0\" ]; do sleep 0.2; done', '%s{id}']"
            .formatted(dir.resolve("restart-"));
    var file =
        Files.writeString(
            dir.resolve("roll.yaml"),
            """
            %s
            kafka: { bootstrapServers: '%s', propertiesFile: '%s' }
            stateDir: state
            """
                .formatted(
                    CommandPlatformConfig.yaml(cluster.kafka(), dir)
                        .replaceFirst("restart: .*", Matcher.quoteReplacement(restart)),
                    cluster.bootstrapServers(),
                    cluster.writeProperties(cluster.clientConfig(ROLLER))));
    try (var roll =
        SluiceProcess.start(
            "roll", "run", "-c", file.toString(), "--reason=benchmark", "--node=1,2,3")) {
      while (!roll.exitsWithin(Duration.ofMillis(100))) {
        for (int id : BROKERS) {
          var request = dir.resolve("restart-" + id);
          if (Files.exists(request)) {
            restart(id);
            Files.delete(request);
            awaitPort(id);
          }
        }
      }
      System.out.println(roll.output());
      assertThat(roll.awaitExit()).isZero();
    }
  }

  private void rollWithScript() throws Exception {
    for (int id : BROKERS) {
      restart(id);
      awaitPort(id);
      RollScript.awaitFullIsr(cluster.admin());
      getResult(cluster.admin().electLeaders(ElectionType.PREFERRED, null).partitions());
      watch(); // As Sluice does. The next stop would otherwise overlap with this election.
    }
  }

  private void restart(int id) {
    enter(Period.STOP);
    cluster.kafka().node(id).restart();
  }

  private void awaitPort(int id) {
    RollScript.awaitPort(cluster.kafka().node(id).brokerAddress().orElseThrow());
    enter(Period.RETURN);
  }

  /** Followers retry a dead leader once per backoff, until the controller has fenced it. */
  private void measureCostOfDeadBroker(String title) throws Exception {
    printCostOfTwoBrokers(title + "all brokers up");
    cluster.kafka().node(3).kill();
    printCostOfTwoBrokers(title + "one just killed");
    printCostOfTwoBrokers(title + "one down and fenced");
  }

  private void printCostOfTwoBrokers(String title) throws Exception {
    var nodes = List.of(cluster.kafka().node(1), cluster.kafka().node(2));
    long cpuMs = nodes.stream().mapToLong(RollImpactBenchmark::cpuMs).sum();
    var logs = nodes.stream().map(node -> LogPosition.of(node.logFile().toFile())).toList();
    watch();
    System.out.printf(
        "%s: each broker uses %d%% of a core and logs %d kB in %d s%n",
        title,
        (nodes.stream().mapToLong(RollImpactBenchmark::cpuMs).sum() - cpuMs)
            * 100
            / nodes.size()
            / WATCH_TIME.toMillis(),
        logs.stream().mapToLong(LogPosition::bytesSince).sum() / nodes.size() / 1_000,
        WATCH_TIME.toSeconds());
  }

  /** The end of a node's log, which may be rotated once before {@link #bytesSince} is called. */
  private record LogPosition(File log, long length, File rotated, long rotatedAt) {
    static LogPosition of(File log) {
      var rotated = new File(log + ".1");
      return new LogPosition(log, log.length(), rotated, rotated.lastModified());
    }

    long bytesSince() {
      long rotatedBytes = rotated.lastModified() == rotatedAt ? 0 : rotated.length();
      return rotatedBytes + log.length() - length;
    }
  }

  private static long cpuMs(LocalNode node) {
    return ProcessHandle.of(node.pid())
        .flatMap(process -> process.info().totalCpuDuration())
        .orElseThrow()
        .toMillis();
  }

  private static void watch() throws InterruptedException {
    Thread.sleep(WATCH_TIME);
  }

  /** Attributes what has happened since the previous call to the period that ends. */
  private void enter(Period next) {
    samples.add(new Sample(tool, period, audit.takeIntervalStats()));
    period = next;
  }

  private static List<Library> libraries() {
    return Stream.concat(
            Stream.of(new Library("Java", "java-idempotent", "java-classic")),
            CLIENTS.externalClients().stream()
                .map(
                    type -> new Library(type.clientName(), type.clientName(), type.consumerName())))
        .toList();
  }

  /** Prints medians of the restarts, with each restart's figure in parentheses, and totals. */
  private void print(String title) {
    System.out.println(title + ROUNDS * BROKERS.size() + " restarts with each tool");
    System.out.println(
        "| Library | Tool | Slowest send (s) | At the stop | At the return | Slowest delivery (s) | Sends above 1 s | Failed sends | Rebalances | Warnings |");
    for (var library : libraries()) {
      for (String name : samples.stream().map(Sample::tool).distinct().toList()) {
        var stops = statsOf(name, Period.STOP, library.producer());
        var returns = statsOf(name, Period.RETURN, library.producer());
        var readsAtStops = statsOf(name, Period.STOP, library.consumer());
        var readsAtReturns = statsOf(name, Period.RETURN, library.consumer());
        var producer = Stream.concat(stops.stream(), returns.stream()).toList();
        var consumer = Stream.concat(readsAtStops.stream(), readsAtReturns.stream()).toList();
        System.out.printf(
            "| %s | %s | %s | %s | %s | %s | %d | %d | %d | %d |%n",
            library.name(),
            name,
            slowest(stops, returns),
            slowest(stops, stops),
            slowest(returns, returns),
            slowest(readsAtStops, readsAtReturns),
            producer.stream().mapToLong(IntervalIncidents::slowRecords).sum(),
            count(producer, AuditMetric.EXCEPTIONS),
            count(consumer, AuditMetric.REBALANCES),
            count(producer, AuditMetric.WARNINGS, AuditMetric.ERRORS)
                + count(
                    consumer, AuditMetric.WARNINGS, AuditMetric.ERRORS, AuditMetric.EXCEPTIONS));
      }
    }
  }

  private List<IntervalIncidents> statsOf(String name, Period wanted, String client) {
    return samples.stream()
        .filter(sample -> sample.tool().equals(name) && sample.period() == wanted)
        .map(sample -> sample.byClient().get(client))
        .toList();
  }

  private static long count(List<IntervalIncidents> intervals, AuditMetric... metrics) {
    return intervals.stream().flatMapToLong(it -> Stream.of(metrics).mapToLong(it::count)).sum();
  }

  /** Takes two periods of each restart, and describes the highest latency of each restart. */
  private static String slowest(List<IntervalIncidents> first, List<IntervalIncidents> second) {
    List<Long> millis = new ArrayList<>();
    for (int i = 0; i < first.size(); i++) {
      millis.add(
          Math.max(first.get(i).maxLatency().toMillis(), second.get(i).maxLatency().toMillis()));
    }
    List<Long> sorted = millis.stream().sorted().toList();
    long median = (sorted.get((sorted.size() - 1) / 2) + sorted.get(sorted.size() / 2)) / 2;
    return seconds(median)
        + millis.stream()
            .map(RollImpactBenchmark::seconds)
            .collect(Collectors.joining(" ", " (", ")"));
  }

  private static String seconds(long millis) {
    return String.format(Locale.ROOT, "%.2f", millis / 1e3);
  }
}
