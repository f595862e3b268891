package dev.sluice.integration.abuse;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.audit.Audit;
import dev.sluice.audit.client.LogbackSource;
import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.LoadProfile;
import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.AuditReport;
import dev.sluice.audit.ledger.ClientReport;
import dev.sluice.integration.fixture.DeliveryAudits;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.FreePorts;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.LocalClusterConfig;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Audits one virtual cluster while {@link ResourceAttack} attacks another, in a proxy with a 512
 * MiB heap. Errors and disconnects fail the run. Pauses are printed, because they depend on the
 * machine.
 *
 * <p>Each virtual cluster has its own broker. The attacker and its broker stand for other machines,
 * so they run at idle priority. The proxy has not seen an attack before the measurement starts.
 *
 * <p>With {@code -Disolation.bypassProxy=true}, the audit connects directly to its broker. This
 * control shows the pauses that the audited clients and their broker have on a busy machine.
 */
@Tag("acceptance")
class IsolationBenchmarkIT {

  private static final int PHASE_SECONDS = Integer.getInteger("isolation.seconds", 30);
  private static final boolean BYPASS_PROXY = Boolean.getBoolean("isolation.bypassProxy");
  private static final LoadProfile LOAD = new LoadProfile(50, 200);
  private static final long TARGET_PAUSE_MS = 100;

  /** Every name that {@link LargeTopic} chooses starts with this. */
  private static final String ATTACKER_PREFIX = "large-";

  private final int port = FreePorts.allocateRange(5);

  @TempDir Path dir;

  /**
   * Runs the benchmark.
   *
   * @param tenants whether both virtual clusters use {@code TopicPrefix}, which checks patterns and
   *     buffers Fetch responses; otherwise responses are streamed
   */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void shouldServeOneVirtualClusterWhileAnotherIsAttacked(boolean tenants) throws Exception {
    assumeTrue(CpuScheduling.isSupported(), "SKIPPED: requires permission to run chrt");
    try (var kafka = LocalCluster.start(LocalClusterConfig.combined(1));
        var attackedKafka =
            LocalCluster.start(
                LocalClusterConfig.combined(1).withProperty("socket.listen.backlog.size", "4096"));
        var proxy = startProxy(kafka, attackedKafka, tenants)) {
      var topic = new LargeTopic(attackedKafka).name();
      var attacker =
          startAttacker(tenants ? topic.substring(ATTACKER_PREFIX.length()) : topic, tenants);
      try {
        assertThat(readMessage(attacker)).isEqualTo("ready");
        CpuScheduling.setIdlePriority(attacker.pid());
        CpuScheduling.setIdlePriority(attackedKafka.node(1).pid());
        measure(attacker, BYPASS_PROXY ? kafka.bootstrapServers() : "127.0.0.1:" + port, tenants);
      } finally {
        attacker.destroyForcibly();
        Files.writeString(Path.of("target", "isolation-" + tenants + ".log"), proxy.output());
      }
      assertThat(proxy.output()).doesNotContain("OutOfMemoryError", "out of buffer memory");
    }
  }

  private void measure(Process attacker, String bootstrapServers, boolean tenants)
      throws Exception {
    var config = AuditConfig.of(bootstrapServers).withLoad(LOAD);
    // Otherwise the pauses of cold JVMs would inflate the baseline.
    try (var warmUp = Audit.start(config, new LogbackSource())) {
      assertThat(warmUp.warmUp(System.out::println)).as("clients without progress").isEmpty();
      var _ = runPhase(warmUp);
    }
    try (var audit = Audit.start(config, new LogbackSource())) {
      assertThat(audit.warmUp(System.out::println)).as("clients without progress").isEmpty();
      var _ = runPhase(audit);
      double disconnects = metric("sluice_disconnects_total", "audited");

      audit.enterPhase(AuditPhase.EVENT);
      signal(attacker);
      await()
          .atMost(JavaClients.TIMEOUT)
          .pollInterval(Duration.ofSeconds(1))
          .until(
              () ->
                  metric("sluice_requests_total{api=\"Fetch\"", "attacked")
                      >= ResourceAttack.READERS);
      double peakMemory = runPhase(audit);

      disconnects = metric("sluice_disconnects_total", "audited") - disconnects;
      double connections = metric("sluice_client_connections", "attacked");
      double delays = metric("sluice_limit_reached_total{limit=\"maxMemory\"", "attacked");
      signal(attacker);
      var counts = ResourceAttack.Counts.parse(readMessage(attacker));
      var report = audit.finish();

      System.out.printf(
          "TopicPrefix: %s; %s; attacked cluster: %.0f connections, %.0f delays for memory, peak of %.0f MiB; audited cluster: %.0f disconnects%n",
          tenants, counts, connections, delays, peakMemory / (1 << 20), disconnects);
      printPauses(report);
      DeliveryAudits.assertNoViolations(report);
      assertThat(disconnects).isZero();
      assertThat(report.total(AuditMetric.ERRORS)).isZero();
      assertThat(delays).isPositive();
      assertThat(connections).isGreaterThanOrEqualTo(ResourceAttack.READERS);
      assertThat(counts.rejectedBombs()).isPositive();
      assertThat(counts.unfinishedFrames()).isEqualTo(ResourceAttack.UNFINISHED_FRAMES);
    }
  }

