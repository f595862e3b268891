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
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.RollScript;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SecuredRoller;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.CommandPlatformConfig;
import dev.sluice.localcluster.LocalNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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
 * Measures what clients see while three brokers are restarted by {@code sluice roll run}, and by a
 * script that waits for each broker's port and then for the ISR. It runs only when it is named, and
 * asserts no duration.
 *
 * <p>The system properties {@code clients}, {@code rate}, {@code backoffs} and {@code kafka} select
 * the audit's clients, the records per second of each producer, the values of {@code
 * replica.fetch.backoff.ms} and the {@link KafkaVersion}.
 */
@Isolated
@SuppressWarnings("NullAway.Init") // The test method starts the cluster and the audit.
class RollImpactBenchmark {

  private static final List<Integer> BROKERS = List.of(1, 2, 3);
  private static final String APP = "app";
  private static final String ROLLER = "roller";
  private static final LoadProfile LOAD = new LoadProfile(Integer.getInteger("rate", 10), 200);
  private static final ClientSelection CLIENTS =
      ClientSelection.parse(System.getProperty("clients", "java-idempotent,java-classic,others"));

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

  /** The statistics by client, for each time that a period occurred. */
  private final Map<Period, List<Map<String, IntervalIncidents>>> samples =
      new EnumMap<>(Period.class);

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
      try (var startedAudit = DeliveryAudits.start(auditConfig())) {
        audit = startedAudit;
        audit.enterPhase(AuditPhase.EVENT);
        var title = "replica.fetch.backoff.ms=" + backoffMs + ", ";
        measure(title + "sluice roll run", this::rollWithSluice);
        measure(title + "script", this::rollWithScript);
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
                .withProperty("replica.fetch.backoff.ms", backoffMs));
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
        .withLoad(LOAD)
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

  private void measure(String title, Roll roll) throws Exception {
    var _ = DeliveryAudits.awaitProgress(audit);
    samples.clear();
    watch();
    roll.run();
    watch();
    enter(Period.STEADY);
    print(title);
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

  /** The final preferred leader election simulates Kafka's automatic leader rebalance. */
  private void rollWithScript() throws Exception {
    for (int id : BROKERS) {
      restart(id);
      awaitPort(id);
      RollScript.awaitFullIsr(cluster.admin());
    }
    watch();
    getResult(cluster.admin().electLeaders(ElectionType.PREFERRED, null).partitions());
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
    long logBytes = nodes.stream().mapToLong(node -> node.logFile().toFile().length()).sum();
    watch();
    System.out.printf(
        "%s: each broker uses %d%% of a core and logs %d kB in %d s%n",
        title,
        (nodes.stream().mapToLong(RollImpactBenchmark::cpuMs).sum() - cpuMs)
            * 100
            / nodes.size()
            / WATCH_TIME.toMillis(),
        (nodes.stream().mapToLong(node -> node.logFile().toFile().length()).sum() - logBytes)
            / nodes.size()
            / 1_000,
        WATCH_TIME.toSeconds());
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
    samples.computeIfAbsent(period, _ -> new ArrayList<>()).add(audit.takeIntervalStats());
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

  private void print(String title) {
    System.out.println(title);
    System.out.println(
        "| Library | Period | Failed sends | Rebalances | Warnings | Slowest send in each (s) | Slowest delivery in each (s) |");
    for (var library : libraries()) {
      samples.forEach(
          (name, intervals) -> {
            var producer = intervals.stream().map(it -> it.get(library.producer())).toList();
            var consumer = intervals.stream().map(it -> it.get(library.consumer())).toList();
            System.out.printf(
                "| %s | %s | %d | %d | %d | %s | %s |%n",
                library.name(),
                name.name().toLowerCase(Locale.ROOT),
                count(producer, AuditMetric.EXCEPTIONS),
                count(consumer, AuditMetric.REBALANCES),
                count(producer, AuditMetric.WARNINGS, AuditMetric.ERRORS)
                    + count(
                        consumer, AuditMetric.WARNINGS, AuditMetric.ERRORS, AuditMetric.EXCEPTIONS),
                latencies(producer),
                latencies(consumer));
          });
    }
  }

  private static long count(List<IntervalIncidents> intervals, AuditMetric... metrics) {
    return intervals.stream().flatMapToLong(it -> Stream.of(metrics).mapToLong(it::count)).sum();
  }

  private static String latencies(List<IntervalIncidents> intervals) {
    return intervals.stream()
        .map(it -> String.format(Locale.ROOT, "%.2f", it.maxLatency().toMillis() / 1e3))
        .collect(Collectors.joining(" "));
  }
}
