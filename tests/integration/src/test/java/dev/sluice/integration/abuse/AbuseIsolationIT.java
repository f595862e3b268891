package dev.sluice.integration.abuse;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.audit.Audit;
import dev.sluice.audit.client.LogbackSource;
import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.config.LoadProfile;
import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.IntervalIncidents;
import dev.sluice.integration.fixture.AuditPair;
import dev.sluice.integration.fixture.ClientImpactAssertions;
import dev.sluice.integration.fixture.DeliveryAudits;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.proxy.config.NetworkConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Verifies that abuse of one virtual cluster does not affect the clients of another. */
@ExtendWith(SharedClusterExtension.class)
@Tag("integration")
class AbuseIsolationIT {

  /** A broken client, a broken broker and a slow reader. */
  private static final Set<AbuseScenario> SMOKE_SCENARIOS =
      EnumSet.of(
          AbuseScenario.GARBAGE,
          AbuseScenario.MALFORMED_RESPONSES,
          AbuseScenario.SLOW_FETCH_READERS);

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private static final int SMOKE_RECORDS = LoadProfile.DEFAULT.recordsPerSecond() / 4;
  private static final int ACCEPTANCE_RECORDS = LoadProfile.DEFAULT.recordsPerSecond() * 20;

  @TempDir Path dir;

  @Test
  void shouldIsolateOtherVirtualClusterInSampleScenarios(LocalCluster kafka) throws Exception {
    runScenarios(
        kafka,
        NetworkConfig.DEFAULT,
        ClientSelection.parse("java-classic"),
        SMOKE_SCENARIOS,
        SMOKE_RECORDS);
  }

  @Test
  @Tag("acceptance")
  void shouldIsolateOtherVirtualClusterInAllScenarios(LocalCluster kafka) throws Exception {
    runScenarios(
        kafka,
        AbuseTestHarness.SHORT_TIMEOUT_NETWORK,
        ClientSelection.ALL,
        EnumSet.allOf(AbuseScenario.class),
        ACCEPTANCE_RECORDS);
  }

  /**
   * Runs the scenarios in sequence.
   *
   * @param records the number of records per producer to send during each scenario
   */
  private void runScenarios(
      LocalCluster kafka,
      NetworkConfig network,
      ClientSelection clients,
      Set<AbuseScenario> scenarios,
      int records)
      throws Exception {
    try (var leaks = BufferLeakMonitor.install();
        var harness = new AbuseTestHarness(kafka, network, dir)) {
      var plan =
          AuditConfig.of(harness.proxy().bootstrapServers(AbuseTestHarness.HEALTHY))
              .withDirectBootstrapServers(kafka.bootstrapServers())
              .withClients(clients)
              .withClientsDir(DeliveryAudits.CLIENTS_DIR);
      try (var audit = Audit.start(plan, new LogbackSource())) {
        audit.skipped().forEach(client -> System.out.println("SKIPPED: " + client));
        assertThat(audit.warmUp(System.out::println)).as("clients without progress").isEmpty();
        audit.enterPhase(AuditPhase.EVENT);
        var _ = audit.takeIntervalStats();
        for (var scenario : scenarios) {
          runScenario(scenario, harness, audit, records);
        }
        ClientImpactAssertions.assertNoClientImpact(audit.finish());
      }
      harness.awaitAbusiveConnectionsClosed();
      leaks.assertNoLeaks();
    }
  }

  private static void runScenario(
      AbuseScenario scenario, AbuseTestHarness harness, Audit audit, int records) throws Exception {
    long attempts;
    long connections;
    var before = harness.disconnectCounts();
    try (var client = scenario.start(harness.targets(), harness.faultyBroker())) {
      await().atMost(TIMEOUT).until(client::connections, count -> count > 0);
      AuditPair.awaitLoad(audit, records);
      attempts = client.attempts();
      connections = client.connections();
    }
    harness.awaitAbusiveConnectionsClosed();
    var incidents = incidents(audit.takeIntervalStats());
    System.out.printf(
        "Abuse scenario %s: %,d attempts, %,d connections; disconnects: %s; incidents in other clients: %s%n",
        scenario.displayName(),
        attempts,
        connections,
        disconnectsSince(before, harness),
        incidents);
    assertThat(connections).as("connections opened by %s", scenario).isPositive();
    assertThat(incidents).as("incidents in other clients during %s", scenario).isEmpty();
  }

  private static List<String> disconnectsSince(Map<String, Long> before, AbuseTestHarness harness) {
    return harness.disconnectCounts().entrySet().stream()
        .map(
            entry ->
                Map.entry(
                    entry.getKey(), entry.getValue() - before.getOrDefault(entry.getKey(), 0L)))
        .filter(entry -> entry.getValue() > 0)
        .map(entry -> entry.getKey() + " " + entry.getValue())
        .toList();
  }

  /**
   * Returns incidents other than warnings, which transactions cause routinely and which are checked
   * at the end.
   */
  private static Set<String> incidents(SortedMap<String, IntervalIncidents> statsByClient) {
    var incidents = new TreeSet<String>();
    statsByClient.forEach(
        (client, stats) ->
            stats.incidentsByMessage().keySet().stream()
                .filter(kind -> !kind.startsWith(AuditMetric.WARNINGS.label()))
                .forEach(kind -> incidents.add(client + ": " + kind)));
    return incidents;
  }
}