  /** Sends the load of one phase and returns the most memory that the attacked cluster used. */
  private double runPhase(Audit audit) {
    long target =
        audit.sentCount()
            + (long) PHASE_SECONDS * LOAD.recordsPerSecond() * DeliveryAudits.JAVA_PRODUCERS;
    var peak = new double[1];
    await()
        .atMost(JavaClients.TIMEOUT.plusSeconds(10L * PHASE_SECONDS))
        .pollInterval(Duration.ofSeconds(1))
        .until(
            () -> {
              peak[0] = Math.max(peak[0], metric("sluice_memory_used_bytes", "attacked"));
              return audit.sentCount() >= target;
            });
    return peak[0];
  }

  private static void printPauses(AuditReport report) {
    long worst = Long.MIN_VALUE;
    for (var client : report.clients()) {
      long baseline = pauseMs(client, AuditPhase.BASELINE);
      long attacked = pauseMs(client, AuditPhase.EVENT);
      System.out.printf("| %s | %d ms | %d ms |%n", client.client(), baseline, attacked);
      worst = Math.max(worst, attacked - baseline);
    }
    System.out.printf(
        "Longest added pause: %d ms; the target of %d ms was %s%n",
        worst, TARGET_PAUSE_MS, worst <= TARGET_PAUSE_MS ? "met" : "missed");
  }

  private static long pauseMs(ClientReport client, AuditPhase phase) {
    return Objects.requireNonNull(client.phases().get(phase)).longestPause().toMillis();
  }

  /** Skips the attacker's log output. */
  private static String readMessage(Process attacker) {
    return attacker
        .inputReader()
        .lines()
        .filter(line -> line.matches("ready|[0-9 ]+"))
        .findFirst()
        .orElseThrow();
  }

  private static void signal(Process attacker) throws IOException {
    attacker.getOutputStream().write('\n');
    attacker.getOutputStream().flush();
  }

  private double metric(String prefix, String cluster) throws IOException {
    return get("/metrics")
        .lines()
        .filter(line -> line.startsWith(prefix) && line.contains("\"" + cluster + "\""))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
        .sum();
  }

  private String get(String path) throws IOException {
    try (var in = URI.create("http://127.0.0.1:" + (port + 4) + path).toURL().openStream()) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private Process startAttacker(String topic, boolean sendPatterns) throws IOException {
    return new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-Xmx1g",
            "--enable-native-access=ALL-UNNAMED",
            "-cp",
            System.getProperty("java.class.path"),
            ResourceAttack.class.getName(),
            Integer.toString(port + 3),
            topic,
            Boolean.toString(sendPatterns))
        .redirectError(Redirect.INHERIT)
        .start();
  }

  private SluiceProcess startProxy(LocalCluster kafka, LocalCluster attackedKafka, boolean tenants)
      throws IOException {
    var yaml =
        """
        management: { port: %d }
        filterDefinitions:
          - { name: validation, type: ProduceValidation }
          - { name: audited, type: TopicPrefix, config: { prefix: "audited-" } }
          - { name: attacked, type: TopicPrefix, config: { prefix: "%s" } }
        virtualClusters:
        """
                .formatted(port + 4, ATTACKER_PREFIX)
            + clusterYaml("audited", kafka, port, tenants ? "audited" : "")
            + clusterYaml(
                "attacked",
                attackedKafka,
                port + 2,
                tenants ? "validation, attacked" : "validation");
    var file = Files.writeString(dir.resolve("proxy.yaml"), yaml);
    var proxy =
        SluiceProcess.start(
            Map.of("JAVA_OPTS", "-Xmx512m " + System.getProperty("isolation.javaOpts", "")),
            "proxy",
            "-c",
            file.toString());
    boolean ready = false;
    try {
      await()
          .atMost(JavaClients.TIMEOUT)
          .ignoreExceptions() // The management port may not be bound yet.
          .until(() -> get("/readyz").contains("\"ready\":true"));
      ready = true;
      return proxy;
    } finally {
      if (!ready) {
        proxy.close();
      }
    }
  }

  private static String clusterYaml(String name, LocalCluster kafka, int port, String filters) {
    return """
      - name: %s
        targetCluster: { bootstrapServers: "%s" }
        filters: [ %s ]
        gateways:
          - name: local
            portIdentifiesNode:
              bootstrapAddress: "127.0.0.1:%d"
              nodeIdRanges: [ { name: all, start: 1, end: 1 } ]
    """
        .formatted(name, kafka.bootstrapServers(), filters, port);
  }
}
